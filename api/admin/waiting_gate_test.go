package admin

import (
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestProgressInWords(t *testing.T) {
	for _, test := range []struct {
		done, whole time.Duration
		want        string
	}{
		{3*time.Hour + 59*time.Minute, 24 * time.Hour, "3 of 24 hours"},
		{0, 7 * 24 * time.Hour, "0 of 7 days"},
		{30 * time.Minute, time.Hour, "30 of 60 minutes"},
		{30 * time.Minute, 90 * time.Minute, "30 of 90 minutes"},
		{3 * time.Second, 20 * time.Second, "3 of 20 seconds"},
		{0, 1500 * time.Millisecond, "0 of 2 seconds"},
	} {
		if got := progress(test.done.Milliseconds(), test.whole.Milliseconds()); got != test.want {
			t.Errorf("%v of %v: %q, not %q", test.done, test.whole, got, test.want)
		}
	}
}

// A contributor whom nobody can match with an identity is named, because this person's own approval would count.
func TestUnidentifiedContributors(t *testing.T) {
	a := serve(t)
	id := a.node.Create("production", "roads") // by Ada, in an environment that forbids contributors to approve
	unidentified := func() bool {
		state := a.node.Store().State()
		return deploymentMessage(state, state.Deployment(id)).GetContributions()[0].GetUnidentified()
	}
	if !unidentified() {
		t.Error("nobody is told that Ada is unknown here")
	}
	a.node.Apply(fsm.Header{Caller: &pb.Caller{Identity: "ADA@example.com", Authentication: "token"}}, &pb.Payload{Command: &pb.Payload_Pause{
		Pause: &pb.PauseCommand{Environment: "development", Reason: "tests"},
	}})
	if unidentified() {
		t.Error("Ada is in the audit")
	}
}

// What waits is listed, the oldest first, not only the newest.
func TestEnvironmentListsWaitingDeployments(t *testing.T) {
	a := serve(t)
	faulty := a.node.Create("production", "faulty")
	a.node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: "production", Reason: "weekend"}}})
	a.node.Call(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: faulty}}})
	fixed := a.node.Create("production", "fixed")
	state := a.node.Store().State()
	waiting := environmentMessage(state, state.Environment("production"), nil).GetWaiting()
	if len(waiting) != 2 || waiting[0].GetId() != faulty || waiting[0].GetWaitingCode() != "paused" || waiting[1].GetId() != fixed {
		t.Errorf("%v", waiting)
	}
}

// A rollback without a target does not replace the version that is served while another one is staged.
func TestRollbackBeforeActivation(t *testing.T) {
	a := serve(t)
	a.node.Deploy("first")
	good := a.node.Deploy("good")
	hangs := a.node.Create("development", "hangs")
	a.node.Lead(&pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: &pb.BeginStaging{
		Environment: "development", ExpectedSequence: a.node.Environment("development").Sequence, DeploymentId: hangs,
		Participants: []*pb.ParticipantValue{{NodeId: "n1", Incarnation: "i1"}}, Voters: []string{"n1"},
	}}})
	_, err := pb.NewDeploymentServiceClient(a.conn).RollbackDeployment(t.Context(), &pb.RollbackDeploymentRequest{
		RequestId: "request-rollback", Environment: "development", Reason: "it hangs",
	})
	if status.Code(err) != codes.FailedPrecondition || !strings.Contains(err.Error(), "honua deployment cancel "+hangs) {
		t.Errorf("%v", err)
	}
	if env := a.node.Environment("development"); env.Active.DeploymentID != good || env.Operation.DeploymentID != hangs {
		t.Errorf("%+v", env)
	}
}

