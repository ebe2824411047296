package node

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

const (
	labEnvironment = "my-env"
	within         = 10 * time.Second
)

// lab is one node's control loop with a real state machine, registry and disk.
type lab struct {
	t       *testing.T
	dir     string
	store   *fsm.Store
	index   uint64
	commits int
	// focus is the environment that is deployed to.
	focus    string
	disk     durable.FS
	registry *registry.Registry
	caughtUp atomic.Bool
	// dialect is that of the next versions.
	dialect model.Dialect
	// alter changes the configuration of the node, or is nil.
	alter func(*Config)
}

func newLab(t *testing.T) *lab {
	t.Helper()
	return newLabOf(t, labEnvironment)
}

// newLabOf returns a lab with these environments. Its focus is the first one.
func newLabOf(t *testing.T, environments ...string) *lab {
	t.Helper()
	l := &lab{t: t, dir: t.TempDir(), store: fsm.NewStore(fsm.New()), focus: environments[0], disk: durable.Disk{}}
	l.dialect = model.NewestDialect
	l.caughtUp.Store(true)
	points := `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[1,2]},"properties":{"name":"a"}}]}`
	if err := os.MkdirAll(filepath.Join(l.dir, "data"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(l.dir, "data", "points.geojson"), []byte(points), 0o600); err != nil {
		t.Fatal(err)
	}
	settings := &pb.SettingsValue{}
	for _, name := range environments {
		settings.Environments = append(settings.Environments, &pb.EnvironmentValue{Name: name, Branch: "main", Policy: &pb.PolicyValue{Canonical: []byte("{}")}})
	}
	l.lead(&pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{ClusterId: "c", Settings: settings}}})
	l.lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: "n1", Incarnation: "i1", Voter: true}}})
	self := &pb.ObserveNode{NodeId: "n1", Incarnation: "i1", Available: true, Format: fsm.FormatVersion}
	l.lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: self}})
	l.lead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FormatVersion}}})
	return l
}

// lead applies a leader's command, which must not be refused.
func (l *lab) lead(payload *pb.Payload) fsm.Result {
	l.t.Helper()
	return l.apply(fsm.Header{Term: 1, Proposer: "n1"}, payload)
}

// decide applies the command of a person, which must not be refused.
func (l *lab) decide(identity string, payload *pb.Payload) {
	l.t.Helper()
	l.apply(fsm.Header{Proposer: "n1", Caller: &pb.Caller{Identity: identity, Authentication: "token"}}, payload)
}

func (l *lab) apply(header fsm.Header, payload *pb.Payload) fsm.Result {
	l.t.Helper()
	l.index++
	header.ProposedAt = time.Now().UnixMilli()
	data, err := fsm.Encode(header, reviewtest.Complete(l.store.State(), payload))
	if err != nil {
		l.t.Fatal(err)
	}
	result, err := l.store.Apply(fsm.Entry{Index: l.index, Term: 1, Data: data})
	if err == nil {
		err = result.Err()
	}
	if err != nil {
		l.t.Fatal(err)
	}
	return result
}

func (l *lab) environment() *fsm.Environment { return l.store.State().Environment(l.focus) }

// begin creates a deployment with the given layers, and starts its Staging phase.
func (l *lab) begin(file string, layers ...string) {
	l.t.Helper()
	l.beginRecorded(l.record(file, layers...))
}

func (l *lab) beginRecorded(id string) {
	l.t.Helper()
	l.lead(&pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: &pb.BeginStaging{
		Environment: l.focus, ExpectedSequence: l.environment().Sequence, DeploymentId: id,
		Participants: []*pb.ParticipantValue{{NodeId: "n1", Incarnation: "i1"}}, Voters: []string{"n1"},
	}}})
}

// record uploads a version with the given layers and records its deployment, whose id it returns.
func (l *lab) record(file string, layers ...string) string {
	l.t.Helper()
	metadata := `{"services":[{"id":"s","title":"s","layers":[`
	for i, id := range layers {
		if i > 0 {
			metadata += ","
		}
		metadata += `{"id":"` + id + `","title":"` + id + `","datasource":"files","geometryType":"Point","srid":4326,"properties":[{"name":"name","type":"string"}]}`
	}
	return l.recordFiles(`{"datasources":[{"id":"files","type":"GeoJSON","connectionString":"`+file+`"}]}`, metadata+`]}]}`)
}

// recordFiles is record with the texts of both files.
func (l *lab) recordFiles(sources, metadata string) string {
	l.t.Helper()
	files := planning.StoredVersion{Dialect: l.dialect, Files: []parser.File{
		{Path: parser.DataSourcesPath(l.focus), Content: []byte(sources)},
		{Path: parser.MetadataPath(l.focus), Content: []byte(metadata)},
	}}
	if model := files.Parse(l.focus).Model; model != nil {
		files.Restrictions = model.Restrictions()
	}
	encoded, digest, err := planning.EncodeVersion(files)
	if err != nil {
		l.t.Fatal(err)
	}
	l.commits++
	commit := string(rune('a' + l.commits))
	l.lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: commit, Digest: digest, Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	return l.lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: l.focus, ExpectedSequence: l.environment().Sequence, IdStem: l.focus + "-20260102-030405",
		Commit: commit, Digest: digest, Branch: "main", Voters: []string{"n1"},
	}}}).DeploymentID
}

