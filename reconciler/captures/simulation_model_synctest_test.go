package captures_test

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// oracle is the reference model of the simulation. It tracks each row from the database to the clients, and records what
// people approved or rejected. It looks at the cluster's state to learn which versions and capture files are served. It
// does not use the results of the leader's comparisons, because those come from the code under test.
type oracle struct {
	db *database
	// clock is a logical clock that orders deletions, approvals and publications.
	clock     int
	deletedAt map[rowKey]int
	// versions has every committed version, in commit order. A version's `serial` field is its index here.
	versions []committedVersion
	captures map[string]*captureHistory
	layers   []*layerHistory
	// erasedReads has, for each table, how often the leader had read it when `honua capture erase` last erased its
	// captures. A higher read count shows that the table has been read again since.
	erasedReads map[string]int
	// erasedRows has the rows that `honua capture erase` is meant to remove. A row's value becomes true once the cluster
	// no longer uses any erased capture.
	erasedRows map[rowKey]bool
	verified   map[verifiedRow]bool
	// tablesOfLayer maps a layer to the tables that it has been served from. A layer that is renamed in the configuration
	// gets a separate entry under its new id.
	tablesOfLayer map[layerKey]map[string]bool
	tables        map[tableKey]*tableHistory
	// published has the rows of all captures that were served, by environment.
	published map[string][][]row
	// upgraded means that the cluster has enabled the state format of 0.9.0.
	upgraded bool
}

// rowKey identifies a row of a database table.
type rowKey struct {
	table string
	id    int
}

// layerKey identifies a layer of an environment.
type layerKey struct{ env, id string }

func (k layerKey) String() string { return k.env + "/" + k.id }

type committedVersion struct {
	version

	env string
	// approvedAt is the value of oracle.clock when a deployment of the version last became Pending, which means that it
	// needs no further approval. It is 0 if that never happened.
	approvedAt int
}

// captureHistory records what happened to one capture: who approved it, whether a capture rollback created it, and when
// it was first served.
type captureHistory struct {
	approvers  map[string]bool
	isRollback bool
	// publishedAt is the value of oracle.clock when the capture was first served, or 0.
	publishedAt int
	// first is what readers got then. It is nil if the format of the state did not record that yet.
	first *view
}

func (h *captureHistory) approved() bool { return len(h.approvers) >= 2 }

// view is what the clients of a layer get at one moment: a version and the rows of a capture. It is not a database view.
type view struct {
	version version
	table   string
	// absent means that the version does not have the layer, and live means that the layer is served directly from the
	// database. If both are false, capture is nil only if a restore or a rollback found no capture to serve.
	absent, live bool
	capture      *fsm.Capture
	// rows are all rows of the capture, including those that the layer's filter hides from clients.
	rows []row
	// survey is the value of the capture's column "survey", if it has that.
	survey int
}

func (v view) captureID() string {
	if v.capture == nil {
		return ""
	}
	return v.capture.ID
}

func (v view) shown() []row { return visible(v.rows, v.version.filtered) }

func (v view) String() string {
	if v.absent {
		return fmt.Sprintf("nothing of version %d", v.version.serial)
	}
	if v.live {
		return fmt.Sprintf("version %d from the database", v.version.serial)
	}
	return fmt.Sprintf("version %d with %d rows of capture %q", v.version.serial, len(v.shown()), v.captureID())
}

// layerHistory is what the readers of one layer got, and what people decided about it.
type layerHistory struct {
	layerKey
	view

	// lastCaptured is what the layer's clients got when it was last served from a capture.
	lastCaptured view
	// gone has the rows that went away because a read did not find them.
	gone map[rowKey]bool
	// owesRead means that deleted rows have returned with an older capture, and that no read has followed.
	owesRead bool
	// approveAlways means that every change needs approval.
	approveAlways bool
	limits        limitModel
	// displaced is what clients got just before the layer's latest change, if that change was a rollback or restore to an
	// older capture of the same table. Otherwise it is nil.
	displaced *view
	seen      seenData
}

// entry is a Raft log entry that the state machine accepted, with the states before and after it.
type entry struct {
	before, after *fsm.State
	payload       *pb.Payload
	who           string
	result        fsm.Result
	changes       []change
}

// change describes how one log entry gives a layer a new version or capture. While the checks run, change.layer still
// describes what was served before the entry, and change.next what is served after it.
type change struct {
	entry *entry
	layer *layerHistory
	next  view
	cause cause
	// isNew means that next.capture is served for the first time. revives means that no layer of the environment was
	// served from a capture of next.table just before this change.
	isNew, revives bool
}

