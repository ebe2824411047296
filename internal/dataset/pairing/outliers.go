package pairing

import (
	"fmt"
	"math"
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// An outlier is more than outlierDiagonals diagonals of the old extent, and more than one degree, away from that extent.
const (
	outlierDiagonals = 2
	oneDegree        = math.Pi / 180 * orb.EarthRadius
)

// outliers finds the added and moved features that newly lie at 0,0 or far outside the old extent.
func (r *Result) outliers(t *tally) string {
	m := r.matcher
	if len(t.moved)+len(m.next.unpaired) == 0 {
		return ""
	}
	// Features that were at 0,0 before would stretch the extent so far that nothing is outside.
	extent, known := extentOf(m.old.Side, (*shape).atOrigin)
	limit := max(outlierDiagonals*diagonal(extent), oneDegree)
	atOrigin, outside, farthest := 0, 0, 0.0
	features := slices.Concat(t.moved, m.next.unpaired)
	slices.Sort(features) // they are read much faster in file order
	for _, j := range features {
		g := m.next.geometry(j)
		if g.empty() {
			continue
		}
		away := 0.0
		if known {
			away = distanceBeyond(extent, g.bound())
		}
		i := m.next.partner[j]
		switch {
		case g.atOrigin() && i != none && m.old.geometry(i).atOrigin():
			continue
		case g.atOrigin():
			atOrigin++
		case away > limit:
			outside++
		default:
			continue
		}
		farthest = max(farthest, away)
	}
	return outliersMessage(atOrigin, outside, *r.Change.After, farthest)
}

func outliersMessage(atOrigin, outside, total int, farthest float64) string {
	verb := "are"
	if atOrigin+outside == 1 {
		verb = "is"
	}
	switch {
	case atOrigin+outside == 0:
		return ""
	case outside == 0 && farthest < oneDegree:
		return fmt.Sprintf("%s %s at 0,0", outOf(atOrigin, total), verb)
	case outside == 0:
		return fmt.Sprintf("%s %s at 0,0, %s outside the layer", outOf(atOrigin, total), verb, quantity.Distance(farthest))
	}
	return fmt.Sprintf("%s %s far outside the layer, up to %s", outOf(atOrigin+outside, total), verb, quantity.Distance(farthest))
}

// atOrigin reports whether a vertex or the centre is at 0,0, which is where exports put missing coordinates.
func (s *shape) atOrigin() bool {
	isOrigin := func(p position) bool { return within(p.point(), orb.Point{}, tolerance) }
	return !s.empty() && (slices.ContainsFunc(s.positions, isOrigin) || within(s.bound().Center(), orb.Point{}, tolerance))
}

// distanceBeyond returns how far a box reaches beyond an extent, in metres. The way may lead across the antimeridian.
func distanceBeyond(extent, b orb.Bound) (farthest float64) {
	if extent.Contains(b.Min) && extent.Contains(b.Max) {
		return 0
	}
	middle := extent.Center()[0]
	for _, corner := range [...]orb.Point{b.Min, b.Max, b.LeftTop(), b.RightBottom()} {
		corner[0] = middle + math.Remainder(corner[0]-middle, 360)
		nearest := orb.Point{min(max(corner[0], extent.Min[0]), extent.Max[0]), min(max(corner[1], extent.Min[1]), extent.Max[1])}
		farthest = max(farthest, distance(corner, nearest))
	}
	return farthest
}