// request returns the leader's request to stage the operation that is in progress.
func (l *lab) question() *pb.StageRequest {
	op := l.environment().Operation
	return &pb.StageRequest{Environment: l.focus, DeploymentId: op.TargetID, Digest: op.Digest, Operation: op.ID, Index: l.index}
}

// activate records that the node staged, and activates.
func (l *lab) activate() {
	l.t.Helper()
	op := l.environment().Operation
	l.lead(&pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: &pb.RecordStaging{
		Environment: l.focus, ExpectedSequence: l.environment().Sequence, Operation: op.ID,
		Answers: []*pb.AnswerValue{{NodeId: "n1", Incarnation: "i1", Accepted: true}},
	}}})
	l.lead(&pb.Payload{Command: &pb.Payload_Activate{Activate: &pb.Activate{
		Environment: l.focus, ExpectedSequence: l.environment().Sequence, Operation: op.ID, Voters: []string{"n1"},
		Lifted: l.store.State().LiftedRestrictions(l.focus, func(string) bool { return true }),
	}}})
}

// deploy deploys cities as the first deployment, which n serves and which completes.
func (l *lab) deploy(n *Node) {
	l.t.Helper()
	l.begin("points.geojson", "cities")
	l.activate()
	l.awaitServing(n, 1)
	l.finish()
}

// finish ends the operation with success.
func (l *lab) finish() {
	l.t.Helper()
	op := l.environment().Operation
	l.lead(&pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: &pb.FinishDeployment{
		Environment: l.focus, ExpectedSequence: l.environment().Sequence, Operation: op.ID,
		Answers: []*pb.AnswerValue{{NodeId: "n1", Incarnation: "i1", Accepted: true}},
	}}})
}

// open returns the node of a new process, with an empty registry.
func (l *lab) open() *Node {
	l.t.Helper()
	n, err := l.tryOpen()
	if err != nil {
		l.t.Fatal(err)
	}
	return n
}

func (l *lab) tryOpen() (*Node, error) {
	l.t.Helper()
	logger := slog.New(slog.DiscardHandler)
	files, err := indexed.New(indexed.Config{
		DataDirectory: filepath.Join(l.dir, "data"), RepositoryDirectory: filepath.Join(l.dir, "node", DataFolder), Logger: logger,
	})
	if err != nil {
		l.t.Fatal(err)
	}
	l.registry, err = registry.New(registry.Config{
		Drivers:   map[string]registry.Driver{model.TypeGeoJSON: files},
		LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: logger,
	})
	if err != nil {
		l.t.Fatal(err)
	}
	config := Config{
		NodeID: "n1", Incarnation: "i1", DataDirectory: filepath.Join(l.dir, "node"),
		StateDirectory: filepath.Join(l.dir, "state"), ApprovalDirectory: filepath.Join(l.dir, "approvals"),
		Files: l.disk, Store: l.store, Registry: l.registry, CaughtUp: l.caughtUp.Load, Access: planning.AccessDefaults{OpenPreviews: true},
		Settings: func() (string, []byte) { return "settings", nil }, Now: time.Now, Logger: logger,
	}
	if l.alter != nil {
		l.alter(&config)
	}
	return Open(l.t.Context(), config)
}

// run lets the node follow until stop is called.
func (l *lab) run(n *Node) (stop func()) {
	l.t.Helper()
	ctx, cancel := context.WithCancel(l.t.Context())
	done := make(chan error, 1)
	go func() { done <- n.Run(ctx) }()
	return func() {
		l.t.Helper()
		cancel()
		if err := wait.Receive(l.t, done); err != nil {
			l.t.Error(err)
		}
		if err := n.Close(); err != nil {
			l.t.Error(err)
		}
	}
}

// awaitServing waits until the node serves an activation.
func (l *lab) awaitServing(n *Node, index uint64) {
	l.t.Helper()
	deadline := time.After(within)
	for {
		s, _, advanced := n.served(l.focus)
		if s.ActivationIndex == index && s.problem == "" {
			return
		}
		select {
		case <-advanced:
		case <-deadline:
			l.t.Fatalf("the node serves %+v after %v, not activation %d", s, within, index)
		}
	}
}

// phases returns the phase and the activation index of each line in the journal.
func (l *lab) phases() []string {
	l.t.Helper()
	content, err := os.ReadFile(filepath.Join(l.dir, "node", "journal.jsonl"))
	if err != nil {
		l.t.Fatal(err)
	}
	return journalPhases(l.t, content)
}

// catchUp lets a node that does not run apply the newest state.
func (l *lab) catchUp(n *Node) {
	l.t.Helper()
	if behind, err := n.CatchUp(l.t.Context(), l.store.State()); behind || err != nil {
		l.t.Fatalf("behind: %t, %v", behind, err)
	}
}
