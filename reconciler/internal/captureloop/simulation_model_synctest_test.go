package captureloop_test

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// oracle follows single rows from the database to the readers, and what people decided about them. Of the state it reads only
// which versions and files are served, and none of the leader's verdicts.
type oracle struct {
	db *database
	// clock orders deletions, approvals and publications.
	clock     int
	deletedAt map[rowKey]int
	// versions are all that were committed, by serial.
	versions []committedVersion
	captures map[string]*captureHistory
	layers   []*layerHistory
	// erasedReads has, by table, the number of its reads before the last erasure.
	erasedReads map[string]int
	// erasedRows says whether the erasure of a row has finished: the cluster has reported no capture that is left.
	erasedRows map[rowKey]bool
	// leakedFiles may have too many references: see [simulation.noteLeakedFiles].
	leakedFiles map[string]bool
}

// rowKey is a row of a database table.
type rowKey struct {
	table string
	id    int
}

// layerKey is a layer of an environment.
type layerKey struct{ env, id string }

func (k layerKey) String() string { return k.env + "/" + k.id }

type committedVersion struct {
	version

	env string
	// approvedAt is when it was last allowed to start, or 0.
	approvedAt int
}

// captureHistory has the acknowledged decisions about a capture.
type captureHistory struct {
	approvers  map[string]bool
	isRollback bool
	// publishedAt is when readers first got it, or 0.
	publishedAt int
}

func (h *captureHistory) approved() bool { return len(h.approvers) >= 2 }

// view is what the readers of a layer get.
type view struct {
	version version
	table   string
	// live means that they read the database. Otherwise, capture is nil only if a restore has found none to serve.
	live    bool
	capture *fsm.Capture
	// rows are those of the capture, including the ones that the filter hides.
	rows []row
}

func (v view) captureID() string {
	if v.capture == nil {
		return ""
	}
	return v.capture.ID
}

func (v view) shown() []row { return visible(v.rows, v.version.filtered) }

func (v view) String() string {
	if v.live {
		return fmt.Sprintf("version %d from the database", v.version.serial)
	}
	return fmt.Sprintf("version %d with %d rows of capture %q", v.version.serial, len(v.shown()), v.captureID())
}

// layerHistory is what the readers of one layer got, and what people decided about it.
type layerHistory struct {
	layerKey
	view
	protection

	// approveAlways means that every change needs approval.
	approveAlways bool
	limits        limitModel
	// displaced is the view in whose place the last activation put an older capture of the same table, or nil.
	displaced *view
}

// protection is the part of a layer's history that ends when it becomes live.
type protection struct {
	// tables are all that the layer was served from.
	tables map[string]bool
	// gone has the rows that went away because a read did not find them.
	gone map[rowKey]bool
	// refused has the rows that a rejection or a rollback keeps from readers.
	refused map[int]bool
	// rejected is the capture whose rejection was the last decision, or nil. afterRollback is the same for a rollback.
	rejected      *fsm.Capture
	afterRollback bool
	// owesRead means that deleted rows have returned with an older capture, and that no read has followed.
	owesRead bool
}

func newProtection() protection {
	return protection{tables: map[string]bool{}, gone: map[rowKey]bool{}, refused: map[int]bool{}}
}

// entry is a log entry that was not refused.
type entry struct {
	before, after *fsm.State
	payload       *pb.Payload
	who           string
	result        fsm.Result
	changes       []change
}

// change is a new version or capture for the readers of a layer. While the checks run, layer still has the earlier view.
type change struct {
	entry *entry
	layer *layerHistory
	next  view
	cause cause
}

// cause is why the view of a layer changes.
type cause string

const (
	byRead              cause = "a read"
	byCaptureRollback   cause = "a rollback of the capture"
	byCommit            cause = "a commit"
	byRollback          cause = "a manual rollback"
	byAutomaticRollback cause = "an automatic rollback"
	byRestore           cause = "a restore"
)

func (c cause) activates() bool { return c != byRead && c != byCaptureRollback }

// goesBack reports whether an earlier version is activated again.
func (c cause) goesBack() bool { return c.activates() && c != byCommit }

func (c change) replacesCapture() bool {
	return c.next.capture != nil && c.next.captureID() != c.layer.captureID()
}

// newRows returns the rows that readers begin to get.
func (c change) newRows() (rows []rowKey) {
	shown := idsOf(c.layer.shown())
	for _, r := range c.next.shown() {
		if !shown[r.id] {
			rows = append(rows, rowKey{c.next.table, r.id})
		}
	}
	return rows
}

// approveAlways reports whether every change needs approval from now on. Only a deployment or its failure ends that.
func (c change) approveAlways() bool {
	own := c.next.version.capture == alwaysApproved
	if c.cause == byCommit || c.cause == byAutomaticRollback {
		return own
	}
	return own || c.layer.approveAlways
}

