package captures_test

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/captures"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const (
	production = "production"
	staging    = "staging"
)

// Capture settings of a data source.
const (
	alwaysApproved = `{"every": "1h", "approval": "always"}`
	notCaptured    = "null"
)

func voters() []string { return []string{"n1", "n2", "n3"} }

// version is a configuration with the layers a and b, on tables of the same names.
type version struct {
	serial   int
	filtered bool
	// byStatus makes the filter select the same rows by another column, which earlier captures may lack.
	byStatus bool
	// area, if not empty, publishes the column "area" with this type.
	area string
	// surveyIn is the layer that publishes the column "survey" while layer "a" is served: none, "a", or "s", which reads
	// the same rows and has no other column.
	surveyIn string
	// capture are the settings of the data source, as JSON.
	capture string
	// limits is the value of changeLimits, or "". legacy gives the version the dialect of 0.7.0, which cannot state limits.
	limits string
	legacy bool
	// ownLimits is the value of changeLimits for layer "a" only, or "".
	ownLimits string
	// released, if true, makes the version look as if release 0.8.0 had deployed it, so the rules of 0.8.0 parse it.
	released bool
	// private, if true, restricts the layers to the readers of their service.
	private bool
	// renamed gives the data source another id.
	renamed bool
	// swapped makes the layer a read the table a2.
	swapped bool
	// check is a check of both layers, as JSON, or "".
	check string
	// expected, if not empty, is a code such as "count-dropped" that both layers list in expectedChanges.
	expected string
	// projected gives the layers another CRS than WGS 84.
	projected bool
	// unlisted, if true, omits the layers' lists of properties, so that the layers publish every column.
	unlisted bool
	// `disabled` turns layer "a" off, `removed` omits it from the configuration, and `aliased` changes its id to "a9".
	disabled, removed, aliased bool
	// `shared` adds layer "c", which reads table "a". `withView` adds layer "v", which reads a view of that table.
	shared, withView bool
	// role, if not empty, gives the data source a database role that no other environment has.
	role string
}

// has reports whether a version serves a layer.
func (v version) has(layer string) bool {
	hasA := !v.disabled && !v.removed
	return map[string]bool{"a": hasA, "b": true, "c": v.shared, "v": v.withView, "s": hasA && v.surveyIn == "s"}[layer]
}

// id returns the id of the given layer in this version's configuration.
func (v version) id(layer string) string {
	if v.aliased && layer == "a" {
		return "a9"
	}
	return layer
}

func (v version) source() string {
	if v.renamed {
		return "gis"
	}
	return "db"
}

// table returns the table of a layer.
func (v version) table(layer string) string {
	switch {
	case layer != "a" && layer != "c" && layer != "s":
		return layer
	case v.swapped:
		return "a2"
	}
	return "a"
}

// tableName returns the name under which the cluster records the table of a layer.
func (v version) tableName(layer string) string { return v.source() + ":" + v.table(layer) }

// properties returns the key "properties" of a layer, or "".
func (v version) properties(layer string) string {
	const survey = `{"name": "survey", "type": "integer"}`
	list := `{"name": "name", "type": "string"}`
	switch {
	case layer == "s":
		list = survey
	case v.area != "":
		list += `, {"name": "area", "type": "` + v.area + `"}`
	case v.unlisted:
		return ""
	}
	if layer == "a" && v.surveyIn == "a" {
		list += ", " + survey
	}
	return `, "properties": [` + list + "]"
}

