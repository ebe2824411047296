package fsm

import pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"

// tables has all records of a state. A new table needs a field here and an entry in declarations. The state hash,
// snapshots and changes follow from these.
type tables struct {
	environments table[Environment]
	deployments  table[Deployment]
	activations  table[Activation]
	versions     table[Version]
	uploads      table[Upload]
	nodes        table[Node]
	holds        table[Hold]
	requests     table[Request]
	audits       table[AuditRecord]
	events       table[Event]
	deliveries   table[Delivery]
	dataFiles    table[DataFile]
	sessions     table[sessionRecord]
	tokens       table[Token]
	restrictions table[Restrictions]
	layerTimes   table[layerTimes]
	rollbacks    table[rollbackRecord]
	layerRows    table[LayerRows]
	removedNodes table[removedNode]
	manifests    table[Manifest]
	trials       table[Trial]
	reservations table[Reservation]
	outages      table[outage]

	settingsFiles  table[SettingsFile]
	capturedTables table[CapturedTable]
	captures       table[Capture]
	erasures       table[Erasure]
	commitGraphs   table[CommitGraph]
	refusals       table[RefusedVersion]
	testResults    table[TestResult]
}

// The indexes of deployments, and the one of requests, in the order in which they are declared.
const (
	byAge     = 0
	byVersion = 1
)

// removedFiles is the sparse index of data files that has those which an operator removed, by their hashes.
const removedFiles = 0

