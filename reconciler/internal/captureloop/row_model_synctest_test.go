package captureloop_test

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func environments() []string { return []string{production, staging} }

// rowKey is a row of a database table, and layerKey a layer of an environment.
type (
	rowKey struct {
		table string
		id    int
	}
	layerKey struct{ env, id string }
)

// layerHistory is what the readers of one layer got, and what people decided about it.
type layerHistory struct {
	// capture is served from table, and shows the rows in shown.
	capture, table string
	shown          map[int]bool
	// tables are all that the layer was ever served from.
	tables map[string]bool
	// gone has the rows that went away because a read did not find them.
	gone map[rowKey]bool
	// refused has the rows that a rejection or a rollback keeps from readers.
	refused map[int]bool
	// owesRead means that deleted rows have returned with an older capture, and that no read has followed.
	owesRead bool
}

// erasure is a row that was deleted from some tables and erased.
type erasure struct {
	id     int
	tables map[string]bool
	// finished means that the cluster has reported no capture that is left.
	finished bool
}

// rowModel follows single rows from the database to the readers. Of the state it reads only which files are served and
// retained, and it calls none of the rules. The lock of the log guards it.
type rowModel struct {
	*cluster

	// clock orders deletions and approvals.
	clock     int
	deletedAt map[rowKey]int
	// approvedAt has the deployments that were allowed to start.
	approvedAt map[string]int
	// approvers and rollbacks are the acknowledged decisions, by capture.
	approvers map[string]map[string]bool
	rollbacks map[string]bool
	layers    map[layerKey]*layerHistory
	erasures  []*erasure
}

func newRowModel(c *cluster) *rowModel {
	m := &rowModel{
		cluster: c, deletedAt: map[rowKey]int{}, approvedAt: map[string]int{}, approvers: map[string]map[string]bool{},
		rollbacks: map[string]bool{}, layers: map[layerKey]*layerHistory{},
	}
	for _, env := range environments() {
		for _, id := range tableNames() {
			m.layers[layerKey{env, id}] = &layerHistory{tables: map[string]bool{}, gone: map[rowKey]bool{}, refused: map[int]bool{}}
		}
	}
	return m
}

func (m *rowModel) locked(do func()) {
	m.mu.Lock()
	defer m.mu.Unlock()
	do()
}

func (m *rowModel) fail(format string, args ...any) {
	m.t.Errorf("entry %d: %s", m.store.State().Index(), fmt.Sprintf(format, args...))
}

func idsOf(rows []row) map[int]bool {
	ids := map[int]bool{}
	for _, r := range rows {
		ids[r.id] = true
	}
	return ids
}

// load replaces the rows of a table.
func (m *rowModel) load(table string, rows []row) {
	m.locked(func() {
		m.clock++
		for _, r := range m.db.rows(table) {
			m.deletedAt[rowKey{table, r.id}] = m.clock
		}
		for _, r := range rows {
			delete(m.deletedAt, rowKey{table, r.id})
		}
		m.db.load(table, rows)
		for _, layer := range m.layers {
			m.forgetCorrectedRows(layer)
		}
	})
}

// forgetCorrectedRows ends the refusal of the rows that a layer's table does not have.
func (m *rowModel) forgetCorrectedRows(layer *layerHistory) {
	present := idsOf(m.db.rows(layer.table))
	for id := range layer.refused {
		if !present[id] {
			delete(layer.refused, id)
		}
	}
}

func (m *rowModel) observe(before, after *fsm.State, payload *pb.Payload, who string, result fsm.Result) {
	if result.Refusal != nil {
		return
	}
	m.clock++
	switch {
	case payload.GetApproveCapture() != nil:
		if m.approvers[result.Message] == nil {
			m.approvers[result.Message] = map[string]bool{}
		}
		m.approvers[result.Message][who] = true
	case payload.GetRollbackCapture() != nil:
		m.rollbacks[result.Message] = true
	case payload.GetRejectCapture() != nil && !m.rollbacks[result.Message]:
		rejected := before.Capture(result.Message)
		rows, _ := m.db.file(rejected.SHA256)
		m.refuse(m.layers[layerKey{rejected.Environment, tableOf(rejected)[:1]}], rows)
	}
	for key, layer := range m.layers {
		env := after.Environment(key.env)
		if env == nil || env.Active == nil {
			continue
		}
		m.noteApprovals(before, after, env)
		m.followLayer(key, layer, before.Environment(key.env), after)
	}
	m.checkErasures(after)
}

func tableOf(c *fsm.Capture) string {
	_, table, _ := strings.Cut(c.Table, ":")
	return table
}

// refuse notes the rows that are new to a layer. A filter may hide the secret ones, so that nobody decides about them.
func (m *rowModel) refuse(layer *layerHistory, rows []row) {
	for _, r := range rows {
		if !r.secret && !layer.shown[r.id] {
			layer.refused[r.id] = true
		}
	}
	m.forgetCorrectedRows(layer)
}

