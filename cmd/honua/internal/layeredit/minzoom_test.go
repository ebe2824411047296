package layeredit

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

func TestMinZoomFollowsRowsAndExtent(t *testing.T) {
	degree := &geo.BBox{MaxX: 1, MaxY: 1} // it has 2 tiles of level 9, 8 of level 10, and 129 of level 12
	for name, test := range map[string]struct {
		rows   int
		extent *geo.BBox
		want   string
	}{
		"small":        {99_999, degree, ""},
		"large":        {100_000, degree, `"minZoom: 9"`},
		"larger":       {5_000_000, degree, `"minZoom: 12"`},
		"antimeridian": {100_000, &geo.BBox{MinX: 179.5, MaxX: -179.5, MaxY: 1}, `"minZoom: 9"`},
		"world":        {300_000, &geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}, `"minZoom: 2"`},
		"one place":    {300_000, &geo.BBox{}, `"minZoom: 16"`},
		"no extent":    {300_000, nil, `"minZoom: 10"`},
	} {
		got := strings.Join(minZoomAdvice(test.rows, test.extent), "")
		if !strings.Contains(got, test.want) || (got == "") != (test.want == "") {
			t.Errorf("%s: got %q, want %s", name, got, test.want)
		}
	}
}
