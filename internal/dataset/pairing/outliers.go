package pairing

import (
	"fmt"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/internal/model"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// An outlier is more than outlierDiagonals diagonals of the old extent, and more than one degree, away from that extent.
const (
	outlierDiagonals = 2
	oneDegree        = math.Pi / 180 * orb.EarthRadius
)

// minExtentFeatures is how many features the old version must have before a new feature can be reported as far outside
// the old extent. The extent of fewer features says too little about where new ones belong.
const minExtentFeatures = 10

// outliers finds the added and moved features that newly lie at 0,0, far outside the old extent, or at a mirror image
// of the layer.
func (r *Result) outliers(t *tally) Evidence {
	m := r.matcher
	if len(t.moved)+len(m.next.unpaired) == 0 {
		return Evidence{}
	}
	old := footprintOf(m.old)
	extent, known := old.extent()
	mirrors := mirrorsOf(extent) // on both sides of the antimeridian, a flipped longitude is no evidence
	extent, _ = old.narrow.Bound()
	limit := max(outlierDiagonals*diagonal(extent), oneDegree)
	if old.features < minExtentFeatures {
		limit = math.Inf(1)
	}
	atOrigin := 0
	outside := 0
	farthest := 0.0
	features := slices.Concat(t.moved, m.next.unpaired)
	slices.Sort(features) // they are read much faster in file order
	var affected []int32
	for _, j := range features {
		g := m.next.geometry(j)
		if g.empty() {
			continue
		}
		away := 0.0
		if known {
			away = distanceBeyond(extent, g.narrowBound())
		}
		i := m.next.partner[j]
		switch {
		case g.atOrigin() && i != none && m.old.geometry(i).atOrigin():
			continue
		case g.atOrigin():
			atOrigin++
		case away > limit:
			outside++
		case old.isMirrored(g, mirrors):
			affected = append(affected, j)
			continue
		default:
			continue
		}
		affected = append(affected, j)
		farthest = max(farthest, away)
	}
	if len(affected) == 0 {
		return Evidence{}
	}
	found := Evidence{Code: model.SignOutliers, Rows: m.rowsAmong(affected)}
	if atOrigin+outside > 0 {
		found.Message = outliersMessage(atOrigin, outside, *r.Change.After, farthest)
		return found
	}
	found.Message = mirroredMessage(len(affected), *r.Change.After)
	return found
}

func mirroredMessage(count, total int) string {
	return outOf(count, total) + " would be near the others only with swapped axes or a flipped sign"
}

func outliersMessage(atOrigin, outside, total int, farthest float64) string {
	verb := "are"
	if atOrigin+outside == 1 {
		verb = "is"
	}
	switch {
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
	return !s.empty() && (slices.ContainsFunc(s.positions, isOrigin) || within(s.centre(), orb.Point{}, tolerance))
}

// distanceBeyond returns how far a box reaches beyond an extent, in metres.
func distanceBeyond(extent, b orb.Bound) (farthest float64) {
	if encloses(extent, b) {
		return 0
	}
	for _, corner := range [...]orb.Point{b.Min, b.Max, b.LeftTop(), b.RightBottom()} {
		farthest = max(farthest, distanceTo(extent, corner))
	}
	return farthest
}

// distanceTo returns how far a position is from a box, in metres. The way may lead across the antimeridian.
func distanceTo(box orb.Bound, p orb.Point) float64 {
	middle := box.Center()[0]
	p[0] = middle + math.Remainder(p[0]-middle, 360)
	return distance(p, orb.Point{min(max(p[0], box.Min[0]), box.Max[0]), min(max(p[1], box.Min[1]), box.Max[1])})
}