func (v version) files(environment string) []parser.File {
	keys := ""
	switch {
	case v.filtered && v.byStatus:
		keys += `, "filter": "status = 'open'"`
	case v.filtered:
		keys += `, "filter": "secret = false"`
	}
	if v.private {
		keys += `, "access": "private"`
	}
	if v.limits != "" {
		keys += `, "changeLimits": ` + v.limits
	}
	if v.check != "" {
		keys += `, "checks": [` + v.check + "]"
	}
	if v.expected != "" {
		keys += `, "expectedChanges": ["` + v.expected + `"]`
	}
	srid := 4326
	if v.projected {
		srid = 27200
	}
	var layers []string
	for _, layer := range append(layerIDs(), "s") {
		keys := keys
		if layer == "s" { // a limit must name a column of its layer
			keys = strings.ReplaceAll(keys, `"name"`, `"survey"`)
		}
		keys += v.properties(layer)
		if layer == "a" && v.ownLimits != "" {
			keys += `, "changeLimits": ` + v.ownLimits
		}
		if v.has(layer) || (layer == "a" && !v.removed) {
			layers = append(layers, fmt.Sprintf(`{"id": %q, "title": "%d", "datasource": %q, "table": %q, "enabled": %t,
				"geometryColumn": "geom", "geometryType": "Point", "srid": %d%s}`,
				v.id(layer), v.serial, v.source(), v.table(layer), v.has(layer), srid, keys))
		}
	}
	connection := "Host=db;Database=gis"
	if v.role != "" {
		connection += ";Username=" + v.role + "_" + environment
	}
	return []parser.File{
		{Path: "environments/" + environment + "/datasources.json", Content: fmt.Appendf(nil,
			`{"datasources": [{"id": %q, "type": "PostgreSQL", "connectionString": %q, "capture": %s}]}`, v.source(), connection, v.capture)},
		{Path: "environments/" + environment + "/metadata.json", Content: fmt.Appendf(nil,
			`{"services": [{"id": "s", "title": "S", "layers": [%s]}]}`, strings.Join(layers, ","))},
	}
}

// serialOf returns the serial number of a layer's version. The tests store that number in the layer's title.
func serialOf(layer *model.Layer) int {
	serial, _ := strconv.Atoi(layer.Title)
	return serial
}

// cluster has the product's state machine, controller, importer and comparison. Raft is one log, the nodes report every file
// and import at once, and the test plays the leader's part in deployments.
type cluster struct {
	*group

	// env is the environment on which its methods act.
	env string
}

// in returns the same cluster for another environment.
func (c *cluster) in(environment string) *cluster { return &cluster{group: c.group, env: environment} }

// group is what all environments share.
type group struct {
	t        *testing.T
	db       *database
	store    *fsm.Store
	blobs    *blobstore.Store
	comparer *compare.Comparer
	versions *planning.Versions

	controller *captures.Controller
	stopLeader func()
	stopNodes  func()
	// byDigest has the versions that were committed.
	byDigest map[string]version

	mu       sync.Mutex
	term     uint64
	requests int
	// observe is called for each entry while the log is locked, and may be nil.
	observe func(before, after *fsm.State, payload *pb.Payload, who string, result fsm.Result)
	// rewrite may change a command before it is applied.
	rewrite func(before *fsm.State, payload *pb.Payload)
}

// setup has the properties of a cluster that most tests leave at their defaults.
type setup struct {
	// format is that of an earlier release whose log the test needs; see asEarlierRelease. The default is the newest.
	format                         uint32
	maxDataFileBytes, maxDataBytes int64
	clusterID                      string
}

func inCluster(t *testing.T, test func(*cluster)) {
	t.Helper()
	inClusterWith(t, setup{}, test)
}

func inClusterWith(t *testing.T, s setup, test func(*cluster)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		c := &cluster{env: production, group: &group{t: t, db: newDatabase(), byDigest: map[string]version{}}}
		var err error
		c.blobs, err = blobstore.Open(blobstore.Config{Directory: filepath.Join(t.TempDir(), "data")})
		c.must(err)
		sources, err := registry.New(registry.Config{
			Drivers: map[string]registry.Driver{model.TypePostgreSQL: c.db}, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile,
			Logger: slog.New(slog.DiscardHandler),
		})
		c.must(err)
		c.comparer = &compare.Comparer{Registry: sources}
		c.start(s)
		defer c.stop()
		test(c)
	})
}