// A gate that opens automatically says when. One that does not says what keeps the other environment, and its code
// tells the command line and the console that somebody has to act.
func TestClosedGates(t *testing.T) {
	for _, test := range []struct {
		name          string
		change        func(gated)
		code, message string
	}{
		{"on its way", func(gated) {}, "gate", "waits for development to serve commit 6e65770"},
		{"paused", func(g gated) { g.pause(0) }, "gate_closed", "waits for development to serve commit 6e65770, and development is paused by grace: holidays"},
		{"paused for a while", func(g gated) { g.pause(24 * time.Hour) }, "gate", "and development is paused by grace until 2026-11-22T14:30:22Z: holidays"},
		{"healthy", func(g gated) { g.serve(); g.stayHealthy(time.Hour) }, "gate", "waits for development: healthy for 1 of 2 hours"},
		{"broken for a moment", func(g gated) { g.serve(); g.health(false) }, "gate", "waits for development: healthy for 0 of 2 hours"},
		{"broken", func(g gated) { g.serve(); g.health(false); g.Advance(time.Hour); g.health(false) },
			"gate_closed", "waits for development, which is Degraded: node n1: the table is gone"},
		{"held", func(g gated) {
			g.Call(&pb.Payload{Command: &pb.Payload_Cancel{Cancel: &pb.CancelCommand{DeploymentId: g.waiting("development"), Reason: "no"}}})
		}, "gate_closed", "which refused or rolled back this version of new"},
		{"on another branch", func(g gated) { g.Gate("develop", 2*time.Hour) }, "gate_closed", "waits for development, which is not an environment of this branch"},
	} {
		t.Run(test.name, func(t *testing.T) {
			g := gated{admintest.New(t)}
			g.Gate("main", 2*time.Hour)
			g.Push("new")
			test.change(g)
			state := g.Store().State()
			if code, message := WaitsFor(state, state.Deployment(g.waiting("production"))); code != test.code || !strings.Contains(message, test.message) {
				t.Errorf("%s: %s", code, message)
			}
		})
	}
}

// What keeps an environment from serving a commit is the first deployment that waits for somebody.
func TestBlockerOfAnEnvironment(t *testing.T) {
	n := admintest.New(t)
	approval := n.Create("production", "new")
	window := n.Create("development", "new")
	for _, test := range []struct {
		name    string
		waiting []string
		op      *fsm.Operation
		want    string
	}{
		{"nothing", nil, nil, ""},
		{"an approval, after a deployment that is not known any more", []string{"gone", approval}, nil, ", where deployment " + approval + " awaits approval"},
		{"a window", []string{window}, nil, ", where deployment " + window + " waits: the window of its policy cannot be read"},
		{"a rollback", nil, &fsm.Operation{Gated: true, DeploymentID: window}, ", where the rollback of " + window + " awaits approval"},
		{"a rollback that goes on", nil, &fsm.Operation{DeploymentID: window}, ""},
	} {
		state := n.Store().State()
		env := *state.Environment("development")
		env.Waiting = test.waiting
		env.Operation = test.op
		if got, blocked := blockerOf(state, &env); !strings.HasPrefix(got, test.want) || (test.want == "" && got != "") || blocked {
			t.Errorf("%s: %q, %t", test.name, got, blocked)
		}
	}
}

// Resuming an environment does not repair it, so the reason names both the failure and the pause.
func TestPauseHidesNoFailure(t *testing.T) {
	n := admintest.New(t)
	repair := n.Create("development", "new")
	tomorrow := admintest.Epoch.Add(24 * time.Hour).UnixMilli()
	for _, test := range []struct {
		name        string
		until       int64
		waiting     []string
		needsAction bool
	}{
		{"a pause without an end", 0, []string{repair}, true},
		{"the failure outlasts the pause", tomorrow, nil, true},
		{"a deployment starts after the pause", tomorrow, []string{repair}, false},
	} {
		state := n.Store().State()
		env := *state.Environment("development")
		env.Health = fsm.Unhealthy
		env.HealthMessage = "the table is gone"
		env.Pause = &fsm.Pause{Actor: "grace", Reason: "holidays", Until: test.until}
		env.Waiting = test.waiting
		const want = ", which is Unhealthy: the table is gone, and development is paused by grace"
		if got, needsAction := blockerOf(state, &env); !strings.HasPrefix(got, want) || needsAction != test.needsAction {
			t.Errorf("%s: %q, %t", test.name, got, needsAction)
		}
	}
}