// declarations describes each table, in the order of the kinds, which is that of a snapshot.
var declarations = []declaration{
	declare(func(t *tables) *table[Environment] { return &t.environments }, schema[Environment]{
		id: 1, kind: pb.SnapshotKind_SNAPSHOT_KIND_ENVIRONMENT, codec: environmentCodec,
		key: func(e *Environment) string { return e.Name },
	}),
	declare(func(t *tables) *table[Deployment] { return &t.deployments }, schema[Deployment]{
		id: 2, kind: pb.SnapshotKind_SNAPSHOT_KIND_DEPLOYMENT, codec: deploymentCodec,
		key:     func(d *Deployment) string { return d.ID },
		indexes: []func(*Deployment) string{byAge: deploymentAge, byVersion: deploymentVersion},
	}),
	declare(func(t *tables) *table[Activation] { return &t.activations }, schema[Activation]{
		id: 3, kind: pb.SnapshotKind_SNAPSHOT_KIND_ACTIVATION, codec: activationCodec,
		key: func(a *Activation) string { return join(a.Environment, number(a.Index)) },
	}),
	declare(func(t *tables) *table[Version] { return &t.versions }, schema[Version]{
		id: 4, kind: pb.SnapshotKind_SNAPSHOT_KIND_BUNDLE, codec: versionCodec, summary: appendVersionKey,
		key: func(b *Version) string { return b.Digest },
	}),
	declare(func(t *tables) *table[Upload] { return &t.uploads }, schema[Upload]{
		id: 5, kind: pb.SnapshotKind_SNAPSHOT_KIND_UPLOAD, codec: uploadCodec, summary: appendUploadKey,
		key: func(u *Upload) string { return u.ID },
	}),
	declare(func(t *tables) *table[Node] { return &t.nodes }, schema[Node]{
		id: 6, kind: pb.SnapshotKind_SNAPSHOT_KIND_NODE, codec: nodeCodec,
		key:  func(n *Node) string { return n.ID },
		late: true, // the records are large, because each names all that the node serves
	}),
	declare(func(t *tables) *table[Hold] { return &t.holds }, schema[Hold]{
		id: 7, kind: pb.SnapshotKind_SNAPSHOT_KIND_HOLD, codec: holdCodec,
		key: func(h *Hold) string { return join(h.Environment, h.Digest) },
	}),
	declare(func(t *tables) *table[Request] { return &t.requests }, schema[Request]{
		id: 8, kind: pb.SnapshotKind_SNAPSHOT_KIND_REQUEST, codec: requestCodec,
		key:     func(r *Request) string { return r.ID },
		indexes: []func(*Request) string{byAge: func(r *Request) string { return number(r.Ordinal) }},
	}),
	declare(func(t *tables) *table[AuditRecord] { return &t.audits }, schema[AuditRecord]{
		id: 9, kind: pb.SnapshotKind_SNAPSHOT_KIND_AUDIT, codec: auditCodec,
		key: func(a *AuditRecord) string { return number(a.Sequence) },
	}),
	declare(func(t *tables) *table[Event] { return &t.events }, schema[Event]{
		id: 10, kind: pb.SnapshotKind_SNAPSHOT_KIND_EVENT, codec: eventCodec,
		key: func(e *Event) string { return number(e.Number) },
	}),
	declare(func(t *tables) *table[Delivery] { return &t.deliveries }, schema[Delivery]{
		id: 11, kind: pb.SnapshotKind_SNAPSHOT_KIND_DELIVERY, codec: deliveryCodec,
		key: func(d *Delivery) string { return d.Target },
	}),
	declare(func(t *tables) *table[DataFile] { return &t.dataFiles }, schema[DataFile]{
		id: 14, kind: pb.SnapshotKind_SNAPSHOT_KIND_DATA_FILE, codec: dataFileCodec, summary: appendDataFileKey,
		key:     func(f *DataFile) string { return f.SHA256 },
		indexes: []func(*DataFile) string{removedFiles: hashIfRemoved}, sparse: true,
	}),
	declare(func(t *tables) *table[sessionRecord] { return &t.sessions }, schema[sessionRecord]{
		id: 17, kind: pb.SnapshotKind_SNAPSHOT_KIND_SESSION, codec: sessionCodec,
		key: func(s *sessionRecord) string { return s.ID },
	}),
	declare(func(t *tables) *table[Token] { return &t.tokens }, schema[Token]{
		id: 20, kind: pb.SnapshotKind_SNAPSHOT_KIND_TOKEN, codec: tokenCodec,
		key: func(t *Token) string { return t.ID },
	}),
	declare(func(t *tables) *table[Restrictions] { return &t.restrictions }, schema[Restrictions]{
		id: 25, kind: pb.SnapshotKind_SNAPSHOT_KIND_RESTRICTIONS, codec: restrictionsCodec,
		key: func(r *Restrictions) string { return r.Environment },
	}),
	declare(func(t *tables) *table[layerTimes] { return &t.layerTimes }, schema[layerTimes]{
		id: 26, kind: pb.SnapshotKind_SNAPSHOT_KIND_LAYER_TIMES, codec: layerTimesCodec,
		key: func(t *layerTimes) string { return t.Environment },
	}),
	declare(func(t *tables) *table[rollbackRecord] { return &t.rollbacks }, schema[rollbackRecord]{
		id: 27, kind: pb.SnapshotKind_SNAPSHOT_KIND_ROLLBACK, codec: rollbackCodec,
		key: (*rollbackRecord).key,
	}),
	declare(func(t *tables) *table[LayerRows] { return &t.layerRows }, schema[LayerRows]{
		id: 28, kind: pb.SnapshotKind_SNAPSHOT_KIND_LAYER_ROWS, codec: layerRowsCodec,
		key: func(r *LayerRows) string { return join(r.Environment, r.Layer) },
	}),
	declare(func(t *tables) *table[removedNode] { return &t.removedNodes }, schema[removedNode]{
		id: 29, kind: pb.SnapshotKind_SNAPSHOT_KIND_REMOVED_NODE, codec: removedNodeCodec,
		key: func(r *removedNode) string { return r.ID },
	}),
	declare(func(t *tables) *table[Manifest] { return &t.manifests }, schema[Manifest]{
		id: 30, kind: pb.SnapshotKind_SNAPSHOT_KIND_MANIFEST, codec: manifestCodec,
		key: func(m *Manifest) string { return join(m.Environment, m.Digest) },
	}),
	declare(func(t *tables) *table[Trial] { return &t.trials }, schema[Trial]{
		id: 31, kind: pb.SnapshotKind_SNAPSHOT_KIND_TRIAL, codec: trialCodec,
		key: func(t *Trial) string { return join(t.Environment, t.Name) },
	}),
	declare(func(t *tables) *table[Reservation] { return &t.reservations }, schema[Reservation]{
		id: 40, kind: pb.SnapshotKind_SNAPSHOT_KIND_RESERVATION, codec: reservationCodec,
		key: func(r *Reservation) string { return r.Environment },
	}),
	declare(func(t *tables) *table[outage] { return &t.outages }, schema[outage]{
		id: 50, kind: pb.SnapshotKind_SNAPSHOT_KIND_OUTAGE, codec: outageCodec,
		key: func(o *outage) string { return o.Subject },
	}),
	declare(func(t *tables) *table[SettingsFile] { return &t.settingsFiles }, schema[SettingsFile]{
		id: 51, kind: pb.SnapshotKind_SNAPSHOT_KIND_SETTINGS_FILE, codec: settingsFileCodec,
		key: func(f *SettingsFile) string { return f.NodeID },
	}),
	declare(func(t *tables) *table[CommitGraph] { return &t.commitGraphs }, schema[CommitGraph]{
		id: 60, kind: pb.SnapshotKind_SNAPSHOT_KIND_COMMIT_GRAPH, codec: commitGraphCodec,
		key: func(g *CommitGraph) string { return g.Environment },
	}),
	declare(func(t *tables) *table[CapturedTable] { return &t.capturedTables }, schema[CapturedTable]{
		id: 70, kind: pb.SnapshotKind_SNAPSHOT_KIND_CAPTURED_TABLE, codec: capturedTableCodec,
		key: func(t *CapturedTable) string { return join(t.Environment, t.Name) },
	}),
	declare(func(t *tables) *table[Capture] { return &t.captures }, schema[Capture]{
		id: 71, kind: pb.SnapshotKind_SNAPSHOT_KIND_CAPTURE, codec: captureCodec,
		key:     func(c *Capture) string { return c.ID },
		indexes: []func(*Capture) string{byAge: captureAge},
	}),
	declare(func(t *tables) *table[Erasure] { return &t.erasures }, schema[Erasure]{
		id: 72, kind: pb.SnapshotKind_SNAPSHOT_KIND_ERASURE, codec: erasureCodec,
		key: func(e *Erasure) string { return e.Origin },
	}),
	declare(func(t *tables) *table[RefusedVersion] { return &t.refusals }, schema[RefusedVersion]{
		id: 80, kind: pb.SnapshotKind_SNAPSHOT_KIND_REFUSAL, codec: refusedVersionCodec,
		key: (*RefusedVersion).key,
	}),
	declare(func(t *tables) *table[TestResult] { return &t.testResults }, schema[TestResult]{
		id: 81, kind: pb.SnapshotKind_SNAPSHOT_KIND_TEST_RESULT, codec: testResultCodec,
		key: func(r *TestResult) string { return join(r.Environment, number(r.Number)) },
	}),
}

// declaration is one table of every state.
type declaration struct {
	kind pb.SnapshotKind
	// create creates the empty table, and of returns it.
	create func(*tables)
	of     func(*tables) recordTable
}

// recordTable is a table of any type of records.
type recordTable interface {
	seal()
	sum() setHash
	write(f *frameWriter)
	load(l *loader, body []byte) error
}

func declare[T any](at func(*tables) *table[T], s schema[T]) declaration {
	return declaration{
		kind:   s.kind,
		create: func(t *tables) { *at(t) = newTable(&s) },
		of:     func(t *tables) recordTable { return at(t) },
	}
}

func newTables() tables {
	var t tables
	for _, d := range declarations {
		d.create(&t)
	}
	return t
}

// seal ends a change of all tables.
func (t *tables) seal() {
	for _, d := range declarations {
		d.of(t).seal()
	}
}

// sum returns what the tables add to the state hash.
func (t *tables) sum() setHash {
	var sum setHash
	for _, d := range declarations {
		sum = sum.plus(d.of(t).sum())
	}
	return sum
}