// start starts a new cluster with an empty log. It has the data files of an earlier one, which a restore would upload.
func (c *cluster) start(s setup) {
	c.store = fsm.NewStore(fsm.New())
	c.versions = planning.NewVersions(nil)
	c.term = 1
	c.initialise(s)
	var nodes sync.WaitGroup
	ctx, cancel := context.WithCancel(c.t.Context())
	nodes.Go(func() { c.runNodes(ctx) })
	c.stopNodes = func() {
		cancel()
		wait.Done(c.t, nodes.Wait)
	}
	c.elect()
}

func (c *cluster) stop() {
	c.stopLeader()
	c.stopNodes()
}

func (c *cluster) must(err error) {
	c.t.Helper()
	if err != nil {
		c.t.Fatal(err)
	}
}

func (c *cluster) initialise(s setup) {
	c.must(c.lead(&pb.InitCluster{ClusterId: cmp.Or(s.clusterID, "id"), ClusterName: "test", Settings: setup{}.settings()}).Err())
	for _, id := range voters() {
		c.must(c.lead(&pb.RegisterNode{NodeId: id, Incarnation: id, Voter: true}).Err())
		c.must(c.lead(&pb.ObserveNode{NodeId: id, Incarnation: id, Available: true, Format: format.Newest}).Err())
	}
	c.raise(cmp.Or(s.format, format.Newest))
	if s.maxDataFileBytes != 0 || s.maxDataBytes != 0 { // the first format has neither
		c.configure(s)
	}
}

func (c *cluster) raise(enabled uint32) {
	c.t.Helper()
	c.db.locked(func() { c.db.format = enabled })
	c.must(c.lead(&pb.RaiseFormat{Format: enabled}).Err())
}

func (c *cluster) configure(s setup) {
	c.t.Helper()
	c.must(c.ask("ann", &pb.SetSettings{Settings: s.settings()}).Err())
}

func (s setup) settings() *pb.SettingsValue {
	policy := &pb.PolicyValue{MinimumApprovers: 2, MinimumRisk: pb.RiskValue_RISK_VALUE_CRITICAL, AutoRollback: true}
	return &pb.SettingsValue{
		RepositoryUrl: "file:///config", PollIntervalMs: 30_000, MaxDataFileBytes: s.maxDataFileBytes, MaxDataBytes: s.maxDataBytes,
		Environments: []*pb.EnvironmentValue{
			{Name: production, Branch: "main", Policy: policy},
			{Name: staging, Branch: "next", Policy: policy},
		},
	}
}

// elect ends the leader's term, wherever it is, and starts one that remembers nothing.
func (c *cluster) elect() {
	c.mu.Lock()
	c.term++
	term := c.term
	c.mu.Unlock()
	if c.stopLeader != nil {
		c.stopLeader()
	}
	var err error
	c.controller, err = captures.New(captures.Config{
		Store: c.store, Proposer: c, Voters: voters, Files: c, Comparer: c.comparer, Versions: c.versions, Now: time.Now, ClusterTime: time.Now,
		Logger: slog.New(slog.DiscardHandler),
	})
	c.must(err)
	ctx, cancel := context.WithCancel(c.t.Context())
	var leading sync.WaitGroup
	controller := c.controller
	leading.Go(func() { controller.Lead(ctx, term) })
	c.stopLeader = func() {
		cancel()
		wait.Done(c.t, leading.Wait)
	}
}

func (c *cluster) Blobs() *blobstore.Store                         { return c.blobs }
func (c *cluster) File(_ context.Context, hash string) io.WriterTo { return c.blobs.File(hash) }

// Propose takes a moment, so that other things can happen between a decision and its entry.
func (c *cluster) Propose(ctx context.Context, term uint64, payload *pb.Payload) (fsm.Result, error) {
	time.Sleep(10 * time.Millisecond)
	if err := ctx.Err(); err != nil {
		return fsm.Result{}, err
	}
	return c.apply(term, "", payload), nil
}

