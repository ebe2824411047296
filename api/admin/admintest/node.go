// Package admintest provides a fake cluster for tests of the admin API. It is one node without raft, with a real
// replicated state. The tests make the leader's decisions.
package admintest

import (
	"fmt"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Epoch is the time at which a cluster begins.
var Epoch = time.Date(2026, 11, 21, 14, 30, 22, 0, time.UTC)

// Node is a cluster with one voter, n1, which applies every proposal at once.
// It has two environments: development needs no approval, and production needs
// one by somebody who did not contribute.
type Node struct {
	t     testing.TB
	store *fsm.Store

	mu    sync.Mutex
	index uint64
	now   time.Time

	conclusions reviewtest.Leader
}

// New returns an initialised cluster in the newest format, or in format 13 for a test whose name begins with TestFormat13.
func New(t testing.TB) *Node {
	t.Helper()
	if strings.HasPrefix(t.Name(), "TestFormat13") {
		return NewInFormat(t, format.Reviews-1)
	}
	return NewInFormat(t, fsm.FormatVersion)
}

// NewInFormat returns an initialised cluster that has not finished its upgrade from a format.
func NewInFormat(t testing.TB, enabled uint32) *Node {
	t.Helper()
	n := &Node{t: t, store: fsm.NewStore(fsm.New()), now: Epoch}
	n.Lead(&pb.Payload{Command: &pb.Payload_InitCluster{InitCluster: &pb.InitCluster{
		ClusterId: "c1", ClusterName: "honua", SettingsDigest: "d1", Settings: settings(),
	}}})
	n.Lead(&pb.Payload{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{
		NodeId: "n1", Incarnation: "i1", Voter: true, Version: "v1", RaftAddress: "127.0.0.1:7701",
		GrpcAddress: "127.0.0.1:7700", HttpAddress: "127.0.0.1:5000", GossipAddress: "127.0.0.1:7702",
	}}})
	n.Raise(enabled)
	return n
}

// settings returns the settings with which a cluster begins.
func settings() *pb.SettingsValue {
	approve := &pb.PolicyValue{
		RequiresApproval: true, MinimumApprovers: 1, ForbidAuthorApproval: true,
		ApprovalTimeoutMs: 3_600_000, Canonical: []byte("approve"),
	}
	return &pb.SettingsValue{PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{
		{Name: "development", Branch: "main", Policy: &pb.PolicyValue{Canonical: []byte("open")}},
		{Name: "production", Branch: "main", Policy: approve},
	}}
}

// Notify adds targets for notifications.
func (n *Node) Notify(targets ...*pb.NotificationValue) {
	n.t.Helper()
	changed := settings()
	changed.Notifications = targets
	changed.RepositoryUrl = "https://github.com/example/config.git"
	n.Call(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: changed}}})
}

// Gate makes production wait until development, on a branch, has been healthy for a time.
func (n *Node) Gate(branch string, healthyFor time.Duration, tests ...string) {
	n.t.Helper()
	canonical := "gate"
	if len(tests) > 0 {
		canonical = "{after: {environment: development, tests: [" + strings.Join(tests, ", ") + "]}}"
	}
	changed := settings()
	changed.Environments[0].Branch = branch
	changed.Environments[1].Policy = &pb.PolicyValue{
		Canonical: []byte(canonical), After: &pb.GateValue{Environment: "development", HealthyForMs: healthyFor.Milliseconds()},
	}
	n.Call(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: changed}}})
}

// Push records the versions of a commit in both environments with their manifests, and the poll that found it. It returns
// the deployment to production.
func (n *Node) Push(word string) string {
	n.t.Helper()
	poll := &pb.ObservePoll{Branch: "main", Head: Commit(word)}
	id := ""
	for _, name := range []string{"development", "production"} {
		id = n.Create(name, word)
		digest := n.store.State().Deployment(id).Digest
		n.Lead(&pb.Payload{Command: &pb.Payload_StoreManifest{StoreManifest: &pb.StoreManifest{
			Environment: name, Digest: digest, Total: 1, Components: []*pb.ComponentValue{{Name: word, Definition: word}},
		}}})
		poll.Findings = append(poll.Findings, &pb.PollFinding{Environment: name, Commit: Commit(word), Digest: digest})
	}
	n.Lead(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: poll}})
	return id
}

