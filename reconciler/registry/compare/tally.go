package compare

import (
	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/geojson"
)

// Reasons why features are not compared one by one.
const (
	reasonMany = "too many to compare"
	reasonIDs  = "some have no id of their own, or the same one, so they cannot be compared one by one"
)

// tally counts how features change. It gets all features before, and then all features after, each in any order.
type tally struct {
	// limit is how many ids are kept at most.
	limit  int
	known  map[[2]uint64]entry // nil if the features are not compared
	reason string
	change catalog.DataChange
}

// entry is a feature by its id.
type entry struct {
	geometry, properties uint64
	shown                bool // before
	seen                 bool // after
}

func newTally(limit int) *tally { return &tally{limit: limit, known: map[[2]uint64]entry{}} }

// giveUp goes on with counts only.
func (t *tally) giveUp(reason string) {
	if t.known != nil {
		t.known, t.reason = nil, reason
	}
}

// keep stores a feature, unless there are too many.
func (t *tally) keep(id [2]uint64, e entry) {
	if len(t.known) >= t.limit {
		t.giveUp(reasonMany)
		return
	}
	t.known[id] = e
}

// side counts the features of one side.
type side struct {
	count int
	box   *registry.BBox
}

func (s *side) add(f geojson.Feature) {
	if f.Hidden {
		return
	}
	s.count++
	if f.Box.MinX > f.Box.MaxX {
		return
	}
	if s.box == nil {
		s.box = &f.Box
		return
	}
	s.box.MinX, s.box.MinY = min(s.box.MinX, f.Box.MinX), min(s.box.MinY, f.Box.MinY)
	s.box.MaxX, s.box.MaxY = max(s.box.MaxX, f.Box.MaxX), max(s.box.MaxY, f.Box.MaxY)
}

func (s *side) extent() []float64 {
	if s.box == nil {
		return nil
	}
	return []float64{s.box.MinX, s.box.MinY, s.box.MaxX, s.box.MaxY}
}

// before counts a feature of the earlier file.
func (t *tally) before(f geojson.Feature) {
	if t.known == nil {
		return
	}
	if _, twice := t.known[f.ID]; twice || f.ID == [2]uint64{} {
		t.giveUp(reasonIDs)
		return
	}
	t.keep(f.ID, entry{geometry: f.Geometry, properties: f.Properties, shown: !f.Hidden})
}

// after counts a feature of the new file.
func (t *tally) after(f geojson.Feature) {
	if t.known == nil {
		return
	}
	e, known := t.known[f.ID]
	if e.seen || f.ID == [2]uint64{} {
		t.giveUp(reasonIDs)
		return
	}
	switch {
	case f.Hidden:
	case !e.shown:
		t.change.Added++
	case e.geometry != f.Geometry:
		t.change.Moved++
	case e.properties != f.Properties:
		t.change.Changed++
	}
	if e.seen = true; !f.Hidden {
		e.shown = false // it is not removed
	}
	if known {
		t.known[f.ID] = e
		return
	}
	t.keep(f.ID, e)
}

// result returns the change. before and after are what was counted of the two sides.
func (t *tally) result(before, after side) catalog.DataChange {
	change := t.change
	change.Before, change.After = &before.count, &after.count
	if t.known == nil {
		return catalog.DataChange{
			Before: change.Before, After: change.After, Reason: t.reason, ExtentBefore: before.extent(), ExtentAfter: after.extent(),
		}
	}
	change.Compared = true
	for _, e := range t.known {
		if e.shown {
			change.Removed++
		}
	}
	return change
}