func (c *cluster) apply(term uint64, who string, payload *pb.Payload) fsm.Result {
	c.mu.Lock()
	defer c.mu.Unlock()
	now := time.Now().UnixMilli()
	before := c.store.State()
	asEarlierRelease(before, payload)
	if c.rewrite != nil {
		c.rewrite(before, payload)
	}
	header := fsm.Header{Format: before.Meta().Format, Proposer: "n1", Term: term, ProposedAt: now}
	if term == 0 {
		header.Term = c.term
	}
	if who != "" {
		c.requests++
		header.RequestID = fmt.Sprint("request-", c.requests)
		header.IssuedAt = now
		header.Caller = &pb.Caller{Identity: who, Authentication: "token"}
	}
	data, encodeErr := fsm.Encode(header, reviewtest.Complete(before, payload))
	result, err := c.store.Apply(fsm.Entry{Index: before.Index() + 1, Term: c.term, Data: data})
	if err := errors.Join(encodeErr, err); err != nil {
		panic(err)
	}
	if c.observe != nil {
		c.observe(before, c.store.State(), payload, who, result)
	}
	return result
}

func payloadOf(command proto.Message) *pb.Payload {
	payload := &pb.Payload{}
	fields := payload.ProtoReflect().Descriptor().Fields()
	for i := range fields.Len() {
		if fields.Get(i).Message() == command.ProtoReflect().Descriptor() {
			payload.ProtoReflect().Set(fields.Get(i), protoreflect.ValueOfMessage(command.ProtoReflect()))
		}
	}
	return payload
}

func (c *cluster) lead(command proto.Message) fsm.Result { return c.apply(0, "", payloadOf(command)) }
func (c *cluster) ask(who string, command proto.Message) fsm.Result {
	return c.apply(0, who, payloadOf(command))
}

// runNodes reports the files and imports of all nodes.
func (c *cluster) runNodes(ctx context.Context) {
	for ctx.Err() == nil {
		changed := c.store.Changed()
		for _, id := range voters() {
			c.report(id)
		}
		select {
		case <-changed:
			time.Sleep(20 * time.Millisecond)
		case <-ctx.Done():
		}
	}
}

func (c *cluster) report(id string) {
	state := c.store.State()
	held := &pb.RecordData{NodeId: id, Incarnation: id, Index: state.Index()}
	for f := range state.DataFiles() {
		if f.Complete() && !slices.Contains(state.Holders(f), id) {
			held.Held = append(held.Held, f.SHA256)
		}
	}
	if len(held.GetHeld()) > 0 {
		c.lead(held)
	}
	for waiting := range state.CapturesInUse() {
		if waiting.State.Waiting() && !slices.Contains(waiting.Imports, id) {
			c.lead(&pb.RecordCaptureImports{NodeId: id, Incarnation: id, CaptureIds: []string{waiting.ID}})
		}
	}
}

func (c *cluster) environment() *fsm.Environment { return c.store.State().Environment(c.env) }

func (c *cluster) table(name string) *fsm.CapturedTable {
	return c.store.State().CapturedTable(c.env, c.tableName(name))
}

// tableName returns the name of a table in the active version.
func (c *cluster) tableName(name string) string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.byDigest[c.environment().Base().Digest].tableName(name)
}

// waiting returns the waiting capture of a table, or nil.
func (c *cluster) waiting(name string) *fsm.Capture {
	if t := c.table(name); t != nil {
		return c.store.State().Capture(t.Waiting)
	}
	return nil
}

// served returns the rows of the published capture of a table.
func (c *cluster) served(name string) []row {
	return c.db.file(capture.FileOf(c.store.State().Capture(c.table(name).Published())).SHA256)
}

