package captureloop_test

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
)

// check is a rule of the simulation. It has one of the functions, which returns how the rule is broken, or nil.
type check struct {
	rule string

	// atEntry runs after each log entry, before the oracle follows its changes.
	atEntry func(m *oracle, e *entry) error
	// atRead runs when the database is read for a layer.
	atRead func(m *oracle, layer *model.Layer) error
	// atRest runs when the cluster has had minutes without faults and pauses.
	atRest func(m *oracle, state *fsm.State) error
	// atEnd runs after the last action, in the order of the list. It may act on the cluster, and the other checks go on.
	atEnd func(s *simulation) error
}

func checks() []check {
	return []check{
		{rule: "I27: a table is read only for an approved version", atRead: checkReadIsApproved},
		{rule: "I27: only a restore leaves a layer without a capture", atEntry: eachChange(checkCaptureStays)},
		{rule: "I27: a capture for a filtered layer serves none without the filter", atEntry: eachChange(checkFilter)},
		{rule: "I27: a capture returns only with an earlier version", atEntry: eachChange(checkPublishedOnce)},
		{rule: "I27: only a deployment ends approval: always", atEntry: eachChange(checkApproveAlwaysStays)},
		{rule: "I27: a protected layer changes only with approval", atEntry: eachUnapprovedChange(checkProtection)},
		{rule: "I27: a refused row is shown only with approval", atEntry: eachNewRow(checkRowIsNotRefused)},
		{rule: "I29: a change beyond a limit needs approval", atEntry: eachUnapprovedChange(checkLimits)},
		{rule: "I30: a commit that shows more gets a new capture", atEntry: eachChange(checkWiderCommit)},
		{rule: "I30: a commit shows no row that was deleted before its approval", atEntry: eachNewRow(checkRowOfCommit)},
		{rule: "I30: a deleted row returns only with a rollback or a restore", atEntry: eachNewRow(checkRowIsNotGone)},
		{rule: "I30: a table whose deleted rows have returned is read again", atRest: checkOwedReads},
		{rule: "I30: an erased capture is retained only while it keeps its audience", atEntry: checkErasedCaptures},
		{rule: "I30: no capture has the row of a finished erasure", atEntry: checkErasedRows},
		{rule: "a table and its captures agree on which ones are in use", atEntry: checkCapturesInUse},
		{rule: "I20: the cluster has the files of retained captures, and no others", atEntry: checkFileReferences},

		{rule: "approved commits and rollbacks end without a request for a capture", atEnd: checkOperationsEnd},
		{rule: "a commit completes if only new rows pass its check", atEnd: checkCommitReadsNewRows},
		{rule: "each layer catches up with its table", atEnd: checkLayersCatchUp},
		{rule: "I11: a snapshot has the same state", atEnd: checkSnapshot},
		{rule: "each layer catches up after a restore into a new cluster", atEnd: checkNewCluster},
		{rule: "I28: a held table or commit holds back nothing else", atEnd: checkIndependence},
	}
}

// eachChange applies a rule to each layer whose version or capture an entry changes.
func eachChange(rule func(*oracle, change) error) func(*oracle, *entry) error {
	return func(m *oracle, e *entry) error {
		for _, c := range e.changes {
			if err := rule(m, c); err != nil {
				return fmt.Errorf("after %s, %v serves %v: %w", c.cause, c.layer.layerKey, c.next, err)
			}
		}
		return nil
	}
}

// eachNewRow applies a rule to each row that a read or a commit begins to show. Rollbacks and restores may show any.
func eachNewRow(rule func(*oracle, change, rowKey) error) func(*oracle, *entry) error {
	return eachChange(func(m *oracle, c change) error {
		if c.cause != byRead && c.cause != byCommit {
			return nil
		}
		for _, r := range c.newRows() {
			if err := rule(m, c, r); err != nil {
				return fmt.Errorf("row %d: %w", r.id, err)
			}
		}
		return nil
	})
}