// gated is a cluster whose production waits for development.
type gated struct{ *admintest.Node }

func (g gated) waiting(environment string) string { return g.Environment(environment).Waiting[0] }

func (g gated) pause(length time.Duration) {
	m := &pb.PauseCommand{Environment: "development", Reason: "holidays"}
	if length > 0 {
		m.UntilMs = admintest.Epoch.Add(length).UnixMilli()
	}
	g.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: m}})
}

func (g gated) serve() {
	g.Stage("development", g.waiting("development"))
	g.Finish("development")
}

// stayHealthy lets time pass with frequent log entries, because time without a leader does not count at a gate.
func (g gated) stayHealthy(length time.Duration) {
	const step = 5 * time.Second
	for range length / step {
		g.Advance(step)
		g.health(true)
	}
}

// health lets the node report whether it can read the data of development.
func (g gated) health(good bool) {
	a := g.Environment("development").Active
	g.Lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
		NodeId: "n1", Incarnation: "i1", Available: true, Format: fsm.FormatVersion, Serves: []*pb.ServedValue{{
			Environment: "development", Epoch: a.Epoch, ActivationIndex: a.Index, Digest: a.Digest, Healthy: good, Message: "the table is gone",
		}},
	}}})
}

func TestWhyAGateWithEvidenceIsClosed(t *testing.T) {
	for _, test := range []struct {
		name          string
		change        func(d *fsm.Deployment, development, production *fsm.Environment)
		code, message string
	}{
		{"time is left", func(*fsm.Deployment, *fsm.Environment, *fsm.Environment) {}, "gate", "waits for development: healthy for 0 of 2 hours"},
		{"replaced", func(d *fsm.Deployment, _, _ *fsm.Environment) {
			d.Evidence.Replaced = []fsm.Replacement{{Name: "roads"}}
		}, waitGateClosed, "where roads changed again during the trial"},
		{"rejected", func(d *fsm.Deployment, _, _ *fsm.Environment) { d.Evidence.Rejected = []string{"roads"} }, waitGateClosed, "which refused or rolled back this version of roads"},
	} {
		g := gated{admintest.NewInFormat(t, format.LayerHolds)} // later, a replacement is a reason for approval
		g.Gate("main", 2*time.Hour)
		id := g.Push("new")
		g.serve()
		state := g.Store().State()
		d := state.Deployment(id)
		d.Evidence = &fsm.Evidence{Since: state.Now()}
		test.change(d, state.Environment("development"), state.Environment("production"))
		if w := gateOf(state, d); w.code != test.code || !strings.Contains(w.message, test.message) || (test.code == "gate" && w.until != state.Now()+2*time.Hour.Milliseconds()) {
			t.Errorf("%s: %+v", test.name, w)
		}
	}
}

// The end of a trial is shown to those without a role in the other environment only where the message says as much.
func TestGateStatusHasTheTrial(t *testing.T) {
	g := gated{admintest.New(t)}
	g.Gate("main", 2*time.Hour)
	id := g.Push("new")
	g.serve()
	state := g.Store().State()
	d := state.Deployment(id)
	status := func(hidden bool) *pb.GateStatus {
		m := &pb.Deployment{Id: id}
		addDecision(m, state, d)
		hideGateReason(m, state, func(string) bool { return hidden })
		return m.GetGate()
	}
	d.Evidence = &fsm.Evidence{Since: state.Now()}
	end := time.UnixMilli(state.Now()).Add(2 * time.Hour)
	if got := status(true); got.GetWaitingCode() != "gate" || got.GetTrialSeconds() != 7200 || !got.GetTrialEndsAt().AsTime().Equal(end) {
		t.Errorf("during the trial: %v", got)
	}

	d.Gate().HealthyFor = 0
	state.Environment("development").DegradedSince = state.Now()
	if status(false).GetTrialEndsAt() == nil || status(true).GetTrialEndsAt() != nil {
		t.Errorf("while development ails, its viewers get %v, and others %v", status(false), status(true))
	}
}