// commit creates a deployment, which needs approval if it is critical.
func (c *cluster) commit(v version, critical bool) string {
	files := planning.StoredVersion{Dialect: model.Dialect(c.store.State().Meta().Format), Files: v.files(c.env)}
	if v.legacy {
		files.Dialect = dialects.Captures
	}
	if v.released {
		files.Dialect = dialects.ChangeLimits
	}
	encoded, digest, err := planning.EncodeVersion(files)
	c.must(err)
	c.mu.Lock()
	c.byDigest[digest] = v
	c.mu.Unlock()
	c.must(c.lead(&pb.UploadChunk{UploadId: digest, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded)}).Err())
	m := &pb.CreateDeployment{
		Environment: c.env, ExpectedSequence: c.environment().Sequence, IdStem: c.env + time.Now().UTC().Format("-20060102-150405"),
		Commit: fmt.Sprintf("%040d", v.serial), Digest: digest, Branch: c.environment().Branch, Risk: pb.RiskValue_RISK_VALUE_LOW,
	}
	if critical {
		m.Risk = pb.RiskValue_RISK_VALUE_CRITICAL
	}
	return c.lead(m).DeploymentID
}

// advance takes the next step of a deployment or rollback, if it can, as the leader's decider does. A deployment fails its
// verification if broken is set.
func (c *cluster) advance(broken bool) {
	state := c.store.State()
	env := state.Environment(c.env)
	op := env.Operation
	if env.AwaitedPoll != 0 { // I21, after a restore
		c.lead(&pb.ObservePoll{Branch: env.Branch, Generation: env.AwaitedPoll})
		return
	}
	if op == nil {
		c.beginWaiting(state, env)
		return
	}
	c.controller.SetUpcoming(map[string]string{c.env: ""})
	choice, err := capture.ForOperation(c.versions, state, env)
	c.must(err)
	var answers []*pb.AnswerValue
	for _, id := range voters() {
		answers = append(answers, &pb.AnswerValue{NodeId: id, Incarnation: id, Accepted: !broken || op.Phase != fsm.Verifying || op.Kind != fsm.Deploy})
	}
	switch {
	case op.Phase == fsm.Verifying:
		c.lead(&pb.FinishDeployment{Environment: c.env, ExpectedSequence: env.Sequence, Operation: op.ID, Answers: answers})
	case len(choice.Missing()) > 0:
	case op.Phase == fsm.PhaseNone:
		c.begin(env, op.DeploymentID)
	case op.Phase == fsm.Staging:
		c.lead(&pb.RecordStaging{Environment: c.env, ExpectedSequence: env.Sequence, Operation: op.ID, Answers: answers})
	default:
		time.Sleep(10 * time.Millisecond) // the choice may be outdated when it arrives
		next, err := c.versions.Stored(state, c.env, op.Digest)
		c.must(err)
		c.lead(&pb.Activate{
			Environment: c.env, ExpectedSequence: env.Sequence, Operation: op.ID, Voters: voters(),
			Captures: choice.Uses(), ChangeLimits: next.Model.LimitEntries(),
		})
	}
}

func (c *cluster) beginWaiting(state *fsm.State, env *fsm.Environment) {
	upcoming := ""
	for _, id := range env.Waiting {
		d := state.Deployment(id)
		refusal := state.MayBegin(d)
		if refusal != nil && refusal.Reason == fsm.CodeStalePlan { // planning it again needs Git
			c.ask("ann", &pb.CancelCommand{DeploymentId: id, Reason: "not now"})
		}
		if d.State == fsm.Pending && refusal == nil {
			upcoming = id
		}
	}
	c.controller.SetUpcoming(map[string]string{c.env: upcoming})
	if upcoming == "" {
		return
	}
	choice, err := capture.ForDeployment(c.versions, state, state.Deployment(upcoming))
	c.must(err)
	if len(choice.Missing()) == 0 {
		c.begin(env, upcoming)
	}
}

