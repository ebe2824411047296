package geojson

import (
	"cmp"
	"fmt"
	"math"
	"slices"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"

	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// maxCompared is the number of rings of a polygon that are compared with each other, which takes quadratic time. In a
// polygon with more, a ring is an island only if it is outside the box of the first one.
const maxCompared = 256

// SeparateIslands makes polygons of the holes that lie outside their polygon, which no box and no tile would find. object
// is the text of the geometry, in degrees. It returns a MultiPolygon, or nil if there is no such hole.
func SeparateIslands(object []byte, geometry orb.Geometry) []byte {
	polygons, multi := geometry.(orb.MultiPolygon)
	if polygon, single := geometry.(orb.Polygon); single {
		polygons = orb.MultiPolygon{polygon}
	}
	if !slices.ContainsFunc(polygons, hasIslands) {
		return nil
	}
	_, coordinates, _ := geometryMembers(object)
	texts := [][]byte{coordinates}
	if multi {
		texts = slices.Collect(rawjson.Elements(coordinates))
	}
	var parts [][]byte
	for i, polygon := range polygons {
		if hasIslands(polygon) {
			parts = append(parts, regroup(polygon, texts[i])...)
		} else {
			parts = append(parts, texts[i])
		}
	}
	return fmt.Appendf(nil, `{"type":"MultiPolygon","coordinates":%s}`, arrayOf(parts))
}

func hasIslands(polygon orb.Polygon) bool {
	if len(polygon) < 2 {
		return false
	}
	outer := outline{ring: polygon[0], bound: polygon[0].Bound()}
	if outer.bound.Right()-outer.bound.Left() > 180 { // it may cross the antimeridian, where inside looks like outside
		return false
	}
	return slices.ContainsFunc(polygon[1:], func(hole orb.Ring) bool { return !outer.holds(hole, len(polygon) <= maxCompared) })
}

// outline is a ring with its place among the others.
type outline struct {
	ring  orb.Ring
	bound orb.Bound
	area  float64
	texts [][]byte // its own, and those of its holes; nil if it is a hole
}

// holds reports whether a ring lies inside. Two of three positions decide, because rings may touch.
func (o *outline) holds(ring orb.Ring, exactly bool) bool {
	inside := func(third int) bool {
		point := ring[third*(len(ring)-1)/3]
		return o.bound.Contains(point) && (!exactly || planar.RingContains(o.ring, point))
	}
	if first := inside(0); first == inside(1) {
		return first
	}
	return inside(2)
}

// regroup returns the polygons that rings make: a ring is a hole of the smallest one around it, unless that is a hole.
func regroup(polygon orb.Polygon, text []byte) (polygons [][]byte) {
	var outlines []*outline
	for own := range rawjson.Elements(text) {
		ring := polygon[len(outlines)]
		outlines = append(outlines, &outline{ring: ring, bound: ring.Bound(), area: math.Abs(planar.Area(ring)), texts: [][]byte{own}})
	}
	exactly := len(polygon) <= maxCompared
	bySize := slices.Clone(outlines)
	compared := 1
	if exactly {
		compared = len(bySize)
		slices.SortStableFunc(bySize, func(a, b *outline) int { return cmp.Compare(b.area, a.area) })
	}
	for i, inner := range bySize {
		for _, outer := range slices.Backward(bySize[:min(i, compared)]) {
			if !outer.holds(inner.ring, exactly) {
				continue
			}
			if outer.texts != nil {
				outer.texts = append(outer.texts, inner.texts[0])
				inner.texts = nil
			}
			break
		}
	}
	for _, o := range outlines {
		if o.texts != nil {
			polygons = append(polygons, arrayOf(o.texts))
		}
	}
	return polygons
}
