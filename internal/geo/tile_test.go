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
