package mvt

import (
	"encoding/json"
	"fmt"
	"math"
	"testing"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/test/lib/tiles"
)

const edge = math.Pi * 6378137

// unit is the size of one unit in the tile that shows the whole world.
const unit = 2 * edge / Extent

func TestTile(t *testing.T) {
	tile := New(geo.Tile{Name: "places"})
	add := func(id any, name string, geometry orb.Geometry) {
		tile.Tag("name", name)
		tile.Add(id, geometry)
	}
	tile.Tag("count", int64(-5))
	tile.Tag("share", 0.5)
	tile.Tag("open", true)
	tile.Tag("nothing", math.NaN())
	tile.Tag("long", json.Number("123456789012345678901234567890"))
	add(int64(7), "point", orb.Point{0, 0})
	add("x", "far", orb.Point{3 * edge, 0})
	add(int64(8), "line", orb.LineString{{-edge, edge}, {-edge + 10*unit, edge - 20*unit}, {-edge + 10*unit, edge - 20.2*unit}})
	add(int64(9), "tiny", orb.LineString{{0, 0}, {0.1 * unit, 0}})
	// Clockwise in metres, with a hole that goes the same way, and a corner beyond the buffer.
	add(int64(10), "area", orb.Polygon{
		{{edge - 10*unit, 0}, {edge - 10*unit, 10 * unit}, {edge + 100*unit, 10 * unit}, {edge + 100*unit, 0}, {edge - 10*unit, 0}},
		{{edge - 8*unit, 2 * unit}, {edge - 8*unit, 4 * unit}, {edge - 6*unit, 4 * unit}, {edge - 6*unit, 2 * unit}, {edge - 8*unit, 2 * unit}},
	})
	add(int64(11), "pole", orb.LineString{{0, 0}, {0, math.Inf(1)}})
	layer := tiles.Decode(t, tile.Bytes())
	if layer.Name != "places" || layer.Extent != Extent || layer.Version != 2 || len(layer.Features) != 4 || tile.Len() != 4 {
		t.Fatalf("%+v", layer)
	}
	want := []string{
		"{7 1 map[count:-5 long:1.2345678901234568e+29 name:point open:true share:0.5] [[[2048 2048]]]}",
		"{8 2 map[name:line] [[[0 0] [10 20]]]}",
		"{9 2 map[name:tiny] [[[2048 2048] [2056 2048]]]}", // as long as a pixel
		"{10 3 map[name:area] [[[4086 2048] [4086 2038] [4160 2038] [4160 2048] [4086 2048]] [[4090 2044] [4090 2046] [4088 2046] [4088 2044] [4090 2044]]]}",
	}
	for i, f := range layer.Features {
		if f.Type == 3 { // a ring may begin anywhere, but its direction must be right
			for r, ring := range f.Rings() {
				if area := planar.Area(ring); (area > 0) != (r == 0) {
					t.Errorf("ring %d has the area %v", r, area)
				}
			}
			if len(f.Paths) != 2 || len(f.Paths[0]) != 5 || len(f.Paths[1]) != 5 {
				t.Errorf("%v, not like %s", f, want[i])
			}
			continue
		}
		if got := fmt.Sprint(f); got != want[i] {
			t.Errorf("%s, not %s", got, want[i])
		}
	}
	if empty := New(geo.Tile{Name: "x"}).Bytes(); len(empty) != 0 {
		t.Errorf("an empty tile has %d bytes", len(empty))
	}
}

// A box whose corners were typed crosswise is drawn as two triangles. An area that is too small or too thin is drawn as a
// pixel, where it is in the tile. Without that, a country of small islands would vanish.
func TestAreasWithoutArea(t *testing.T) {
	tile := New(geo.Tile{Name: "boxes"})
	tile.Add(int64(1), orb.Polygon{{{0, 0}, {100 * unit, 100 * unit}, {100 * unit, 0}, {0, 100 * unit}, {0, 0}}})
	tile.Add(int64(2), orb.Polygon{{{0, 0}, {100 * unit, 0}, {50 * unit, 0}, {20 * unit, 0}, {0, 0}}})
	island := func(x, y float64) orb.Polygon { return orb.Polygon{{{x, y}, {x + unit/9, y}, {x, y + unit/9}, {x, y}}} }
	tile.Add(int64(3), orb.MultiPolygon{island(-3*edge, 0), island(10*unit, 10*unit), island(300*unit, 10*unit)})
	tile.Add(int64(4), island(-3*edge, 0))
	layer := tiles.Decode(t, tile.Bytes())
	if len(layer.Features) != 3 || len(layer.Features[0].Paths) != 2 {
		t.Fatalf("%+v", layer.Features)
	}
	for i, want := range []string{
		"[[[2048 2048] [2056 2048] [2056 2056] [2048 2056] [2048 2048]]]",
		"[[[2054 2034] [2062 2034] [2062 2042] [2054 2042] [2054 2034]] [[2344 2034] [2352 2034] [2352 2042] [2344 2042] [2344 2034]]]",
	} {
		if got := fmt.Sprint(layer.Features[i+1].Paths); got != want {
			t.Errorf("%s, not %s", got, want)
		}
	}
	for _, ring := range layer.Features[0].Rings() {
		if area := planar.Area(ring); area != 2500 {
			t.Errorf("%v has the area %v", ring, area)
		}
	}
}

func TestLinesAtTheEdgeOfATile(t *testing.T) {
	const far = 1000 * Extent * unit
	for name, test := range map[string]struct {
		line orb.LineString
		want string
	}{
		"leaves to the east":     {orb.LineString{{0, 0}, {far, 0}}, fmt.Sprintf("[[[2048 2048] [%d 2048]]]", Extent+buffer)},
		"comes from the west":    {orb.LineString{{-far, 0}, {0, 0}}, fmt.Sprintf("[[[%d 2048] [2048 2048]]]", -buffer)},
		"has no end in the east": {orb.LineString{{0, 0}, {math.Inf(1), 0}}, ""},
	} {
		tile := New(geo.Tile{Name: "lines"})
		tile.Add(int64(1), test.line)
		got := ""
		for _, f := range tiles.Decode(t, tile.Bytes()).Features {
			got += fmt.Sprint(f.Paths)
		}
		if got != test.want {
			t.Errorf("a line that %s: %s, not %s", name, got, test.want)
		}
	}
}

// A hole without an area is left out, because programs cannot fill such a ring.
func TestFlatHole(t *testing.T) {
	tile := New(geo.Tile{Name: "areas"})
	tile.Add(int64(1), orb.Polygon{
		{{0, 0}, {100 * unit, 0}, {100 * unit, 100 * unit}, {0, 100 * unit}, {0, 0}},
		{{10 * unit, 10 * unit}, {20 * unit, 10 * unit}, {15 * unit, 10 * unit}, {10 * unit, 10 * unit}},
	})
	if f := tiles.Decode(t, tile.Bytes()).Features; len(f) != 1 || len(f[0].Paths) != 1 {
		t.Errorf("%+v", f)
	}
}
