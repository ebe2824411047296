//go:build !quicktest

package indexed

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

func TestDenseTilesShowTheWholeTown(t *testing.T) {
	for _, town := range tiles.Towns(tiles.TownSize()) {
		tiles.CheckTown(t, town, tilerOf(t, town.GeoJSON(), geo.Query{}))
	}
}
