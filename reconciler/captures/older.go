package captures

import (
	"cmp"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
)

// servesOlderCapture reports whether a deployment's rollback or a restore has brought back the capture that is served: a newer
// one was published for the same layers, possibly under another name of the table. Later activations do not change that.
func servesOlderCapture(state *fsm.State, record *fsm.CapturedTable) bool {
	published := state.Capture(record.Published())
	if published == nil {
		return false
	}
	return slices.ContainsFunc(append(formerNames(state, record), record.Name), func(name string) bool {
		for c := range state.Captures(record.Environment, name) {
			if c.PublishedAt != 0 {
				return publishedAfter(c, published)
			}
		}
		return false
	})
}

// publishedAfter reports whether a was published after b. A deployment's capture may wait while later ones of another table pass.
func publishedAfter(a, b *fsm.Capture) bool {
	return cmp.Or(cmp.Compare(a.PublishedAt, b.PublishedAt), cmp.Compare(a.Ordinal, b.Ordinal)) > 0
}

// formerNames returns the tables from which a table has taken over layers, and that the active version no longer reads.
func formerNames(state *fsm.State, record *fsm.CapturedTable) []string {
	return slices.DeleteFunc(slices.Clone(record.Predecessors), func(name string) bool {
		former := state.CapturedTable(record.Environment, name)
		return former == nil || former.Use != nil
	})
}

// servedBeforeRollback returns the capture of the same database table that readers had until the last activation brought an
// older one back, or nil. The next read is judged against it, so that the older rows need no approval to go away again (I30).
func servedBeforeRollback(state *fsm.State, on *target) *fsm.Capture {
	record := on.record(state)
	if on.owner != "" || !servesOlderCapture(state, record) {
		return nil
	}
	published := state.Capture(record.Published())
	for _, name := range append([]string{record.Name}, formerNames(state, record)...) {
		previous := state.CapturedTable(on.environment, name).Previous
		if previous == nil {
			continue
		}
		before := state.Capture(previous.CaptureID)
		usable := before != nil && before.Retained && before.State == fsm.CapturePublished
		if usable && publishedAfter(before, published) && before.SameOrigin(published) {
			return before
		}
	}
	return nil
}
