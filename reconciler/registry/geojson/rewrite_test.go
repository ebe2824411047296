package geojson

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

func TestReferenceSystems(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"cities.geojson": cities})
	s := open(t, d, "cities.geojson")
	layer := &catalog.Layer{Properties: []catalog.Property{{Name: "name"}}}
	paris := &registry.BBox{MinX: 261_000, MinY: 6_251_000, MaxX: 262_000, MaxY: 6_252_000, SRID: 3857}
	got := collect(t, s, layer, registry.Query{Limit: 9, BBox: paris, CRS: registry.CRS{SRID: 4326, NorthFirst: true}})
	// The second feature has no geometry.
	if len(got) != 2 || !strings.Contains(got[0], `"coordinates":[48.86,2.35]`) {
		t.Errorf("%v", got)
	}
	emit := func([]byte) error { return nil }
	for _, q := range []registry.Query{
		{Limit: 1, CRS: registry.CRS{SRID: 2}}, {Limit: 1, BBox: &registry.BBox{SRID: 2}},
	} {
		if _, err := s.Query(t.Context(), layer, q, emit); !errors.Is(err, registry.ErrCRS) {
			t.Errorf("%+v: %v", q, err)
		}
	}
	if _, err := s.Get(t.Context(), layer, "1", registry.CRS{SRID: 2}); !errors.Is(err, registry.ErrCRS) {
		t.Error(err)
	}
}
