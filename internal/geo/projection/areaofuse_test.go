package projection

import (
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestFitTellsSwappedAxesFromAWrongCRS(t *testing.T) {
	for name, test := range map[string]struct {
		code int
		x, y float64
		want Fit
	}{
		"Warsaw":                    {2178, 7_500_833, 5_788_456, Fits},
		"Warsaw, northing first":    {2178, 5_788_456, 7_500_833, FitsSwapped},
		"Beijing, northing first":   {4548, 4_418_000, 448_000, FitsSwapped},
		"Riga, northing first":      {3059, 311_000, 506_000, FitsSwapped},
		"Dresden, in the next zone": {25832, 832_000, 5_666_000, Fits},
		"Bern, in the Swiss grid":   {25832, 2_600_000, 1_200_000, FarOutside},
		"Fiji, east of 180°":        {3460, 2_200_000, 4_000_000, Fits},
	} {
		convert, _ := RulesOf(model.NewestDialect).Between(test.code, geo.WGS84)
		lon, lat := convert(test.x, test.y)
		if got := FitOf(test.code, []orb.Point{{lon, lat}}); got != test.want {
			t.Errorf("%s, at %.2f, %.2f: got %d, want %d", name, lon, lat, got, test.want)
		}
	}
}