// Raise puts a format into force, unless it is already.
func (n *Node) Raise(next uint32) {
	n.t.Helper()
	if n.store.State().FormatEnabled(next) {
		return
	}
	n.Lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
		NodeId: "n1", Incarnation: "i1", Available: true, Version: "v1", Format: next, RaftAddress: "127.0.0.1:7701",
		GrpcAddress: "127.0.0.1:7700", HttpAddress: "127.0.0.1:5000", GossipAddress: "127.0.0.1:7702",
	}}})
	n.Lead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: next}}})
}

// Store returns the node's state.
func (n *Node) Store() *fsm.Store { return n.store }

// Apply executes a command as the next log entry, and then stores the leader's conclusions from it.
func (n *Node) Apply(h fsm.Header, payload *pb.Payload) fsm.Result {
	n.t.Helper()
	n.mu.Lock()
	defer n.mu.Unlock()
	result := n.apply(h, n.conclusions.Complete(n.store.State(), payload))
	for next := n.conclusions.Next(n.store.State()); next != nil; next = n.conclusions.Next(n.store.State()) {
		if err := n.apply(fsm.Header{Term: 1}, next).Err(); err != nil {
			n.t.Fatalf("%T: %v", next.GetCommand(), err)
		}
	}
	return result
}

// CompareVersions lets the leader's conclusions depend on the content of versions, which then have to be configurations.
func (n *Node) CompareVersions() { n.conclusions = reviewtest.Leader{Compares: true} }

func (n *Node) apply(h fsm.Header, payload *pb.Payload) fsm.Result {
	n.t.Helper()
	n.index++
	h.Proposer = "n1"
	h.ProposedAt = n.now.UnixMilli()
	data, err := fsm.Encode(h, payload)
	if err != nil {
		n.t.Fatal(err)
	}
	result, err := n.store.Apply(fsm.Entry{Index: n.index, Term: 1, Data: data})
	if err != nil {
		n.t.Fatal(err)
	}
	return result
}

// Lead executes a decision of the leader, which must not be refused.
func (n *Node) Lead(payload *pb.Payload) fsm.Result {
	n.t.Helper()
	result := n.Apply(fsm.Header{Term: 1}, payload)
	if err := result.Err(); err != nil {
		n.t.Fatalf("%T: %v", payload.GetCommand(), err)
	}
	return result
}

// Call executes a change as the caller grace, which must not be refused.
func (n *Node) Call(payload *pb.Payload) fsm.Result {
	n.t.Helper()
	result := n.Apply(fsm.Header{Caller: &pb.Caller{Identity: "grace", Authentication: "none"}}, payload)
	if err := result.Err(); err != nil {
		n.t.Fatalf("%T: %v", payload.GetCommand(), err)
	}
	return result
}

// Environment returns one environment.
func (n *Node) Environment(name string) *fsm.Environment {
	n.t.Helper()
	e := n.store.State().Environment(name)
	if e == nil {
		n.t.Fatalf("no environment %s", name)
	}
	return e
}

// Advance moves the clock, so that every deployment has its own id.
func (n *Node) Advance(d time.Duration) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.now = n.now.Add(d)
}

// Commit returns a commit id that begins with a word, in hexadecimal.
func Commit(word string) string {
	return (fmt.Sprintf("%x", word) + strings.Repeat("0", 40))[:40]
}

// Create records the version of a commit and returns the deployment's id.
func (n *Node) Create(environment, word string) string {
	n.t.Helper()
	return n.CreateWithVisibleDigest(environment, word, "")
}

