package changelimit

import (
	"fmt"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Bounds are absolute limits on a load (one update of a layer's data). Unlike the other limits, they do not compare the
// load with the previous one. They suit layers whose features are replaced all the time, such as vehicle positions.
type Bounds struct {
	// Min is the fewest features that a load may have, counting only those with a geometry. Max is the most that it may
	// have, counting all features.
	Min int `json:"min"`
	Max int `json:"max"`
	// Box is the area that each geometry has to touch.
	Box Box `json:"bbox"`
}

// usages returns, for each bound, the number of features by which the load violates it. It returns nil if b or the load
// is nil.
func (b *Bounds) usages(load *Load) []Usage {
	if b == nil || load == nil {
		return nil
	}
	return []Usage{
		{Measure: BelowMin, Count: max(0, b.Min-load.Located), Features: load.Located, Limit: Count(b.Min)},
		{Measure: AboveMax, Count: max(0, load.Features-b.Max), Features: load.Features, Limit: Count(b.Max)},
		{Measure: OutsideBox, Count: load.outside(b.Box), Features: load.Features},
	}
}

// admits reports whether a load is within the bounds. The load may be nil.
func (b *Bounds) admits(load *Load) bool {
	for _, u := range b.usages(load) {
		if u.Exceeded() {
			return false
		}
	}
	return true
}

// raises describes each way in which the new bounds, `next`, may be looser than b, in phrases such as
// "bounds.max from 100 to 200". Both b and `next` may be nil.
func (b *Bounds) raises(next *Bounds) (raised []string) {
	switch {
	case b == nil && next == nil:
		return nil
	case b == nil:
		return []string{"bounds replace the default limits"}
	case next == nil:
		return []string{"the bounds are removed"}
	}
	if next.Min < b.Min {
		raised = append(raised, fmt.Sprintf("bounds.min from %s to %s", quantity.Number(b.Min), quantity.Number(next.Min)))
	}
	if next.Max > b.Max {
		raised = append(raised, fmt.Sprintf("bounds.max from %s to %s", quantity.Number(b.Max), quantity.Number(next.Max)))
	}
	if !b.Box.contains(next.Box) {
		raised = append(raised, fmt.Sprintf("bounds.bbox from %s to %s", b.Box, next.Box))
	}
	return raised
}

// boundsAround returns bounds that admit all of the given loads with wide margins. Min is half the smallest feature
// count, Max is twice the largest, and Box is their common extent with half its size added on each side. It returns nil
// if no load has a geometry.
func boundsAround(loads []*Load) *Bounds {
	const minHeadroom = 4 // for a feed with one or two features, doubling alone would leave too little room
	var boxes []Box
	for _, load := range loads {
		if load.Extent != nil {
			boxes = append(boxes, *load.Extent)
		}
	}
	if len(boxes) == 0 {
		return nil
	}
	smallest := loads[0].Located
	largest := 0
	for _, load := range loads {
		smallest = min(smallest, load.Located)
		largest = max(largest, load.Features)
	}
	box := narrowest(boxes)
	margin := func(size float64) float64 { return max(size/2, 1.0/fineSteps) }
	return &Bounds{
		Min: (smallest + 1) / 2, // rounded up, so that it is 0 only if a load was empty
		Max: largest + max(largest, minHeadroom),
		Box: box.padded(margin(box.width()), margin(box[north]-box[south])).rounded(fineSteps),
	}
}

// union returns bounds that admit every load that b or `other` admits. `other` may be nil.
func (b *Bounds) union(other *Bounds) *Bounds {
	if other == nil {
		return b
	}
	united := &Bounds{Min: min(b.Min, other.Min), Max: max(b.Max, other.Max), Box: b.Box}
	if !b.Box.contains(other.Box) {
		united.Box = narrowest([]Box{b.Box, other.Box}).rounded(fineSteps)
	}
	return united
}
