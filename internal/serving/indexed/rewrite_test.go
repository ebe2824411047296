package indexed

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestReferenceSystems(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"cities.geojson": cities})
	s := open(t, d, "cities.geojson")
	layer := &model.Layer{Properties: []model.Property{{Name: "name"}}}
	paris := &geo.BBox{MinX: 261_000, MinY: 6_251_000, MaxX: 262_000, MaxY: 6_252_000, SRID: 3857}
	got := collect(t, s, layer, geo.Query{Limit: 9, BBox: paris, CRS: geo.CRS{SRID: 4326, NorthFirst: true}})
	// The second feature has no geometry.
	if len(got) != 2 || !strings.Contains(got[0], `"coordinates":[48.86,2.35]`) {
		t.Errorf("%v", got)
	}
	emit := func([]byte) error { return nil }
	for _, q := range []geo.Query{
		{Limit: 1, CRS: geo.CRS{SRID: 2}}, {Limit: 1, BBox: &geo.BBox{SRID: 2}},
	} {
		if _, err := s.Query(t.Context(), layer, q, emit); !errors.Is(err, geo.ErrCRS) {
			t.Errorf("%+v: %v", q, err)
		}
	}
	if _, err := s.Get(t.Context(), layer, "1", geo.CRS{SRID: 2}); !errors.Is(err, geo.ErrCRS) {
		t.Error(err)
	}
}
