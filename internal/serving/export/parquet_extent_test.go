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

func TestParquetOmitsOnlyABBoxThatCrossesTheAntimeridian(t *testing.T) {
	for east, want := range map[string]bool{"-178.5": false, "179.5": true} {
		points := `{"type":"Feature","geometry":{"type":"MultiPoint","coordinates":[[177,-18],[` + east + `,-17]]}}`
		got, _ := madeParquet(t, Layer{NarrowExtent: true, OmitsCrossingBBox: true}, points).Lookup("geo")
		if strings.Contains(got, `"bbox":[`) != want {
			t.Errorf("up to %s: got %s", east, got)
		}
	}
}
