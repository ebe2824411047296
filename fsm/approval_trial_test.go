package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func fiveMinuteTrialAndTimeout(p *pb.PolicyValue) {
	p.RequiresApproval = true
	p.ApprovalTimeoutMs = 5 * minute
	p.After.HealthyForMs = 5 * minute
}

func (g *layered) wantExpiry(id string, want int64) {
	g.t.Helper()
	if got := g.is(id, fsm.AwaitingApproval).ApprovalExpires(); got != want {
		g.t.Fatalf("the approval expires at %d, want %d", got, want)
	}
}

func TestReplayApprovalTimeoutStartsWhenTheGateFirstOpens(t *testing.T) {
	g := newLayered(t, fiveMinuteTrialAndTimeout)
	id := g.both(mistake)
	g.wantExpiry(id, g.deployment(id).AwaitingSince+5*minute)
	g.raise(sixthFormat)
	expire := func() fsm.Result {
		return g.lead(&pb.ExpireApproval{Environment: "production", ExpectedSequence: g.env("production").Sequence, DeploymentId: id})
	}
	g.watch(5*minute - 1)
	g.wantExpiry(id, 0)
	g.refused(expire(), fsm.ClassAborted, "not_expired")

	g.watch(1)
	expires := g.now + 5*minute
	g.wantExpiry(id, expires)
	g.advance(2 * minute) // without a leader, so the gate closes again
	g.watch(3 * minute)
	g.wantExpiry(id, expires)
	g.ok(expire())

	g.ok(g.submit("admin", &pb.RetryCommand{DeploymentId: id}))
	g.wantExpiry(id, 0)
}

func TestApprovalTimeoutStartsWhenTheGateCanNoLongerOpen(t *testing.T) {
	g := newLayered(t, fiveMinuteTrialAndTimeout)
	id := g.both(mistake)
	g.watch(minute)
	g.wantExpiry(id, 0)
	g.rollBackStaging("")
	g.watch(1)
	g.wantExpiry(id, g.now+5*minute)
}
