package tlsfiles

import (
	"testing"
	"time"
)

func TestMoveIsNoticedWhileAnAuthorityAndItsSuccessorAreTrusted(t *testing.T) {
	const next = "gis CA of 2027-01-10T07:00:00Z"
	for _, test := range []struct {
		names []string
		want  string
	}{
		{[]string{"gis CA"}, ""},
		{[]string{next}, ""},
		{[]string{"gis CA", next}, "gis CA"},
		{[]string{next, "other", "gis CA of 2026-01-10T07:00:00Z"}, "gis CA"},
		{[]string{"other", next}, ""},
		{[]string{"City of Hilo", "City of Kona"}, ""},
	} {
		var file []byte
		for _, name := range test.names {
			pair, err := NewAuthority(name, time.Now(), time.Hour)
			if err != nil {
				t.Fatal(err)
			}
			file = append(file, pair.Cert...)
		}
		if got := movingAuthority(file); got != test.want {
			t.Errorf("%q: got %q", test.names, got)
		}
	}
}