func newOracle(db *database) *oracle {
	m := &oracle{
		db: db, deletedAt: map[rowKey]int{}, captures: map[string]*captureHistory{},
		erasedReads: map[string]int{}, erasedRows: map[rowKey]bool{}, leakedFiles: map[string]bool{},
	}
	for _, env := range environments() {
		for _, id := range layerIDs() {
			m.layers = append(m.layers, &layerHistory{layerKey: layerKey{env, id}, view: view{live: true}, protection: newProtection()})
		}
	}
	return m
}

func (m *oracle) layer(key layerKey) *layerHistory {
	return m.layers[slices.IndexFunc(m.layers, func(l *layerHistory) bool { return l.layerKey == key })]
}

func (m *oracle) capture(id string) *captureHistory {
	if m.captures[id] == nil {
		m.captures[id] = &captureHistory{approvers: map[string]bool{}}
	}
	return m.captures[id]
}

func (m *oracle) deleted(r rowKey) bool { return m.deletedAt[r] != 0 }

func tableOf(c *fsm.Capture) string {
	_, table, _ := strings.Cut(c.Table, ":")
	return table
}

// layerOf returns the layer for which a capture was read. The name of a table begins with the id of its layer.
func layerOf(c *fsm.Capture) layerKey { return layerKey{c.Environment, tableOf(c)[:1]} }

func (m *oracle) addVersion(env string, v version) version {
	v.serial = len(m.versions)
	m.versions = append(m.versions, committedVersion{version: v, env: env})
	return v
}

// load replaces the rows of a table in the database.
func (m *oracle) load(table string, rows []row) {
	m.clock++
	for _, r := range m.db.rows(table) {
		m.deletedAt[rowKey{table, r.id}] = m.clock
	}
	for _, r := range rows {
		// If the row was deleted earlier, the database has it again, and so readers may.
		key := rowKey{table, r.id}
		delete(m.deletedAt, key)
		delete(m.erasedRows, key)
		for _, layer := range m.layers {
			delete(layer.gone, key)
		}
	}
	m.db.load(table, rows)
	for _, layer := range m.layers {
		m.forgetCorrectedRows(layer)
	}
}

// forgetCorrectedRows forgets the rejected rows that a load has since deleted. If they return, that is a new change, which
// the layer's limits judge.
func (m *oracle) forgetCorrectedRows(layer *layerHistory) {
	if len(layer.refused) > 0 {
		present := idsOf(m.db.rows(layer.table))
		maps.DeleteFunc(layer.refused, func(id int, _ bool) bool { return !present[id] })
	}
}

// refuse records the rows that a rejected or rolled-back capture would have added. It leaves out secret rows: a filter
// may hide them, and then the decision was not about them.
func (m *oracle) refuse(layer *layerHistory, rows []row) {
	shown := idsOf(layer.shown())
	for _, r := range visible(rows, true) {
		if !shown[r.id] {
			layer.refused[r.id] = true
		}
	}
	m.forgetCorrectedRows(layer)
}

func (m *oracle) noteRead(layer *model.Layer) {
	m.layer(layerKey{m.versions[serialOf(layer)].env, layer.ID}).owesRead = false
}

// noteErasedRow notes that a layer was erased to forget a row.
func (m *oracle) noteErasedRow(at layerKey, id int) {
	for table := range m.layer(at).tables {
		m.erasedRows[rowKey{table, id}] = false
	}
}

// noteDecision notes what people decide with an entry, and the read that settles a rejection.
func (m *oracle) noteDecision(e *entry) {
	m.clock++
	id := e.result.Message
	switch {
	case e.payload.GetApproveCapture() != nil:
		m.capture(id).approvers[e.who] = true
	case e.payload.GetRollbackCapture() != nil:
		m.capture(id).isRollback = true
	case e.payload.GetRejectCapture() != nil && !m.capture(id).isRollback:
		m.noteRejection(e.before.Capture(id))
	case e.payload.GetEraseCaptures() != nil:
		m.noteErasure(e.payload.GetEraseCaptures())
	case e.payload.GetRecordRead().GetCaptureId() != "":
		for _, layer := range m.layers {
			if layer.captureID() == e.payload.GetRecordRead().GetCaptureId() { // the table has the published rows again
				layer.rejected = nil
			}
		}
	}
}

func (m *oracle) noteRejection(c *fsm.Capture) {
	layer := m.layer(layerOf(c))
	layer.rejected = c
	if !layer.live { // readers of a live layer have the rows already
		m.refuse(layer, m.db.file(c.SHA256))
	}
}

// noteErasure notes the tables that an erasure names, and those that it has to cover.
func (m *oracle) noteErasure(command *pb.EraseCapturesCommand) {
	tables := maps.Clone(m.layer(layerKey{command.GetEnvironment(), command.GetLayer()}).tables)
	for _, origin := range command.GetOrigins() {
		table, _, _ := strings.Cut(origin, "@")
		tables[table] = true
	}
	for table := range tables {
		m.erasedReads[table] = m.db.readsOf(table)
	}
}

