package compare

import (
	"slices"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/model/changelimit"
)

// addLoads sets data.Counts.From and data.Counts.To to the feature count and extent of the old and the new data. These
// are needed to check the layer's changeLimits.bounds, and to suggest values for that setting. addLoads does not match
// old features with new ones, so it works for a layer of any size. Both `old` and `next` may be nil.
func addLoads(data *plans.LayerData, old, next *view) error {
	if next == nil {
		return nil
	}
	boxes := data.LimitsBefore.With(data.Layer.Limits()...).Boxes()
	var counts changelimit.Counts
	switch {
	case data.Counts != nil:
		counts = *data.Counts // copy, because the original is cached
	case !data.Replaced && len(boxes) > 0:
		counts = changelimit.Counts{After: next.count(), Compared: true, First: true}
	default:
		return nil
	}
	data.Counts = &counts
	return guardBoth(old, next, func() error {
		if !counts.First {
			counts.From = old.load(nil)
		}
		counts.To = next.load(boxes)
		return nil
	})
}

// load returns the number and the extent of v's features, and counts the features outside each of the given boxes.
func (v *view) load(boxes []changelimit.Box) *changelimit.Load {
	var extent changelimit.Extent
	for _, row := range v.side.Rows {
		b := v.index.Bound(int(row))
		if b.IsEmpty() {
			continue
		}
		if b.Max[0]-b.Min[0] > 180 { // it probably has parts on both sides of the antimeridian, so use only the first
			b = firstPart(v.index.Shape(int(row))).Bound()
		}
		extent.Add(changelimit.Box{b.Min[0], b.Min[1], b.Max[0], b.Max[1]})
	}
	load := extent.Load(v.count())
	for _, box := range boxes {
		load.Outside = append(load.Outside, changelimit.Outside{Box: box, Features: v.countOutside(box)})
	}
	return load
}

func firstPart(g orb.Geometry) orb.Geometry {
	switch parts := g.(type) {
	case orb.MultiPoint:
		return parts[0]
	case orb.MultiLineString:
		return parts[0]
	case orb.MultiPolygon:
		return parts[0]
	}
	return g
}

// countOutside counts the geometries that lie entirely outside `box`. It does not count empty geometries.
func (v *view) countOutside(box changelimit.Box) (count int) {
	var parts []orb.Bound
	for _, part := range (geo.BBox{MinX: box[0], MinY: box[1], MaxX: box[2], MaxY: box[3]}).Parts() {
		parts = append(parts, orb.Bound{Min: orb.Point{part.MinX, part.MinY}, Max: orb.Point{part.MaxX, part.MaxY}})
	}
	for _, row := range v.side.Rows {
		b := v.index.Bound(int(row))
		touches := func(part orb.Bound) bool {
			isInside := part.Contains(b.Min) && part.Contains(b.Max)
			return isInside || (part.Intersects(b) && planar.Intersects(v.index.Shape(int(row)), part))
		}
		if !b.IsEmpty() && !slices.ContainsFunc(parts, touches) {
			count++
		}
	}
	return count
}
