package captures_test

import (
	"errors"
	"fmt"
	"iter"
	"slices"

	"github.com/honua-io/honua-gitops/api/admin"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/model"
)

// check is an invariant that the simulation verifies. Exactly one of its functions is set, and returns an error if the
// invariant is violated.
type check struct {
	rule string
	// since is the lowest format version of the replicated state for which the invariant is checked, or 0 for all
	// formats.
	since uint32

	// atEntry runs after the cluster applies each Raft log entry, but before the reference model m learns of that entry.
	atEntry func(m *oracle, e *entry) error
	// atRead runs whenever the leader queries the database to capture a layer's table.
	atRead func(m *oracle, layer *model.Layer) error
	// atRest runs after the cluster has run for several minutes without faults or pauses.
	atRest func(m *oracle, state *fsm.State) error
	// atEnd runs after the last action, in the order in which the checks are listed. It may act on the cluster, and the other
	// checks stay active meanwhile.
	atEnd func(s *simulation) error
}

func checks() []check {
	return []check{
		{rule: "I27: a table is read only for an approved version", atRead: checkReadIsApproved},
		{rule: "I27: only a restore or a rollback leaves a layer without a capture", atEntry: eachChange(checkCaptureStays)},
		{rule: "I27: a capture for a filtered layer serves none without the filter", atEntry: eachChange(checkFilter)},
		{rule: "I27: a capture returns only with an earlier version", atEntry: eachChange(checkPublishedOnce)},
		{rule: "I27: only a deployment ends approval: always", atEntry: eachChange(checkApproveAlwaysStays)},
		{rule: "I27: with approval: always, rows change only with approval", since: format.TableIdentities, atEntry: eachUnapprovedChange(checkApproveAlways)},
		{rule: "I27: a refused value is shown only with approval", since: format.TableIdentities, atEntry: eachUnreviewedCapture(checkNoValueIsRefused)},
		{rule: "I27: a table is judged by its history when it is served again", since: format.TableIdentities, atEntry: eachUnreviewedCapture(checkRevivedTable)},
		{rule: "I29: a change beyond a limit needs approval", atEntry: eachUnapprovedChange(checkLimits)},
		{rule: "I29: a capture shows no more than when it was published", atEntry: eachChange(checkShowsWhatItPublished)},
		{rule: "I29: rows that readers get back are within the limits", atEntry: eachUnreviewedCapture(checkReturningRows)},
		{rule: "I29: a column that readers get back is within the limits", atEntry: eachUnreviewedCapture(checkReturningColumn)},
		{rule: "a new column of an unchanged table is no risk", since: format.TableIdentities, atEntry: checkNewColumnPasses},
		{rule: "an invisible change evicts no rollback target", since: format.VisibleRetention, atEntry: eachChange(checkTargetStays)},
		{rule: "a rollback waits for no capture", since: format.RollbackWithoutCapture, atRest: checkRollbacksEnd},
		{rule: "I30: a commit that shows more gets a new capture", atEntry: eachChange(checkWiderCommit)},
		{rule: "I30: a commit shows no row that was deleted before its approval", atEntry: eachNewRow(checkRowOfCommit)},
		{rule: "I30: a deleted row returns only with a rollback or a restore", atEntry: eachNewRow(checkRowIsNotGone)},
		{rule: "I30: a table whose deleted rows have returned is read again", since: format.TableIdentities, atRest: checkOwedReads},
		{rule: "I30: an erased capture is retained only while it keeps its audience", atEntry: checkErasedCaptures},
		{rule: "I30: no capture has the row of a finished erasure", atEntry: checkErasedRows},
		{rule: "I30: a verified erasure leaves its row to no rollback", atEntry: checkVerifiedRows},
		{rule: "a rollback of a capture changes what readers get", since: format.RetainedTargetRecord, atEntry: checkRollbackIsVisible},
		{rule: "a table and its captures agree on which ones are in use", atEntry: checkCapturesInUse},
		{rule: "I20: the cluster has the files of retained captures, and no others", since: format.TableIdentities, atEntry: checkFileReferences},
		{rule: "a deployment that does not progress says why", since: format.TableIdentities, atRest: checkWaitsHaveReasons},

		{rule: "approved commits and rollbacks end without a request for a capture", atEnd: checkOperationsEnd},
		{rule: "a commit completes if only new rows pass its check", atEnd: checkCommitReadsNewRows},
		{rule: "each layer catches up with its table", atEnd: checkLayersCatchUp},
		{rule: "I11: a snapshot has the same state", atEnd: checkSnapshot},
		{rule: "each layer catches up after a restore into a new cluster", atEnd: checkNewCluster},
		{rule: "I28: a held table or commit holds back nothing else", atEnd: checkIndependence},
	}
}

// eachChange turns a rule into a function for the field check.atEntry. After each Raft log entry, that function calls
// the rule for every layer that got a new version or capture.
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

// eachNewRow turns a rule into a function for the field check.atEntry. That function calls the rule for each table row
// that becomes visible to clients through a new capture or a deployed Git commit. It skips rollbacks and restores,
// which are allowed to bring back any row.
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