// eachUnapprovedChange applies a rule to each new capture that replaces another one without approval, and has other rows.
// Both sides have the earlier filter, because the approval of a commit covers what the commit itself hides or reveals.
func eachUnapprovedChange(rule func(c change, old, next []row) error) func(*oracle, *entry) error {
	return eachChange(func(m *oracle, c change) error {
		history := m.capture(c.next.captureID())
		replacesWithNew := c.replacesCapture() && c.layer.capture != nil && history.publishedAt == 0
		if !replacesWithNew || history.isRollback || history.approved() {
			return nil
		}
		base := c.layer.view
		if newer := c.layer.displaced; newer != nil && c.cause == byRead && isRetained(c.entry.before, newer.captureID()) {
			base = *newer // the rows of an older capture need no approval to go away again
		}
		old := visible(base.rows, c.layer.version.filtered)
		next := visible(c.next.rows, c.layer.version.filtered)
		if slices.Equal(old, next) {
			return nil
		}
		return rule(c, old, next)
	})
}

func isRetained(state *fsm.State, id string) bool {
	c := state.Capture(id)
	return c != nil && c.Retained
}

// allCaptures yields the captures of all environments, with their tables.
func allCaptures(state *fsm.State) iter.Seq2[*fsm.CapturedTable, *fsm.Capture] {
	return func(yield func(*fsm.CapturedTable, *fsm.Capture) bool) {
		for _, env := range environments() {
			for t := range state.CapturedTables(env) {
				for c := range state.Captures(env, t.Name) {
					if !yield(t, c) {
						return
					}
				}
			}
		}
	}
}

func checkReadIsApproved(m *oracle, layer *model.Layer) error {
	if serial := serialOf(layer); m.versions[serial].approvedAt == 0 {
		return fmt.Errorf("table %s is read for version %d", layer.Table, serial)
	}
	return nil
}

func checkCaptureStays(_ *oracle, c change) error {
	wantsCapture := c.next.version.capture != notCaptured
	if wantsCapture && c.layer.capture != nil && c.next.capture == nil && c.cause != byRestore {
		return fmt.Errorf("it has lost capture %s", c.layer.captureID())
	}
	return nil
}

func checkFilter(m *oracle, c change) error {
	if c.next.capture == nil || c.next.version.filtered {
		return nil
	}
	isUnfiltered := func(r tableRead) bool {
		return r.layer.Filter == "" && m.versions[serialOf(r.layer)].env == c.layer.env
	}
	if !m.db.gave(c.next.capture.SHA256, isUnfiltered) {
		return errors.New("it was read only for versions with the filter")
	}
	return nil
}

func checkPublishedOnce(m *oracle, c change) error {
	if c.replacesCapture() && m.capture(c.next.captureID()).publishedAt != 0 && !c.cause.goesBack() {
		return errors.New("it is published twice")
	}
	return nil
}

func checkApproveAlwaysStays(_ *oracle, c change) error {
	record := c.entry.after.CapturedTable(c.layer.env, c.next.version.tableName(c.layer.id))
	if c.approveAlways() && (c.next.live || !record.Use.ApproveAlways) {
		return errors.New("its changes no longer need approval")
	}
	return nil
}

func checkProtection(c change, _, _ []row) error {
	layer := c.layer
	switch {
	case layer.approveAlways && !c.escapesApproveAlways():
		return errors.New("every change needs approval")
	case layer.afterRollback:
		return errors.New("its capture was rolled back")
	case layer.rejected != nil:
		return fmt.Errorf("capture %s was rejected", layer.rejected.ID)
	}
	return nil
}

func checkRowIsNotRefused(m *oracle, c change, r rowKey) error {
	approved := c.replacesCapture() && m.capture(c.next.captureID()).approved()
	if c.layer.refused[r.id] && !approved {
		return errors.New("it was rejected or rolled back")
	}
	return nil
}

