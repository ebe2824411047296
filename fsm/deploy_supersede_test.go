package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A newer deployment supersedes an older one, for every pair of states in which they can wait. Only an older one that
// was approved or overridden waits until the newer one may begin itself.
func TestSupersessionOfEveryPair(t *testing.T) {
	policy := plainPolicy()
	policy.MinimumRisk = pb.RiskValue_RISK_VALUE_HIGH
	policy.MinimumApprovers = 2
	override := &pb.ApproveCommand{Override: true, Reason: "r"}
	ways := map[string]struct {
		risk      pb.RiskValue
		approvers []string
		decision  *pb.ApproveCommand
		state     fsm.DeploymentState
		// decided means that somebody approved or overrode it.
		decided bool
	}{
		"needs no approval":          {pb.RiskValue_RISK_VALUE_LOW, nil, nil, fsm.Pending, false},
		"needs none, and overridden": {pb.RiskValue_RISK_VALUE_LOW, []string{"bea"}, override, fsm.Pending, true},
		"awaits approval":            {pb.RiskValue_RISK_VALUE_HIGH, nil, nil, fsm.AwaitingApproval, false},
		"lacks one approver":         {pb.RiskValue_RISK_VALUE_HIGH, []string{"bea"}, &pb.ApproveCommand{}, fsm.AwaitingApproval, false},
		"approved":                   {pb.RiskValue_RISK_VALUE_HIGH, []string{"bea", "cyd"}, &pb.ApproveCommand{}, fsm.Pending, true},
		"overridden":                 {pb.RiskValue_RISK_VALUE_HIGH, []string{"bea"}, override, fsm.Pending, true},
	}
	for olderName, older := range ways {
		for newerName, newer := range ways {
			t.Run(olderName+"; then: "+newerName, func(t *testing.T) {
				l := newLab(t, environment("production", policy))
				wait := func(commit, way string) string {
					w := ways[way]
					id := l.commit("production", commit, func(m *pb.CreateDeployment) { m.Risk = w.risk })
					for _, who := range w.approvers {
						l.ok(l.submit(who, &pb.ApproveCommand{DeploymentId: id, Override: w.decision.GetOverride(), Reason: w.decision.GetReason()}))
					}
					l.is(id, w.state)
					return id
				}
				first := wait("c1", olderName)
				second := wait("c2", newerName)
				want := fsm.Superseded
				if older.decided && newer.state == fsm.AwaitingApproval {
					want = older.state
				}
				if d := l.is(first, want); want == fsm.Superseded && d.SupersededBy != second {
					t.Errorf("superseded by %q", d.SupersededBy)
				}
			})
		}
	}
}

// A deployment that is approved or retried after a newer one was recorded does not supersede the newer one.
func TestOlderNeverSupersedesNewer(t *testing.T) {
	policy := plainPolicy()
	policy.MinimumRisk = pb.RiskValue_RISK_VALUE_HIGH
	l := newLab(t, environment("production", policy))
	risky := func(m *pb.CreateDeployment) { m.Risk = pb.RiskValue_RISK_VALUE_HIGH }
	older := l.commit("production", "c1", risky)
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: older}))
	newer := l.commit("production", "c2", risky)
	l.is(older, fsm.Pending)
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: older, Override: true, Reason: "now"}))
	l.is(older, fsm.Pending)
	l.is(newer, fsm.AwaitingApproval)
}

// A commit whose version waits already is not recorded once more, wherever that stands among those that wait.
func TestVersionThatWaitsAlready(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	first := l.commit("production", "c1")
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: first}))
	l.advance(second)
	l.commit("production", "c2")
	if waiting := l.env("production").Waiting; len(waiting) != 2 {
		t.Fatalf("%q wait", waiting)
	}
	l.refused(l.lead(l.creation("production", "c3", "c2")), fsm.ClassExists, "in_flight")
	other := l.creation("production", "c4", "c4")
	l.upload("c4")
	other.IdStem = "development"[:10] + other.GetIdStem()[10:]
	l.refused(l.lead(other), fsm.ClassInvalid, "bad_id")
}

// When the branch has the active version again, all waiting deployments are superseded.
func TestBranchReturnSupersedesAllWaitingDeployments(t *testing.T) {
	l := newLab(t)
	p := approvers(1)
	l.deploy("production", "c1")
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", p))}))
	approved := l.commit("production", "c2")
	l.poll("production", "c2", "c2")
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: approved}))
	l.advance(second)
	waiting := l.commit("production", "c3")
	l.poll("production", "c4", "c1")
	l.is(approved, fsm.Superseded)
	l.is(waiting, fsm.Superseded)
}
