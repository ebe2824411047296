package captureloop_test

import (
	"fmt"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/seed"
)

// allowance returns how many of a layer's features may change.
type allowance func(features int) int

func percent(share int) allowance {
	return func(features int) int { return max(4, features*share/100) }
}
func exactly(count int) allowance { return func(int) int { return count } }

// limitChoice is a value of changeLimits, and what the manual says that it means.
type limitChoice struct {
	text                           string
	removed, added, moved, changed allowance
}

func limitChoices() []limitChoice {
	unlimited := exactly(math.MaxInt)
	return []limitChoice{
		{"", percent(5), percent(20), percent(20), percent(20)},
		{`{"removed": "40%", "added": "any", "moved": "45%", "changed": "any"}`, percent(40), unlimited, percent(45), unlimited},
		{`{"removed": "40%", "added": "60%", "columns": {"name": "40%"}}`, percent(40), percent(60), percent(20), percent(40)},
		{`{"removed": 0, "added": 3, "moved": 1, "changed": "5%"}`, exactly(0), exactly(3), exactly(1), percent(5)},
	}
}

// limitModel tracks the limits in effect: those of the last deployment, plus those of each version that was rolled back to
// or restored since.
type limitModel struct {
	inEffect, previous []limitChoice
}

// followLimits updates the model after an entry that may have activated a version.
func (m *model) followLimits(before *fsm.Environment, after *fsm.State, payload *pb.Payload) {
	if after.Environment(production).LastActivation == before.LastActivation {
		return
	}
	v := m.activeVersion(after)
	own := slices.DeleteFunc(limitChoices(), func(c limitChoice) bool { return v.capture == "null" || c.text != v.limits })
	op := before.Operation
	switch {
	case payload.GetRestoreBackup() == nil && op.Kind == fsm.Deploy:
		m.limits = limitModel{inEffect: own, previous: m.limits.inEffect}
	case payload.GetRestoreBackup() == nil && op.Automatic:
		m.limits.inEffect = slices.Concat(m.limits.previous, own)
	default:
		m.limits.inEffect = slices.Concat(m.limits.inEffect, own)
	}
}

// exceeded says which limit a change of the visible rows exceeds, or returns "".
func (l limitModel) exceeded(old, next []row) string {
	var removed, moved, changed int
	for _, was := range old {
		at := slices.IndexFunc(next, func(is row) bool { return is.id == was.id })
		if at < 0 {
			removed++
			continue
		}
		if next[at].moves != was.moves {
			moved++
		}
		if next[at].edits != was.edits {
			changed++
		}
	}
	added := len(next) - len(old) + removed
	for _, c := range l.inEffect {
		size := len(old)
		if removed > c.removed(size) || added > c.added(size) || moved > c.moved(size) || changed > c.changed(size) {
			return fmt.Sprintf("%d rows: %d removed, %d added, %d moved, %d changed; the limits are %q", size, removed, added, moved, changed, c.text)
		}
	}
	return ""
}

// damage changes a share of a table's rows that is near one of the limits, and has the table read.
func (s *simulation) damage(name string) {
	rows := s.db.rows(name)
	count := len(rows) * seed.Pick(s.random, 2, 8, 15, 30) / 100
	next := 1
	if len(rows) > 0 {
		next += rows[len(rows)-1].id
	}
	edit := func(change func(*row)) {
		for _, at := range s.random.Perm(len(rows))[:count] {
			change(&rows[at])
		}
	}
	add := func() {
		for id := next; id < next+count; id++ {
			rows = append(rows, row{id: id})
		}
	}
	seed.Pick(s.random,
		add,
		func() { rows = rows[count:] },
		func() {
			rows = rows[count:]
			add()
		},
		func() { edit(func(r *row) { r.moves++ }) },
		func() { edit(func(r *row) { r.edits++ }) },
	)()
	s.db.load(name, rows)
	s.take(name)
}
