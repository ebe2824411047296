package compare

import (
	"cmp"
	"slices"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/planar"
	"github.com/paulmach/orb/quadtree"

	"github.com/honua-io/honua-gitops/internal/geo/envelope"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
)

// Surroundings returns up to limit geometries of the new side, by which people find their way on a map of some
// differences. Those next to a difference come first. all means that none is left out.
func (r *Review) Surroundings(differences []Difference, limit int) (geometries [][]byte, all bool) {
	const spread = 500 // features from all over the layer, which show its outline
	places := quadtree.New(orb.Bound{Min: orb.Point{-180, -90}, Max: orb.Point{180, 90}})
	seen := map[orb.Point]bool{}
	for _, d := range differences {
		lon, lat, located := firstPosition(rawjson.Member(d.Feature, "geometry"))
		if place := (orb.Point{lon, lat}); located && !seen[place] {
			seen[place] = true
			_ = places.Add(place) // one beyond the bounds gets no neighbours
		}
	}
	type neighbour struct {
		row      int32
		distance float32
	}
	neighbours := make([]neighbour, 0, r.next.count())
	stride := max(10, r.next.count()/spread)
	for n, row := range r.next.shown().Rows {
		box := r.next.index.Bound(int(row))
		if box.IsEmpty() {
			continue
		}
		if envelope.IsWide(box) {
			box = firstPart(r.next.index.Shape(int(row))).Bound() // it may be cut at the antimeridian
		}
		one := neighbour{row: row}
		if nearest := places.Find(box.Center()); nearest != nil && n%stride != 0 {
			one.distance = float32(planar.DistanceSquared(nearest.Point(), box.Center()))
		}
		neighbours = append(neighbours, one)
	}
	slices.SortFunc(neighbours, func(a, b neighbour) int { return cmp.Compare(a.distance, b.distance) })
	for _, one := range neighbours[:min(limit, len(neighbours))] {
		geometries = append(geometries, r.next.index.Geometry(int(one.row)))
	}
	return geometries, len(neighbours) <= limit
}
