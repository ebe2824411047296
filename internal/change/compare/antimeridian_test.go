package compare

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

func TestTableThatGrowsAcrossTheAntimeridianIsNotDisplaced(t *testing.T) {
	between := func(west, east float64) registry.Profile {
		return registry.Profile{Geometries: 9, Extent: &geo.BBox{MinX: west, MinY: -19, MaxX: east, MaxY: -16}}
	}
	if got := displacement(between(-179.9, -178), between(179.9, 182)); got != "" {
		t.Errorf("a little growth: %s", got)
	}
	if displacement(between(179.9, 182), between(-170, -168)) == "" {
		t.Error("a move by ten degrees is not reported")
	}
}
