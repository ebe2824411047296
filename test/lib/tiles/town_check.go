package tiles

import (
	"bytes"
	"compress/gzip"
	"errors"
	"fmt"
	"math"
	"slices"
	"testing"

	"github.com/paulmach/orb/clip"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"
)

// CheckTown compares the central tile of each zoom level with a rendering of the town's own coordinates.
func CheckTown(t *testing.T, town *Town, draw func(zoom, row, column int) []byte) {
	t.Helper()
	onMap := make([][]orb.Point, len(town.paths))
	for i, path := range town.paths {
		for _, p := range path {
			onMap[i] = append(onMap[i], orb.Point{p[0]/360 + 0.5, 0.5 - math.Asinh(math.Tan(p[1]*math.Pi/180))/2/math.Pi})
		}
	}
	for zoom := range 17 {
		row, column := CentreTile(zoom)
		encoded := draw(zoom, row, column)
		features := Decode(t, encoded).Features
		truth := inTile(onMap, zoom)
		err := errors.Join(checkSize(encoded), checkFeatures(features, truth), checkRendering(town, features, truth))
		if err != nil {
			t.Errorf("%s at zoom %d, with %d features: %v", town.Name, zoom, len(features), err)
		}
	}
}

// inTile returns the paths in the units of the central tile, or nil for those that are far from it.
func inTile(onMap [][]orb.Point, zoom int) [][]orb.Point {
	row, column := CentreTile(zoom)
	scale := math.Ldexp(1, zoom)
	near := orb.Bound{Max: orb.Point{extent, extent}}.Pad(9 * pixel)
	paths := make([][]orb.Point, len(onMap))
	var units orb.LineString
	for i, path := range onMap {
		units = units[:0]
		for _, p := range path {
			units = append(units, orb.Point{(p[0]*scale - float64(column)) * extent, (p[1]*scale - float64(row)) * extent})
		}
		if units.Bound().Intersects(near) {
			paths[i] = slices.Clone(units)
		}
	}
	return paths
}

func checkSize(tile []byte) error {
	var compressed bytes.Buffer
	w, _ := gzip.NewWriterLevel(&compressed, gzip.BestSpeed) // the level is valid
	_, _ = w.Write(tile)                                     // to memory
	_ = w.Close()
	if compressed.Len() > 500_000 {
		return fmt.Errorf("%d bytes compressed", compressed.Len())
	}
	return nil
}

// checkFeatures checks that each feature is a real one near its place, and that a sparse tile has them all.
func checkFeatures(features []Feature, truth [][]orb.Point) error {
	const sparse = 6000
	shown := map[int]bool{}
	for _, f := range features {
		id := int(f.ID)
		name, use, value := propertiesOf(id)
		if shown[id] || f.Tags["name"] != name || f.Tags["use"] != use || f.Tags["value"] != float64(value) {
			return fmt.Errorf("feature %d is repeated or has other values: %v", id, f.Tags)
		}
		shown[id] = true
		at := orb.Point{float64(f.Paths[0][0][0]), float64(f.Paths[0][0][1])}
		if truth[id-1] == nil || !orb.LineString(truth[id-1]).Bound().Pad(region).Contains(at) {
			return fmt.Errorf("feature %d is misplaced at %v", id, at)
		}
	}
	near := 0
	missing := 0
	for i, path := range truth {
		if path != nil {
			near++
		}
		if !shown[i+1] && slices.ContainsFunc(path, orb.Bound{Max: orb.Point{extent, extent}}.Contains) {
			missing++
		}
	}
	if near <= sparse && missing > 0 {
		return fmt.Errorf("%d of %d features are missing", missing, near)
	}
	return nil
}

func checkRendering(town *Town, features []Feature, truth [][]orb.Point) error {
	got := Render(features)
	if town.GeometryType != "Polygon" {
		want := renderLines(truth)
		if got.Connected < want.Connected-0.01 {
			return fmt.Errorf("the largest network has %.3f of the lines, not %.3f", got.Connected, want.Connected)
		}
		return errors.Join(checkRegions(got, want, 0.1), checkProportion(features, truth))
	}
	want := renderRings(truth)
	if got.Painted < 0.9 || math.Abs(got.Painted-want.Painted) > max(1, 0.1*want.Painted) {
		return fmt.Errorf("%.1f pixels are painted, not %.1f", got.Painted, want.Painted)
	}
	return errors.Join(checkRegions(got, want, 0.8), checkProportion(features, truth))
}

func checkRegions(got, want *Rendering, minShare float64) error {
	const slack = 4 // pixels
	for y, row := range &want.regions {
		for x, amount := range row {
			if painted := got.regions[y][x]; painted < minShare*amount-slack || painted > 2*amount+4*slack {
				return fmt.Errorf("region %d, %d has %.1f pixels, not %.1f", x, y, painted, amount)
			}
		}
	}
	return nil
}

// checkProportion compares the share of one colour in the area or length, if the tile has enough features to tell.
func checkProportion(features []Feature, truth [][]orb.Point) error {
	const enough = 1000
	if len(features) < enough {
		return nil
	}
	measure := func(path []orb.Point) float64 {
		if features[0].Type == 2 {
			return planar.Length(clip.LineString(orb.Bound{Max: orb.Point{extent, extent}}, path))
		}
		return math.Abs(planar.Area(orb.Ring(path)))
	}
	got := map[bool]float64{}
	want := map[bool]float64{}
	for _, f := range features {
		for _, path := range f.Paths {
			got[f.Tags["use"] == "commercial"] += measure(pointsOf(path))
		}
	}
	for i, path := range truth {
		if path != nil {
			_, use, _ := propertiesOf(i + 1)
			want[use == "commercial"] += measure(path)
		}
	}
	share := func(amounts map[bool]float64) float64 { return amounts[true] / (amounts[true] + amounts[false]) }
	if math.Abs(share(got)-share(want)) > 0.05 {
		return fmt.Errorf("%.2f of the map is commercial, not %.2f", share(got), share(want))
	}
	return nil
}
