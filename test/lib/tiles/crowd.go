package tiles

import (
	"math"
	"math/rand/v2"
	"testing"
)

// Place is a feature of Crowd.
type Place struct {
	ID       int
	Lon, Lat float64
	Kind     string // "rare" or "common"
}

// CrowdLimit is the limit of the tiles for which Crowd is made.
const CrowdLimit = 300

// Crowd returns more features than tiles have room for: a town, which is one pixel on a map of the world, places all over a
// country, an address with several flats, and one place far from all others. The id of each is its index, from 1.
func Crowd() []Place {
	random := rand.New(rand.NewPCG(1, 2))
	var all []Place
	add := func(count int, lon, lat, size float64) {
		for range count {
			place := Place{ID: len(all) + 1, Lon: lon + size*random.Float64(), Lat: lat + size*random.Float64(), Kind: "common"}
			if place.ID%50 == 0 {
				place.Kind = "rare"
			}
			all = append(all, place)
		}
	}
	add(900, 10.01, 50.01, 0.02)
	add(900, 5.1, 45.1, 10)
	add(20, 11.52, 49.53, 0)
	add(1, -41.3, 30.4, 0)
	return all
}

// CheckCrowd checks the tiles of Crowd's features. draw returns one; if kind is not empty, only features of that kind are to
// be in it. Only points are thinned: so few lines or polygons all fit.
func CheckCrowd(t *testing.T, geometryType string, draw func(matrix, row, column int, kind string) []byte) {
	t.Helper()
	all := Crowd()
	// shown returns the features whose places are in a tile, and not only in its buffer.
	shown := func(matrix, row, column int, kind string) map[int]bool {
		ids := map[int]bool{}
		for _, f := range Decode(t, draw(matrix, row, column, kind)).Features {
			if id := int(f.ID); id < 1 || id > len(all) {
				t.Fatalf("a feature has the id %d", id)
			} else if all[id-1].isIn(matrix, row, column) {
				ids[id] = true
			}
		}
		return ids
	}
	if rare := shown(0, 0, 0, "rare"); len(rare) != len(all)/50 {
		t.Errorf("%d features of the rare kind, not %d", len(rare), len(all)/50)
	}
	if geometryType != "Point" {
		if world := shown(0, 0, 0, ""); len(world) != len(all) {
			t.Errorf("the world shows %d of %d features", len(world), len(all))
		}
		return
	}
	tiles := 0
	deepest := 0
	var descend func(matrix, row, column int, above map[int]bool)
	descend = func(matrix, row, column int, above map[int]bool) {
		var here []Place
		for _, place := range all {
			if place.isIn(matrix, row, column) {
				here = append(here, place)
			}
		}
		if len(here) == 0 {
			return
		}
		tiles++
		deepest = max(deepest, matrix)
		found := shown(matrix, row, column, "")
		for _, place := range here {
			if above[place.ID] && !found[place.ID] {
				t.Errorf("%d/%d/%d lacks the feature %d, which the level above shows", matrix, row, column, place.ID)
			}
		}
		if len(found) == len(here) {
			return
		}
		if len(here) < CrowdLimit*9/10 || matrix > 20 { // the features in the buffer count too
			t.Errorf("%d/%d/%d shows %d of %d features", matrix, row, column, len(found), len(here))
			return
		}
		if len(found) > CrowdLimit {
			t.Errorf("%d/%d/%d shows %d features", matrix, row, column, len(found))
		}
		for child := range 4 {
			descend(matrix+1, 2*row+child/2, 2*column+child%2, found)
		}
	}
	descend(0, 0, 0, nil)
	if deepest < 10 {
		t.Errorf("%d tiles down to level %d: the town is not crowded", tiles, deepest)
	}
	if world := shown(0, 0, 0, ""); !world[len(all)] || len(world) < CrowdLimit/3 {
		t.Errorf("the world shows %d features; the lone one is there: %v", len(world), world[len(all)])
	}
}

func (p Place) isIn(matrix, row, column int) bool {
	count := float64(int(1) << matrix)
	x := (p.Lon + 180) / 360 * count
	y := (1 - math.Asinh(math.Tan(p.Lat*math.Pi/180))/math.Pi) / 2 * count
	return int(x) == column && int(y) == row
}