func checkLimits(c change, old, next []row) error {
	if excess := c.layer.limits.exceeded(old, next); excess != "" {
		return errors.New(excess)
	}
	return nil
}

func (c change) showsMore() bool { return c.layer.version.filtered && !c.next.version.filtered }

func checkWiderCommit(m *oracle, c change) error {
	if c.cause == byCommit && c.showsMore() && m.capture(c.next.captureID()).publishedAt != 0 {
		return errors.New("that capture was published before")
	}
	return nil
}

func checkRowOfCommit(m *oracle, c change, r rowKey) error {
	if c.cause == byCommit && m.deleted(r) && m.deletedAt[r] < m.versions[c.next.version.serial].approvedAt {
		return errors.New("its table had lost it by then")
	}
	return nil
}

func checkRowIsNotGone(_ *oracle, c change, r rowKey) error {
	if c.layer.gone[r] {
		return errors.New("an earlier read did not find it")
	}
	return nil
}

func checkOwedReads(m *oracle, state *fsm.State) error {
	for _, layer := range m.layers {
		if !layer.owesRead {
			continue
		}
		env := state.Environment(layer.env)
		record := state.CapturedTable(layer.env, layer.version.tableName(layer.id))
		if busy := record.Waiting != "" || env.Operation != nil || len(env.Waiting) > 0; !busy {
			return fmt.Errorf("%v still serves %v", layer.layerKey, layer.view)
		}
	}
	return nil
}

func checkErasedCaptures(m *oracle, e *entry) error {
	for t, c := range allCaptures(e.after) {
		table := tableOf(c)
		followsErasure := func(r tableRead) bool { return r.layer.Table == table && r.number > m.erasedReads[table] }
		if !c.Retained || m.db.gave(c.SHA256, followsErasure) {
			continue
		}
		layer := m.layer(layerOf(c))
		gains := slices.ContainsFunc(e.changes, func(c change) bool { return c.layer == layer && c.showsMore() })
		if c.ID != layer.captureID() || c.ID != t.Published() || gains {
			return fmt.Errorf("capture %s of %s outlasts an erasure", c.ID, c.Table)
		}
	}
	return nil
}

func checkErasedRows(m *oracle, e *entry) error {
	if len(m.erasedRows) == 0 {
		return nil
	}
	allFinished := erasuresFinished(e.after)
	for _, c := range allCaptures(e.after) {
		if !c.Retained {
			continue
		}
		table := tableOf(c)
		rows := m.db.file(c.SHA256)
		for erased, finished := range m.erasedRows {
			isErased := func(r row) bool { return r.id == erased.id }
			if (finished || allFinished) && erased.table == table && slices.ContainsFunc(rows, isErased) {
				return fmt.Errorf("capture %s of %s has row %d", c.ID, c.Table, erased.id)
			}
		}
	}
	return nil
}

func checkCapturesInUse(_ *oracle, e *entry) error {
	for t, c := range allCaptures(e.after) {
		inUse := c.ID == t.Waiting || c.ID == t.Published()
		if c.State.Waiting() != (c.ID == t.Waiting) || (inUse && !c.Retained) {
			return fmt.Errorf("capture %s is %s, retained %t, and its table waits for %q", c.ID, c.State, c.Retained, t.Waiting)
		}
	}
	return nil
}

func checkFileReferences(m *oracle, e *entry) error {
	users := map[string]uint32{}
	for _, c := range allCaptures(e.after) {
		if c.Retained {
			users[c.SHA256]++
		}
	}
	for f := range e.after.DataFiles() {
		leaked := m.leakedFiles[f.SHA256] && f.Refs > users[f.SHA256]
		if f.Refs != users[f.SHA256] && !leaked {
			return fmt.Errorf("file %.8s has %d references, and %d captures", f.SHA256, f.Refs, users[f.SHA256])
		}
		delete(users, f.SHA256)
	}
	if len(users) > 0 {
		return fmt.Errorf("the files %v are gone", users)
	}
	return nil
}