// CreateWithVisibleDigest is Create for a version that readers cannot tell from others with the same digest.
func (n *Node) CreateWithVisibleDigest(environment, word, visibleDigest string) string {
	n.t.Helper()
	n.Advance(time.Second)
	raw, err := versioncodec.Encode([]versioncodec.File{{Path: "environments/" + environment + "/metadata.json", Content: []byte(word)}})
	if err != nil {
		n.t.Fatal(err)
	}
	digest := versioncodec.Digest(raw)
	n.Lead(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: digest[:8], Digest: digest, Total: 1, RawSize: int64(len(raw)), Data: versioncodec.Compress(raw),
	}}})
	return n.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: environment, ExpectedSequence: n.Environment(environment).Sequence,
		IdStem: environment + n.now.Format("-20060102-150405"), Commit: Commit(word),
		Digest: digest, Branch: "main", Author: "Ada", AuthorEmail: "ada@example.com", Message: "add " + word, CommittedAtMs: n.now.Add(-5 * time.Minute).UnixMilli(),
		Contributors: []*pb.ContributorValue{{Name: "Ada", Email: "ada@example.com", Role: "author"}},
		Risk:         pb.RiskValue_RISK_VALUE_LOW, EstimatedMs: 1500, Form: visibleDigest,
		Plan: []byte(`{"environment":"` + environment + `","risk":"High","added":[{"kind":"Layer","id":"` + word + `","service":"gis","file":"metadata.json"}],
			"modified":[{"kind":"Layer","id":"cities","fields":["srid"],"file":"metadata.json","breaking":true}],
			"breaking":[{"kind":"Layer","id":"cities","reason":"srid changed"}]}`),
	}}}).DeploymentID
}

// Stage begins a deployment or continues a rollback, and the only node stages it.
func (n *Node) Stage(environment, id string) {
	n.t.Helper()
	n.Lead(&pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: &pb.BeginStaging{
		Environment: environment, ExpectedSequence: n.Environment(environment).Sequence, DeploymentId: id,
		Participants: []*pb.ParticipantValue{{NodeId: "n1", Incarnation: "i1"}}, Voters: []string{"n1"},
	}}})
	n.Lead(&pb.Payload{Command: &pb.Payload_RecordStaging{RecordStaging: &pb.RecordStaging{
		Environment: environment, ExpectedSequence: n.Environment(environment).Sequence,
		Operation: n.Environment(environment).Operation.ID, Answers: n.yes(),
	}}})
}

// Finish activates the staged version, and the only node verifies it.
func (n *Node) Finish(environment string) {
	n.t.Helper()
	n.finish(environment)
}

func (n *Node) finish(environment string, captures ...*pb.CaptureUse) {
	n.t.Helper()
	n.Lead(&pb.Payload{Command: &pb.Payload_Activate{Activate: &pb.Activate{
		Environment: environment, ExpectedSequence: n.Environment(environment).Sequence,
		Operation: n.Environment(environment).Operation.ID, Voters: []string{"n1"}, Captures: captures,
	}}})
	n.Lead(&pb.Payload{Command: &pb.Payload_FinishDeployment{FinishDeployment: &pb.FinishDeployment{
		Environment: environment, ExpectedSequence: n.Environment(environment).Sequence,
		Operation: n.Environment(environment).Operation.ID, Answers: n.yes(),
	}}})
}

func (n *Node) yes() []*pb.AnswerValue {
	return []*pb.AnswerValue{{NodeId: "n1", Incarnation: "i1", Accepted: true}}
}

// Deploy deploys a commit to development.
func (n *Node) Deploy(word string) string {
	n.t.Helper()
	id := n.Create("development", word)
	n.Stage("development", id)
	n.Finish("development")
	return id
}

// FillAudit writes audit records until the log has at least so many.
func (n *Node) FillAudit(records uint64) {
	n.t.Helper()
	denials := make([]*pb.DenialValue, 100)
	for i := range denials {
		denials[i] = &pb.DenialValue{Identity: "eve", Method: "m", Reason: "r", Count: 1}
	}
	command := &pb.Payload{Command: &pb.Payload_RecordDenials{RecordDenials: &pb.RecordDenials{NodeId: "n1", Denials: denials}}}
	for n.store.State().Meta().AuditSequence < records {
		n.Call(command)
	}
}
