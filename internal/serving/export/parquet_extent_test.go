package export

import (
	"strings"
	"testing"
)

func TestParquetExtentCrossesTheAntimeridian(t *testing.T) {
	const cut = `{"type":"Feature","geometry":{"type":"MultiLineString","coordinates":[[[179,-17],[180,-17]],[[-180,-17],[-178.1,-16]]]}}`
	for narrow, want := range map[bool]string{true: `"bbox":[179,-17,-178.1,-16]`, false: `"bbox":[-180,-17,180,-16]`} {
		if got, _ := madeParquet(t, Layer{NarrowExtent: narrow}, cut).Lookup("geo"); !strings.Contains(got, want) {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}
