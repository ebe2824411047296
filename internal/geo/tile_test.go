package geo

import (
	"testing"
)

func TestTilesThatExist(t *testing.T) {
	for place, want := range map[[3]int]bool{
		{0, 0, 0}: true, {24, 1<<24 - 1, 0}: true, {1, 0, 1}: true,
		{-1, 0, 0}: false, {TileMatrices, 0, 0}: false, {1, -1, 0}: false, {1, 2, 0}: false, {1, 0, -1}: false, {1, 0, 2}: false,
	} {
		if tile := (Tile{Matrix: place[0], Row: place[1], Column: place[2]}); tile.Exists() != want {
			t.Errorf("%v exists: %t", place, !want)
		}
	}
}

func TestThinning(t *testing.T) {
	for _, test := range [][3]int{{0, 100, 0}, {10, 0, 0}, {10, 10, 0}, {10, 11, 1}, {10, 41, 7}} {
		if got := (Tile{Limit: test[0]}).Thinning(float64(test[1])); got != uint32(test[2]) {
			t.Errorf("%d features for a limit of %d: %d", test[1], test[0], got)
		}
	}
}