// eachUnapprovedChange turns a rule into a function for the field check.atEntry. That function calls the rule whenever a
// new capture with different rows replaces a layer's capture without approval. Both the old and the new rows are passed
// through the filter that the layer had before the change. Rows that a commit hides or reveals with a new filter
// therefore do not count as changes. Approving the commit covers those rows.
func eachUnapprovedChange(rule func(c change, old, next []row) error) func(*oracle, *entry) error {
	return eachChange(func(m *oracle, c change) error {
		history := m.capture(c.next.captureID())
		replacesWithNew := c.isNew && c.layer.capture != nil
		if c.renames() && (!m.upgraded || c.layer.table != c.next.table) {
			return nil // the cluster cannot know that the renamed layer is the same one
		}
		if !replacesWithNew || history.isRollback || history.approved() {
			return nil
		}
		base := c.layer.view
		if newer := c.layer.displaced; newer != nil && c.cause == byRead && isRetained(c.entry.before, newer.captureID()) {
			base = *newer // removing rows that a rollback brought back needs no approval
		}
		filtered := c.layer.version.filtered
		if c.renames() { // the plan has a new layer then, and says nothing about its filter
			filtered = c.next.version.filtered
		}
		old := visible(base.rows, filtered)
		next := visible(c.next.rows, filtered)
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
	wantsCapture := !c.next.absent && c.next.version.capture != notCaptured
	if wantsCapture && c.layer.capture != nil && c.next.capture == nil && !c.cause.goesBack() {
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

// isServed reports whether any layer was served from the given capture just before the current log entry.
func (m *oracle) isServed(id string) bool {
	return slices.ContainsFunc(m.layers, func(layer *layerHistory) bool { return layer.captureID() == id })
}

func checkPublishedOnce(m *oracle, c change) error {
	if c.replacesCapture() && !c.isNew && !c.cause.goesBack() && !m.isServed(c.next.captureID()) {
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

func checkApproveAlways(c change, _, _ []row) error {
	if c.layer.approveAlways {
		return errors.New("every change needs approval")
	}
	return nil
}

func checkLimits(c change, old, next []row) error {
	limits := &c.layer.limits
	if c.renames() {
		limits = c.next.ownLimits()
	}
	if excess := limits.exceeded(old, next, c.next.shown()); excess != "" {
		return errors.New(excess)
	}
	return nil
}

func (c change) showsMore() bool {
	return !c.next.absent && c.layer.version.filtered && !c.next.version.filtered
}

func checkWiderCommit(m *oracle, c change) error {
	if c.cause == byCommit && c.showsMore() && c.next.capture != nil && !c.isNew {
		return errors.New("that capture was published before")
	}
	return nil
}

func checkRowOfCommit(m *oracle, c change, r rowKey) error {
	shownElsewhere := !c.isNew && m.isServed(c.next.captureID()) // by another layer of the table, to the same audience
	if c.cause == byCommit && !shownElsewhere && m.deleted(r) && m.deletedAt[r] < m.versions[c.next.version.serial].approvedAt {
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

// checkWaitsHaveReasons checks that the API reports a reason for every deployment or rollback that still waits. Run this
// check only when the cluster is idle, because the API gives no reason for the brief waits between normal steps.
func checkWaitsHaveReasons(_ *oracle, state *fsm.State) error {
	for env := range state.Environments() {
		for _, id := range env.Waiting {
			d := state.Deployment(id)
			if code, words := admin.WaitsFor(state, d); d.State == fsm.Pending && code == "" && state.Hold(env.Name, d.Digest) == nil {
				return fmt.Errorf("deployment %s is Pending, and says %q", id, words)
			}
		}
		if op := env.Operation; op != nil && op.Phase == fsm.PhaseNone {
			if _, words := admin.WaitsFor(state, state.Deployment(op.DeploymentID)); words == "" {
				return fmt.Errorf("the %s of %s does not begin", op.Kind, op.DeploymentID)
			}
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
		gains := slices.ContainsFunc(e.changes, func(ch change) bool { return ch.next.captureID() == c.ID && ch.showsMore() })
		if !m.isServed(c.ID) || c.ID != t.Published() || gains {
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

func checkRollbackIsVisible(m *oracle, e *entry) error {
	if e.payload.GetRollbackCapture() == nil {
		return nil
	}
	rollback := e.after.Capture(e.result.CaptureID())
	for _, layer := range m.readersOf(rollback.Environment, tableOf(rollback)) {
		if layer.showsSurvey() && layer.survey != m.db.surveyOf(rollback.SHA256) {
			return nil
		}
		if layer.capture != nil && slices.Equal(layer.shown(), visible(m.db.file(rollback.SHA256), layer.version.filtered)) {
			return fmt.Errorf("%v gets the same rows from capture %s", layer.layerKey, rollback.RollbackTo)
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

func checkFileReferences(_ *oracle, e *entry) error {
	users := map[string]uint32{}
	for _, c := range allCaptures(e.after) {
		if c.Retained {
			users[c.SHA256]++
		}
	}
	for f := range e.after.DataFiles() {
		if f.Refs != users[f.SHA256] {
			return fmt.Errorf("file %.8s has %d references, and %d captures", f.SHA256, f.Refs, users[f.SHA256])
		}
		delete(users, f.SHA256)
	}
	if len(users) > 0 {
		return fmt.Errorf("the files %v are gone", users)
	}
	return nil
}