// changesBy returns the layers whose version or capture an entry changes.
func (m *oracle) changesBy(e *entry, byDigest map[string]version) (changes []change) {
	for _, layer := range m.layers {
		env := e.after.Environment(layer.env)
		if env == nil || env.Active == nil {
			continue
		}
		v := byDigest[env.Active.Digest]
		record := e.after.CapturedTable(layer.env, v.tableName(layer.id))
		before := e.before.Environment(layer.env)
		if before.LastActivation == env.LastActivation && record.Published() == layer.captureID() {
			continue
		}
		next := view{version: v, table: v.table(layer.id), live: record == nil || record.Use == nil}
		next.capture = e.after.Capture(record.Published())
		if next.capture != nil {
			next.rows = m.db.file(next.capture.SHA256)
		}
		changes = append(changes, change{entry: e, layer: layer, next: next, cause: m.causeOf(e, layer.env, next)})
	}
	return changes
}

func (m *oracle) causeOf(e *entry, env string, next view) cause {
	before := e.before.Environment(env)
	activated := before.LastActivation != e.after.Environment(env).LastActivation
	switch {
	case e.payload.GetRestoreBackup() != nil:
		return byRestore
	case !activated && m.capture(next.captureID()).isRollback:
		return byCaptureRollback
	case !activated:
		return byRead
	case before.Operation.Kind == fsm.Deploy:
		return byCommit
	case before.Operation.Automatic:
		return byAutomaticRollback
	}
	return byRollback
}

// follow updates the oracle after the checks of an entry.
func (m *oracle) follow(e *entry, byDigest map[string]version) {
	for env := range e.after.Environments() {
		for _, id := range env.Waiting {
			was := e.before.Deployment(id)
			is := e.after.Deployment(id)
			if is.State == fsm.Pending && (was == nil || was.State != fsm.Pending) {
				m.versions[byDigest[is.Digest].serial].approvedAt = m.clock
			}
		}
	}
	for _, c := range e.changes {
		m.followChange(c)
	}
	if len(m.erasedRows) > 0 && erasuresFinished(e.after) {
		for r := range m.erasedRows {
			m.erasedRows[r] = true
		}
	}
}

// erasuresFinished is what honua status tells the operator.
func erasuresFinished(state *fsm.State) bool {
	return !slices.ContainsFunc(slices.Collect(state.CapturesInUse()), state.Erased)
}

func (m *oracle) followChange(c change) {
	layer := c.layer
	layer.approveAlways = c.approveAlways()
	layer.limits.follow(c)
	layer.displaced = m.displacedBy(c)
	if c.replacesCapture() {
		m.followDecisions(c)
	}
	earlier := layer.view
	m.followNewRows(c)
	layer.view = c.next
	switch {
	case c.next.live:
		layer.protection = newProtection()
	case c.next.capture != nil:
		layer.tables[layer.table] = true
		m.followLostRows(layer, earlier, c.cause)
	}
}

// displacedBy returns the view that a change replaces by an older capture of the same table, or nil.
func (m *oracle) displacedBy(c change) *view {
	if !c.replacesCapture() || c.layer.capture == nil || c.layer.table != c.next.table {
		return nil
	}
	publishedAt := m.capture(c.next.captureID()).publishedAt
	isOlder := publishedAt != 0 && publishedAt < m.capture(c.layer.captureID()).publishedAt
	newer := c.entry.after.Capture(c.layer.captureID())
	if isOlder && newer != nil && newer.State == fsm.CapturePublished {
		return new(c.layer.view)
	}
	return nil
}

// followDecisions notes the rejections and rollbacks that the publication of a capture begins or ends.
func (m *oracle) followDecisions(c change) {
	layer := c.layer
	history := m.capture(c.next.captureID())
	if layer.live && layer.rejected != nil && layer.rejected.Table != c.next.capture.Table {
		layer.rejected = nil // a live layer has no table from which another one could inherit it
	}
	if history.publishedAt != 0 {
		return
	}
	history.publishedAt = m.clock
	switch {
	case history.isRollback:
		layer.afterRollback = true
		layer.rejected = nil
	case history.approved():
		layer.afterRollback = false
		layer.rejected = nil
		clear(layer.refused)
	case c.cause == byRead: // it changes nothing for readers, so the table has the published rows again
		layer.rejected = nil
	}
}

func (m *oracle) followNewRows(c change) {
	returns := false
	for _, r := range c.newRows() {
		returns = returns || c.layer.gone[r]
		delete(c.layer.gone, r)
		delete(c.layer.refused, r.id)
	}
	if c.replacesCapture() {
		c.layer.owesRead = returns && c.cause.goesBack()
	}
}

// followLostRows notes why the rows of an earlier view are missing from the layer's capture.
func (m *oracle) followLostRows(layer *layerHistory, earlier view, why cause) {
	captured := idsOf(layer.rows)
	lost := slices.DeleteFunc(earlier.shown(), func(r row) bool { return captured[r.id] })
	switch {
	case why == byCaptureRollback:
		m.refuse(layer, lost)
	case !why.goesBack() && earlier.table == layer.table:
		for _, r := range lost {
			if key := (rowKey{layer.table, r.id}); m.deleted(key) {
				layer.gone[key] = true
			}
		}
	}
	m.forgetCorrectedRows(layer)
}
