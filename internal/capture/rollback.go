package capture

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// RollbackTarget returns the capture to which honua capture rollback returns by default: the newest earlier one that fits the
// layers, was not undone, and gives readers other features than they have now. It returns nil if there is none.
func (t *Table) RollbackTarget(state *fsm.State, environment string, compare planning.Compare) *fsm.Capture {
	served := state.Capture(state.CapturedTable(environment, t.Name).Published())
	undone := undoneCaptures(state, environment, t.Name)
	excluded := hashesOfRows(served)
	equal := served // the oldest capture so far that readers cannot tell from the served one
	for c := range state.Captures(environment, t.Name) {
		switch {
		case undone[c.ID]:
			excluded = append(excluded, hashesOfRows(c)...)
		case c.PublishedAt == 0 || !c.Retained || !c.Serves || overlap(hashesOfRows(c), excluded):
		case equal != nil && t.looksTheSame(equal, c, compare):
			equal = c
		default:
			return c
		}
	}
	return nil
}

// undoneCaptures returns the ids of a table's captures that were rolled back, or that a rollback passed over.
func undoneCaptures(state *fsm.State, environment, table string) map[string]bool {
	undone := map[string]bool{}
	returnsTo := "" // the target of a rollback, until the loop reaches it
	for c := range state.Captures(environment, table) {
		switch {
		case c.PublishedAt == 0:
		case returnsTo != "" && c.ID != returnsTo:
			undone[c.ID] = true
		default:
			undone[c.ID] = c.State == fsm.CaptureRolledBack
			returnsTo = c.RollbackTo
		}
	}
	return undone
}

// hashesOfRows returns the hashes by which the rows of a capture are recognised. c may be nil.
func hashesOfRows(c *fsm.Capture) []string {
	if c == nil {
		return nil
	}
	return slices.DeleteFunc([]string{c.SHA256, c.Content, ScopeOf(c).Version1SHA256}, func(hash string) bool { return hash == "" })
}

// looksTheSame reports whether every layer serves the same features from two captures. If in doubt, they differ.
func (t *Table) looksTheSame(newer, older *fsm.Capture, compare planning.Compare) bool {
	// The leader has usually compared just these two already, which spares an urgent rollback the time.
	if newer.Base == older.ID && t.Definition().Has(newer.Comparison.Definition) {
		counts := CountsOf(newer)
		switch {
		case pb.CaptureEffect(newer.Comparison.Effect) == pb.CaptureEffect_CAPTURE_EFFECT_UNCHANGED:
			return true
		case slices.ContainsFunc(t.Layers, func(layer *model.Layer) bool { return counts[strings.ToLower(layer.ID)].Size() > 0 }):
			return false
		}
	}
	for _, layer := range t.Layers {
		changes := compare(t.Model(newer.Environment, FileOf(newer), layer), t.Model(older.Environment, FileOf(older), layer))
		if len(changes) == 0 || !changes[0].Change.Invisible() {
			return false
		}
	}
	return true
}

// Related returns the names of the environment's other served tables that share a base table with this one.
func (t *Table) Related(state *fsm.State, environment string) (names []string) {
	own := state.CapturedTable(environment, t.Name)
	for other := range state.CapturedTables(environment) {
		if own != nil && other != own && other.Use != nil && overlap(other.BaseTables, own.BaseTables) {
			names = append(names, other.Name)
		}
	}
	return names
}