func (c *cluster) begin(env *fsm.Environment, id string) {
	m := &pb.BeginStaging{Environment: c.env, ExpectedSequence: env.Sequence, DeploymentId: id, Voters: voters()}
	for _, node := range voters() {
		m.Participants = append(m.Participants, &pb.ParticipantValue{NodeId: node, Incarnation: node})
	}
	c.lead(m)
}

// settle lets deployments and captures go as far as they can within seconds.
func (c *cluster) settle() {
	for range 12 {
		c.advance(false)
		time.Sleep(500 * time.Millisecond)
	}
}

// deploy activates a version.
func (c *cluster) deploy(v version) {
	c.t.Helper()
	id := c.commit(v, false)
	c.settle()
	if d := c.store.State().Deployment(id); d.State != fsm.Completed {
		c.t.Fatalf("the deployment is %s: %s", d.State, d.Error)
	}
}

func (c *cluster) take(name string) {
	c.ask("loader", &pb.RequestCapture{Environment: c.env, Tables: []string{c.tableName(name)}})
}

// compare is the planning.Compare of the API and of the leader.
func (c *cluster) compare(before, after *model.Model) []plans.LayerData {
	return c.comparer.Models(c.t.Context(), before, after, func(hash string) io.WriterTo { return c.blobs.File(hash) })
}

// requestRollback rolls back the capture of a layer as the admin API does. It reports whether the cluster accepted that.
func (c *cluster) requestRollback(name string) bool {
	state := c.store.State()
	command := &pb.RollbackCaptureCommand{Environment: c.env, Table: c.tableName(name), Reason: "wrong"}
	active, err := capture.Active(c.versions, state, state.Environment(c.env))
	c.must(err)
	if table := capture.Named(active, command.GetTable()); table != nil && state.FormatEnabled(format.RetainedTargetRecord) {
		target := table.RollbackTarget(state, c.env, c.compare)
		if target == nil {
			return false
		}
		command.FromId = state.CapturedTable(c.env, table.Name).Published()
		command.ToId = target.ID
	}
	return c.ask("ann", command).Err() == nil
}

func (c *cluster) backup() []byte {
	var file bytes.Buffer
	c.must(fsm.WriteSnapshot(&file, c.store.State()))
	return file.Bytes()
}

func (c *cluster) restore(file []byte) fsm.Result { return c.restoreWith(file, &pb.RestoreBackup{}) }

// restoreWithoutCaptures restores a backup without its captures, as the admin API does for --without-captures.
func (c *cluster) restoreWithoutCaptures(file []byte) fsm.Result {
	saved, err := fsm.ReadSnapshot(bytes.NewReader(file))
	c.must(err)
	var stripped bytes.Buffer
	c.must(fsm.WriteSnapshot(&stripped, saved.WithoutCaptures()))
	return c.restoreWith(stripped.Bytes(), &pb.RestoreBackup{WithoutCaptures: true})
}

func (c *cluster) restoreWith(file []byte, m *pb.RestoreBackup) fsm.Result {
	saved, err := fsm.ReadSnapshot(bytes.NewReader(file))
	c.must(err)
	m.UploadId = "upload"
	m.Digest = versioncodec.Digest(file)
	m.Reason = "a drill"
	parts := slices.Collect(slices.Chunk(file, fsm.MaxChunk))
	for i, part := range parts {
		c.ask("ann", &pb.StoreBackup{UploadId: "upload", Digest: m.GetDigest(), Sequence: uint32(i), Total: uint32(len(parts)), Data: part})
	}
	for env := range saved.Environments() {
		if env.Active != nil {
			choice, err := capture.ForRestore(c.versions, c.store.State(), saved, env)
			c.must(err)
			m.Captures = append(m.Captures, choice.Uses()...)
		}
	}
	result := c.ask("ann", m)
	if pause := c.store.State().Meta().Freeze; pause != nil && pause.Actor == fsm.RestoreActor {
		c.must(c.ask("ann", &pb.ResumeCommand{All: true}).Err())
	}
	return result
}
