package pairing

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

func TestWrongCodePageGarbles(t *testing.T) {
	for _, test := range []struct {
		was, is string
		want    bool
	}{
		{"Ajdovščina", "Ajdovšèina", true}, // windows-1250 as windows-1252
		{"Şişli", "Þiþli", true},           // windows-1254 as windows-1252
		{"Plzeň", "Plzeĺ", true},           // CP852 as windows-1250
		{"Москва", "Ìîñêâà", true},
		{"北京", "鍖椾含", true}, // UTF-8 as GBK
		{"北京", "北京市", false},
		{"Liége", "Liège", false},
		{"Timişoara", "Timișoara", false},
		{"Köln 1", "Köln 2", false},
		{"Москва", "Казань", false},
	} {
		if got := garbles(rawjson.Quote(test.was), rawjson.Quote(test.is)); got != test.want {
			t.Errorf("%s to %s: got %t", test.was, test.is, got)
		}
	}
}