// cause is why a layer gets a new version or capture.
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

func (c change) renames() bool {
	return c.layer.version.id(c.layer.id) != c.next.version.id(c.layer.id)
}

// newRows returns the rows that the layer shows after c, but did not show before.
func (c change) newRows() (rows []rowKey) {
	shown := idsOf(c.layer.shown())
	for _, r := range c.next.shown() {
		if !shown[r.id] {
			rows = append(rows, rowKey{c.next.table, r.id})
		}
	}
	return rows
}

// approveAlways reports whether `approval: always` is in effect for the layer after c. A commit or an automatic rollback
// can turn the setting off. A manual rollback or a restore keeps it on, unless the layer and its data source both get
// different ids.
func (c change) approveAlways() bool {
	if c.next.absent {
		return false
	}
	own := c.next.version.capture == alwaysApproved
	unrelated := c.renames() && c.layer.version.source() != c.next.version.source() // both the layer and its source have new ids
	if c.cause == byCommit || c.cause == byAutomaticRollback || unrelated {
		return own
	}
	return own || c.layer.approveAlways
}

func newOracle(db *database) *oracle {
	m := &oracle{
		db: db, deletedAt: map[rowKey]int{}, captures: map[string]*captureHistory{},
		erasedReads: map[string]int{}, erasedRows: map[rowKey]bool{}, verified: map[verifiedRow]bool{},
		tablesOfLayer: map[layerKey]map[string]bool{}, tables: map[tableKey]*tableHistory{}, published: map[string][][]row{},
	}
	for _, env := range environments() {
		for _, id := range layerIDs() {
			m.layers = append(m.layers, &layerHistory{layerKey: layerKey{env, id}, absent: true, gone: map[rowKey]bool{}})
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

// mayRead reports whether layer reads table in any version that the simulation can generate.
func mayRead(layer, table string) bool {
	return table == version{}.table(layer) || table == version{swapped: true}.table(layer)
}

// The test database has one view, "v", which selects from table "a". viewOf maps "a" to "v", and baseTableOf maps "v" to
// "a". Both return other names unchanged.
func viewOf(table string) string      { return cmp.Or(map[string]string{"a": "v"}[table], table) }
func baseTableOf(table string) string { return cmp.Or(map[string]string{"v": "a"}[table], table) }

func (m *oracle) addVersion(env string, v version) version {
	v.serial = len(m.versions)
	m.versions = append(m.versions, committedVersion{version: v, env: env})
	return v
}

// load replaces the rows of a table in the database.
func (m *oracle) load(table string, rows []row) {
	m.clock++
	for _, name := range slices.Compact([]string{table, viewOf(table)}) {
		m.noteLoad(name, rows)
	}
	m.db.load(table, rows)
	m.endRefusalsOfCorrectedTables()
}

func (m *oracle) noteLoad(table string, rows []row) {
	for _, r := range m.db.rows(table) {
		m.deletedAt[rowKey{table, r.id}] = m.clock
	}
	for _, r := range rows {
		// If the row was deleted earlier, it is now back in the database, so readers may get it again.
		key := rowKey{table, r.id}
		delete(m.deletedAt, key)
		delete(m.erasedRows, key)
		for _, layer := range m.layers {
			delete(layer.gone, key)
		}
	}
}

func (m *oracle) noteRead(read *model.Layer) {
	m.endVerifications(read.Table)
	for _, layer := range m.layers {
		if layer.env == m.versions[serialOf(read)].env && layer.table == read.Table {
			layer.owesRead = false
		}
	}
}

// erasedTables returns the tables whose captures `honua capture erase` must delete when it is run for layer. These are
// the tables that the layer has read. With the state format of 0.9.0, their views and base tables are included too. The
// format of 0.8.0 does not record which tables a view reads.
func (m *oracle) erasedTables(env, layer string) (tables []string) {
	for table := range m.tablesOfLayer[layerKey{env, layer}] {
		tables = append(tables, table)
		if m.upgraded {
			tables = append(tables, viewOf(table), baseTableOf(table))
		}
	}
	return tables
}

// noteErasedRow records that `honua capture erase` was run for layer, to get rid of the row with the given id.
func (m *oracle) noteErasedRow(env, layer string, id int) {
	for _, table := range m.erasedTables(env, layer) {
		m.erasedRows[rowKey{table, id}] = false
	}
}

// noteDecision records the approval, rollback, rejection, erasure or upgrade that the log entry e contains.
func (m *oracle) noteDecision(e *entry, byDigest map[string]version) {
	m.clock++
	id := e.result.CaptureID()
	switch {
	case e.payload.GetApproveCapture() != nil:
		m.capture(id).approvers[e.who] = true
	case e.payload.GetRollbackCapture() != nil:
		m.capture(id).isRollback = true
	case e.payload.GetRejectCapture() != nil && !m.capture(id).isRollback:
		m.noteRejection(e.before, e.before.Capture(id), byDigest)
	case e.payload.GetEraseCaptures() != nil:
		for _, table := range m.erasedTables(e.payload.GetEraseCaptures().GetEnvironment(), e.payload.GetEraseCaptures().GetLayer()) {
			m.erasedReads[table] = m.db.readsOf(table)
		}
	case !m.upgraded && e.after.FormatEnabled(format.TableIdentities):
		m.noteUpgrade(e.after)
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
		if !v.has(layer.id) {
			record = nil
		}
		before := e.before.Environment(layer.env)
		if before.LastActivation == env.LastActivation && record.Published() == layer.captureID() {
			continue
		}
		next := view{version: v, table: v.table(layer.id), absent: !v.has(layer.id)}
		next.live = !next.absent && (record == nil || record.Use == nil)
		next.capture = e.after.Capture(record.Published())
		if next.capture != nil {
			next.rows = m.db.file(next.capture.SHA256)
			next.survey = m.db.surveyOf(next.capture.SHA256)
		}
		changes = append(changes, change{
			entry: e, layer: layer, next: next, cause: m.causeOf(e, layer.env, next),
			isNew: next.capture != nil && m.capture(next.captureID()).publishedAt == 0, revives: len(m.readersOf(layer.env, next.table)) == 0,
		})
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

// follow updates the oracle with the effects of log entry e. It is called after the checks have run for e.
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
	m.followTables(e)
	for _, c := range e.changes {
		m.followChange(c)
	}
	if len(m.erasedRows) > 0 && erasuresFinished(e.after) {
		for r := range m.erasedRows {
			m.erasedRows[r] = true
		}
	}
}

// erasuresFinished reports whether the cluster has stopped using all erased captures. `honua status` then shows the
// erasures as complete.
func erasuresFinished(state *fsm.State) bool {
	return !slices.ContainsFunc(slices.Collect(state.CapturesInUse()), state.Erased)
}

func (m *oracle) followChange(c change) {
	layer := c.layer
	layer.approveAlways = c.approveAlways()
	layer.limits.follow(c)
	layer.displaced = m.displacedBy(c)
	earlier := layer.view
	m.followNewRows(c)
	m.followSeenData(c)
	layer.view = c.next
	if c.next.live || c.next.absent {
		clear(layer.gone)
		layer.owesRead = false
	}
	if c.next.capture == nil {
		return
	}
	history := m.capture(c.next.captureID())
	history.publishedAt = cmp.Or(history.publishedAt, m.clock)
	layer.lastCaptured = c.next
	key := layerKey{layer.env, layer.version.id(layer.id)}
	if m.tablesOfLayer[key] == nil {
		m.tablesOfLayer[key] = map[string]bool{}
	}
	m.tablesOfLayer[key][layer.table] = true
	m.followLostRows(layer, earlier, c.cause)
}

// displacedBy returns what the layer served before c, if c goes back to an older capture of the same table. Otherwise it
// returns nil.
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

func (m *oracle) followNewRows(c change) {
	returns := false
	for _, r := range c.newRows() {
		unserved := m.upgraded && c.revives // nobody has read the table meanwhile
		returns = returns || c.layer.gone[r] || (unserved && m.deleted(r))
		delete(c.layer.gone, r)
	}
	if c.replacesCapture() {
		c.layer.owesRead = returns && c.cause.goesBack() && !c.isNew
	}
}

// followLostRows records in layer.gone the rows that the layer stopped showing because they were deleted from the
// database. `earlier` is what the layer showed before its new capture.
func (m *oracle) followLostRows(layer *layerHistory, earlier view, why cause) {
	if why == byCaptureRollback || why.goesBack() || earlier.table != layer.table {
		return
	}
	captured := idsOf(layer.rows)
	for _, r := range earlier.shown() {
		if key := (rowKey{layer.table, r.id}); !captured[r.id] && m.deleted(key) {
			layer.gone[key] = true
		}
	}
}