func (m *rowModel) noteApprovals(before, after *fsm.State, env *fsm.Environment) {
	for _, id := range env.Waiting {
		was := before.Deployment(id)
		if after.Deployment(id).State == fsm.Pending && (was == nil || was.State != fsm.Pending) {
			m.approvedAt[id] = m.clock
		}
	}
}

// cause is why the rows of a layer change.
type cause int

const (
	byRead cause = iota
	byCommit
	byCaptureRollback
	// byOlderVersion is a deployment's rollback, or a restore.
	byOlderVersion
)

// followLayer checks each row that a layer begins to show.
func (m *rowModel) followLayer(key layerKey, layer *layerHistory, before *fsm.Environment, after *fsm.State) {
	active := after.Environment(key.env).Active
	v := m.byDigest[active.Digest]
	served := after.Capture(after.CapturedTable(key.env, v.tableName(key.id)).Published())
	activated := before.Base().Activation != active.Index
	if served == nil { // a restore has found no capture that it may serve
		layer.capture = ""
		layer.shown = nil
		return
	}
	if served.ID == layer.capture && !activated {
		return
	}
	why := byRead
	switch {
	case activated && active.Kind == fsm.Deploy:
		why = byCommit
	case activated:
		why = byOlderVersion
	case m.rollbacks[served.ID]:
		why = byCaptureRollback
	}
	rows, readUnfiltered := m.db.file(served.SHA256)
	table := v.table(key.id)
	owedRead := layer.owesRead
	if served.ID != layer.capture {
		layer.owesRead = false
		if len(m.approvers[served.ID]) >= 2 && why != byOlderVersion && why != byCaptureRollback {
			clear(layer.refused)
		}
	}
	for _, r := range visible(rows, v.filtered) {
		if layer.shown[r.id] {
			continue
		}
		if problem := m.judgeNewRow(layer, rowKey{table, r.id}, why, m.approvedAt[active.DeploymentID]); problem != "" {
			m.fail("%s: row %d of %v is shown by capture %s", problem, r.id, key, served.ID)
		}
		if r.secret && !readUnfiltered {
			m.fail("I30: row %d of %v was hidden when capture %s was read", r.id, key, served.ID)
		}
		delete(layer.refused, r.id)
	}
	if served.ID == layer.capture { // only the filter has changed
		layer.owesRead = owedRead
	}
	m.moveOn(layer, served, rows, v.filtered, why)
}

// judgeNewRow returns why a layer must not begin to show a row, or "". approvedAt is that of the active version.
func (m *rowModel) judgeNewRow(layer *layerHistory, r rowKey, why cause, approvedAt int) string {
	deletedAt, deleted := m.deletedAt[r]
	returns := deleted && layer.gone[r]
	delete(layer.gone, r)
	switch {
	case why == byOlderVersion:
		layer.owesRead = layer.owesRead || returns
	case why == byCaptureRollback:
	case layer.refused[r.id]:
		return "a refusal is lifted without approval"
	case why == byCommit && deleted && deletedAt < approvedAt:
		return "I30: it was deleted before the commit was approved"
	case returns:
		return "I30: a deleted row returns without a rollback"
	}
	return ""
}

// moveOn records what a layer shows from a capture.
func (m *rowModel) moveOn(layer *layerHistory, served *fsm.Capture, rows []row, filtered bool, why cause) {
	earlier := layer.shown
	sameTable := layer.table == tableOf(served)
	layer.capture = served.ID
	layer.table = tableOf(served)
	layer.tables[layer.table] = true
	layer.shown = idsOf(visible(rows, filtered))
	captured := idsOf(rows)
	for id := range earlier {
		switch {
		case captured[id]:
		case why == byCaptureRollback:
			m.refuse(layer, slices.DeleteFunc(m.db.rows(layer.table), func(r row) bool { return r.id != id }))
		case why != byOlderVersion && sameTable:
			layer.gone[rowKey{layer.table, id}] = true
		}
	}
	m.forgetCorrectedRows(layer)
}

// checkErasures checks that no retained capture has the row of a finished erasure.
func (m *rowModel) checkErasures(state *fsm.State) {
	if len(m.erasures) == 0 {
		return
	}
	pending := slices.ContainsFunc(slices.Collect(state.CapturesInUse()), state.Erased) // as honua status reports it
	for _, e := range m.erasures {
		e.finished = e.finished || !pending
	}
	for _, env := range environments() {
		for t := range state.CapturedTables(env) {
			for c := range state.Captures(env, t.Name) {
				m.checkForgotten(c)
			}
		}
	}
}

func (m *rowModel) checkForgotten(c *fsm.Capture) {
	if !c.Retained {
		return
	}
	rows, _ := m.db.file(c.SHA256)
	for _, e := range m.erasures {
		if e.finished && e.tables[tableOf(c)] && slices.ContainsFunc(rows, func(r row) bool { return r.id == e.id }) {
			m.fail("I30: capture %s of %s has row %d after its erasure has finished", c.ID, c.Table, e.id)
		}
	}
}
