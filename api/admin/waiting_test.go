package admin

import (
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestWaitingForAWindow(t *testing.T) {
	zurich := "Europe/Zurich"
	hours := policy.Window{Days: []time.Weekday{time.Monday}, Start: 8 * 60, End: 16 * 60, TimeZone: zurich}
	census := hours
	census.Blackouts = []policy.Blackout{{
		From: time.Date(2026, 11, 22, 0, 0, 0, 0, time.UTC), To: time.Date(2026, 11, 24, 0, 0, 0, 0, time.UTC), Reason: "census",
	}}
	sunday := time.Date(2026, 11, 22, 12, 0, 0, 0, time.UTC)
	for _, test := range []struct {
		name    string
		window  policy.Window
		at      time.Time
		message string
		closed  bool
	}{
		{"no window", policy.Window{}, sunday, "", false},
		{"open", hours, sunday.Add(24 * time.Hour), "", false},
		{"closed", hours, sunday, "its window opens at 2026-11-23T07:00:00Z", true},
		{"blackout", census, sunday, "blackout (census); its window opens at 2026-11-30T07:00:00Z", true},
	} {
		t.Run(test.name, func(t *testing.T) {
			p := policy.Default("staging")
			p.Window = test.window
			canonical, err := p.Normalise()
			if err != nil {
				t.Fatal(err)
			}
			w, closed := windowOf(&fsm.Policy{Canonical: canonical}, test.at.UnixMilli())
			if closed != test.closed || w.message != test.message {
				t.Errorf("closed %v: %q", closed, w.message)
			}
			if closed && (w.code != "window" || w.until == 0) {
				t.Errorf("%+v", w)
			}
		})
	}
	if w, closed := windowOf(&fsm.Policy{Canonical: []byte("not a policy")}, 0); !closed || w.until != 0 {
		t.Errorf("a window that cannot be read is open: %+v", w)
	}
}

func TestWaitingForResumption(t *testing.T) {
	a := serve(t)
	id := a.node.Create("development", "roads")
	until := epoch.Add(time.Hour)
	a.node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "audit"}}})
	want := func(code, message string) {
		t.Helper()
		d := a.node.Store().State().Deployment(id)
		m := deploymentMessage(a.node.Store().State(), d)
		if m.GetWaitingCode() != code || !strings.HasPrefix(m.GetWaitingFor(), message) { // the policy of the test has no valid window
			t.Errorf("waits for %s: %q", m.GetWaitingCode(), m.GetWaitingFor())
		}
	}
	want("frozen", "the cluster is frozen by grace: audit")
	a.node.Call(&pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{Environment: "development", Reason: "census", UntilMs: until.UnixMilli()}}})
	want("paused", "development is paused by grace until "+until.Format(time.RFC3339)+": census; also: the cluster is frozen by grace: audit")
}

func TestPlanOfTheHead(t *testing.T) {
	a := serve(t)
	id := a.node.Deploy("roads")
	response, err := a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Environment: "development"})
	if err != nil {
		t.Fatal(err)
	}
	p := response.GetPlan()
	if response.GetDeployment() != nil || len(p.GetAdded())+len(p.GetModified())+len(p.GetRemoved()) > 0 || p.GetFromCommit() != p.GetToCommit() {
		t.Errorf("the head is deployed, and the plan is %v", response)
	}
	next := a.node.Create("development", "rivers")
	response, err = a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Environment: "development"})
	if err != nil || response.GetDeployment().GetId() != next {
		t.Errorf("the plan of what waits: %v, %v", response, err)
	}
	response, err = a.deployments.PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Id: id})
	if err != nil || response.GetDeployment().GetId() != id {
		t.Errorf("the plan of a deployment: %v, %v", response, err)
	}
}

func TestPlanSaysThatItsCommitFailedTheChecks(t *testing.T) {
	a := serve(t)
	for word, test := range map[string]struct {
		plan   string
		warned bool
	}{"unreadable": {"", true}, "planned": {`{"environment":"development","risk":"Low"}`, false}} {
		id := a.node.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
			Environment: "development", ExpectedSequence: a.node.Environment("development").Sequence, IdStem: "development-20260101-000000",
			Commit: admintest.Commit(word), Branch: "main", Problems: []string{"no title"}, ReasonCode: "invalid", Plan: []byte(test.plan),
		}}}).DeploymentID
		var want []string
		if test.warned {
			want = []string{id + " failed before it had a plan: its changes and its risk are not known"}
		}
		if got := a.plan(t, &pb.PlanDeploymentRequest{Id: id}).GetPlan().GetWarnings(); !slices.Equal(got, want) {
			t.Errorf("%s: %q", word, got)
		}
	}
}

func TestPoliciesWithoutAWindow(t *testing.T) {
	for _, p := range []*fsm.Policy{nil, {}} {
		if w, closed := windowOf(p, epoch.UnixMilli()); closed {
			t.Errorf("%+v waits: %s", p, w.message)
		}
	}
}

// A commit returns to earlier files, and a rollback puts those on hold while it waits, because readers cannot tell them
// from the version that it undoes.
func TestWaitingWithFilesThatAreSetAside(t *testing.T) {
	a := serve(t)
	first := a.node.Deploy("first")
	deploy := func(word string) string {
		id := a.node.CreateWithVisibleDigest("development", word, "the same digest")
		a.deploy(id)
		return id
	}
	faulty := deploy("faulty")
	deploy("newer")
	reverted := a.node.Lead(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{
		Environment: "development", ExpectedSequence: a.node.Environment("development").Sequence, IdStem: "development-20260101-000000",
		Commit: admintest.Commit("reverted"), Digest: a.node.Store().State().Deployment(faulty).Digest, Branch: "main",
	}}}).DeploymentID
	a.rollBack(first)

	state := a.node.Store().State()
	code, message := WaitsFor(state, state.Deployment(reverted))
	want := "it has the files of " + faulty + ", which are set aside (rolled_back): " +
		"fix them with a new commit, or run honua environment sync development --lift-hold"
	if code != "" || !strings.HasPrefix(message, want) {
		t.Errorf("%q: %q", code, message)
	}
}
