package fsm_test

import (
	"bytes"
	"fmt"
	"slices"
	"strings"
	"testing"

	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/review/reviewtest"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// lab is a log that one test writes, and the state that it leads to. Its clock
// moves only when the test says so.
type lab struct {
	t     testing.TB
	state *fsm.State
	index uint64
	term  uint64
	now   int64
	// calls numbers the callers' request ids.
	calls int
	// history holds every entry, for replays.
	history []fsm.Entry
	// ownReviews means that the test writes the reviews and the lists of refusals itself.
	ownReviews bool
}

// These are the early formats, for tests of their replay.
const (
	firstFormat = iota + 1
	secondFormat
	thirdFormat
	fourthFormat
	fifthFormat
	sixthFormat
)

// twelfthFormat is that of release 0.12.
const twelfthFormat = 12

// start is when every lab begins, Unix milliseconds.
const start = 1_700_000_000_000

const (
	second = int64(1000)
	minute = int64(60_000)
	hour   = int64(3_600_000)
)

// empty returns a lab without a cluster.
func empty(t testing.TB) *lab {
	t.Helper()
	return &lab{t: t, state: fsm.New(), term: 1, now: start}
}

// newLab returns a cluster of the voters a, b and c with the given
// environments. If there are none, it has the environment "production" on
// branch main.
func newLab(t testing.TB, environments ...*pb.EnvironmentValue) *lab {
	t.Helper()
	l := empty(t)
	if len(environments) == 0 {
		environments = []*pb.EnvironmentValue{environment("production", plainPolicy())}
	}
	l.ok(l.lead(&pb.InitCluster{ClusterId: "id", ClusterName: "lab", Settings: settings(environments...), SettingsDigest: "file-1"}))
	for _, id := range []string{"a", "b", "c"} {
		l.ok(l.lead(&pb.RegisterNode{NodeId: id, Incarnation: id + "1", Voter: true}))
	}
	l.found()
	return l
}

// found ends the founding of a cluster, which enables the newest format. In a test whose name begins with TestReplay, the
// cluster stays in format 1, so that the test can write what earlier releases have left in their logs. In one whose name begins
// with TestFormat13, it has not finished its upgrade from that format.
func (l *lab) found() {
	l.t.Helper()
	switch {
	case strings.HasPrefix(l.t.Name(), "TestReplay"):
	case strings.HasPrefix(l.t.Name(), "TestFormat13"):
		l.raise(format.LayerHolds)
	default:
		l.raise(format.Newest)
	}
}

// raise enables a format, unless that or a later one is enabled already.
func (l *lab) raise(next uint32) {
	l.t.Helper()
	if l.state.FormatEnabled(next) {
		return
	}
	for node := range l.state.Nodes() {
		l.ok(l.lead(&pb.ObserveNode{NodeId: node.ID, Incarnation: node.Incarnation, Available: true, Version: "v", Format: next}))
	}
	l.ok(l.lead(&pb.RaiseFormat{Format: next}))
}

func settings(environments ...*pb.EnvironmentValue) *pb.SettingsValue {
	return &pb.SettingsValue{RepositoryUrl: "file:///config", PollIntervalMs: 30_000, Environments: environments}
}

func environment(name string, policy *pb.PolicyValue) *pb.EnvironmentValue {
	return &pb.EnvironmentValue{Name: name, Branch: "main", Policy: policy}
}

// plainPolicy returns a policy that needs no approval and has automatic rollbacks.
func plainPolicy() *pb.PolicyValue {
	return &pb.PolicyValue{AutoRollback: true, Canonical: []byte("plain")}
}

// approvers returns a policy that needs a number of approvers.
func approvers(n uint32) *pb.PolicyValue {
	return &pb.PolicyValue{
		RequiresApproval: true, MinimumApprovers: n, ForbidAuthorApproval: true, AutoRollback: true,
		ApprovalTimeoutMs: 24 * hour, Canonical: fmt.Appendf(nil, "approvers=%d", n),
	}
}

// wrap puts a command into the payload's field of its type.
func wrap(command proto.Message) *pb.Payload {
	payload := &pb.Payload{}
	m := payload.ProtoReflect()
	for field := range fields(m) {
		if field.Message().FullName() == command.ProtoReflect().Descriptor().FullName() {
			m.Set(field, protoreflect.ValueOfMessage(command.ProtoReflect()))
			return payload
		}
	}
	panic("not a command: " + string(command.ProtoReflect().Descriptor().FullName()))
}

// fields yields the fields of every kind of command.
func fields(m protoreflect.Message) func(func(protoreflect.FieldDescriptor) bool) {
	all := m.Descriptor().Oneofs().ByName("command").Fields()
	return func(yield func(protoreflect.FieldDescriptor) bool) {
		for i := range all.Len() {
			if !yield(all.Get(i)) {
				return
			}
		}
	}
}

// lead applies a command of the leader's control loop.
func (l *lab) lead(command proto.Message) fsm.Result {
	l.t.Helper()
	return l.apply(fsm.Header{Proposer: "a", Term: l.term, ProposedAt: l.now}, command)
}

// submit applies a command of a caller, with a request id of its own.
func (l *lab) submit(who string, command proto.Message) fsm.Result {
	l.t.Helper()
	l.calls++
	return l.request(who, fmt.Sprintf("request-%d", l.calls), command)
}

// request applies a command of a caller with a given request id, issued now.
func (l *lab) request(who, id string, command proto.Message) fsm.Result {
	l.t.Helper()
	return l.apply(fsm.Header{
		RequestID: id, IssuedAt: l.now, Proposer: "a", ProposedAt: l.now,
		Caller: &pb.Caller{Identity: who, Authentication: "token", Source: "192.0.2.7"},
	}, command)
}

func (l *lab) apply(h fsm.Header, command proto.Message) fsm.Result {
	l.t.Helper()
	if l.ownReviews {
		return l.applyAsIs(h, wrap(command))
	}
	result := l.applyAsIs(h, reviewtest.Complete(l.state, wrap(proto.Clone(command))))
	var leader reviewtest.Leader
	for next := leader.Next(l.state); next != nil; next = leader.Next(l.state) {
		l.ok(l.applyAsIs(fsm.Header{Proposer: "a", Term: l.term, ProposedAt: l.now}, next))
	}
	return result
}

func (l *lab) applyAsIs(h fsm.Header, payload *pb.Payload) fsm.Result {
	l.t.Helper()
	data, err := fsm.Encode(h, payload)
	if err != nil {
		l.t.Fatal(err)
	}
	return l.entry(data)
}

// entry applies raw data and checks what must hold after every entry.
func (l *lab) entry(data []byte) fsm.Result {
	l.t.Helper()
	l.index++
	e := fsm.Entry{Index: l.index, Term: l.term, Data: data}
	before := l.state
	records := l.records()
	if err := fsm.Rehearse(before, e); err != nil {
		l.t.Fatalf("the leader would refuse it: %v", err)
	}
	next, result, err := fsm.Apply(before, e)
	if err != nil {
		l.t.Fatalf("the state machine halted: %v", err)
	}
	if !bytes.Equal(l.records(), records) {
		l.t.Fatal("Apply changed the state that it was given: readers have it")
	}
	if l.index <= 200 {
		l.another(before, next, e)
	}
	l.history = append(l.history, e)
	l.state = next
	l.check(before)
	return result
}

// another executes the same command again on the state before, at another time, like a leader that tries a command
// before it proposes it. This must not change any record of the state that the first execution made.
func (l *lab) another(before, next *fsm.State, e fsm.Entry) {
	l.t.Helper()
	records := recordsOf(l.t, next)
	if _, _, err := fsm.Apply(before, fsm.Entry{Index: e.Index, Term: e.Term, Data: fsm.Restamp(e.Data, l.now+1)}); err != nil {
		l.t.Fatal(err)
	}
	if !bytes.Equal(recordsOf(l.t, next), records) {
		l.t.Fatal("two states that come of the same one share what is written to")
	}
}

func recordsOf(t testing.TB, s *fsm.State) []byte {
	t.Helper()
	var out bytes.Buffer
	if err := fsm.WriteSnapshot(&out, s); err != nil {
		t.Fatal(err)
	}
	return out.Bytes()
}

// records returns the encoded records of the state as they are now, and not as they were when its hash was computed. In
// long tests it returns nil, to save time.
func (l *lab) records() []byte {
	if l.index > 200 {
		return nil
	}
	return recordsOf(l.t, l.state)
}

// check compares the state with the one before, and checks what must be true after every entry.
func (l *lab) check(before *fsm.State) {
	l.t.Helper()
	for env := range l.state.Environments() {
		was := before.Environment(env.Name)
		if was == nil || was == env {
			continue
		}
		if env.LastActivation < was.LastActivation || env.Sequence < was.Sequence {
			l.t.Fatalf("I4: environment %s went back from activation %d, sequence %d to %d, %d",
				env.Name, was.LastActivation, was.Sequence, env.LastActivation, env.Sequence)
		}
		for d := range l.state.Deployments(env.Name) {
			if known := before.Deployment(d.ID); known != d {
				l.checkHistory(known, d)
			}
		}
	}
}

// ways is the table of transitions in the manual. A deployment that completed
// once becomes Completed again when a rollback activates its version, whatever
// happened since. One that the branch comes back to begins again.
var ways = map[fsm.DeploymentState][]fsm.DeploymentState{
	fsm.StateNone:        {fsm.Pending, fsm.Failed},
	fsm.Pending:          {fsm.AwaitingApproval, fsm.Applying, fsm.Superseded, fsm.Failed},
	fsm.AwaitingApproval: {fsm.Pending, fsm.Superseded, fsm.Failed},
	fsm.Applying:         {fsm.Completed, fsm.Failed, fsm.RolledBack, fsm.Pending},
	fsm.Completed:        {fsm.RolledBack, fsm.Pending},
	fsm.Failed:           {fsm.Pending, fsm.RolledBack, fsm.Completed},
	fsm.RolledBack:       {fsm.Pending, fsm.Completed},
	fsm.Superseded:       {fsm.Completed, fsm.Pending, fsm.RolledBack},
}

func (l *lab) checkHistory(before, after *fsm.Deployment) {
	l.t.Helper()
	lines := after.History
	if before != nil {
		lines = lines[min(len(before.History), len(lines)):]
	}
	for _, line := range lines {
		if after.Imported {
			break
		}
		if line.From != line.To && !slices.Contains(ways[line.From], line.To) {
			l.t.Fatalf("deployment %s went from %s to %s", after.ID, line.From, line.To)
		}
	}
	if last := after.History[len(after.History)-1]; last.To != after.State {
		l.t.Fatalf("deployment %s is %s, its history ends with %s", after.ID, after.State, last.To)
	}
}

// ok fails the test if a command was refused.
func (l *lab) ok(r fsm.Result) fsm.Result {
	l.t.Helper()
	if err := r.Err(); err != nil {
		l.t.Fatalf("refused: %v (%s)", err, r.Refusal.Reason)
	}
	return r
}

// refused fails the test unless a command was refused for a reason.
func (l *lab) refused(r fsm.Result, class fsm.Class, reason fsm.Code) {
	l.t.Helper()
	if r.Refusal == nil {
		l.t.Fatalf("it was done; want the refusal %s", reason)
	}
	if r.Refusal.Class != class || r.Refusal.Reason != reason {
		l.t.Fatalf("refused as %s %s (%s), want %s %s", r.Refusal.Class, r.Refusal.Reason, r.Refusal.Message, class, reason)
	}
	if r.Refusal.Message == "" {
		l.t.Fatal("the refusal says nothing to a person")
	}
}

// advance moves the clock by a number of milliseconds.
func (l *lab) advance(ms int64) { l.now += ms }

// newTerm elects another leader.
func (l *lab) newTerm() { l.term++ }
