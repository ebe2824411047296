package leader

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/policy"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// newMessageRig returns a rig whose settings have a target for notifications.
func newMessageRig(t *testing.T, events ...string) *rig {
	t.Helper()
	waits := policyOf(t, func(p *policy.Policy) { p.RequiresApproval = true })
	r := newRig(t, waits)
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
		PollIntervalMs: 30_000, Environments: []*pb.EnvironmentValue{{Name: "prod", Branch: "main", Policy: waits}},
		Notifications: []*pb.NotificationValue{{Name: "chat", Type: fsm.NotificationTeams, Url: "${HOOK}", Events: events}},
	}}}})
	return r
}

// The leader reminds people when three quarters of the wait for approval are over, once, and wakes up for it.
func TestDecideReminds(t *testing.T) {
	const wait = 3_600_000 // the approval timeout of development environments
	r := newMessageRig(t)
	r.create("c1", "one")
	r.in.Now += wait/4*3 - 500
	r.decides("wake 500")
	r.in.Now += 500
	r.decides("propose remind/"+r.env().Waiting[0]+" RemindApproval", "wake 2000")
	r.in.ClockTrusted = false
	r.decides("wake 2000")
	r.in.ClockTrusted = true
	r.carryOut()
	r.decides("wake 2000")
	r.in.Now += wait / 4
	r.decides("propose env/prod ExpireApproval", "wake 2000")
	others := newMessageRig(t, "failed") // nobody wants to be reminded
	others.create("c1", "one")
	others.in.Now += wait / 4 * 3
	others.decides("wake 2000")
}

// A leader that has just begun does not report a node that may still be starting.
func TestDecideReportsOutages(t *testing.T) {
	r := newRig(t)
	r.apply(&pb.Payload{Command: &pb.Payload_SetSettings{SetSettings: &pb.SetSettings{Settings: &pb.SettingsValue{
		Environments:  []*pb.EnvironmentValue{{Name: "prod", Branch: "main"}},
		Notifications: []*pb.NotificationValue{{Name: "chat", Type: fsm.NotificationTeams, Url: "${HOOK}", Events: []string{"node-lost"}}},
	}}}})
	r.apply(observe(&pb.ObserveNode{NodeId: "c", Incarnation: "c1"}))
	proposes := func() bool {
		return slices.ContainsFunc(r.decide().Proposals, func(p Proposal) bool { return p.Payload.GetObserveOutages() != nil })
	}
	r.in.Now += 3_600_000
	r.in.steadyAt = r.in.Now + 1
	if proposes() {
		t.Error("a new leader reports the node at once")
	}
	r.in.Now++
	if !proposes() {
		t.Error("the node is not reported")
	}
}

// The leader records the health of an environment once it has lasted for a minute, and wakes up for it.
func TestDecideReportsHealth(t *testing.T) {
	r := newMessageRig(t)
	r.create("c1", "one")
	r.apply(&pb.Payload{Command: &pb.Payload_Approve{Approve: &pb.ApproveCommand{DeploymentId: r.env().Waiting[0], Override: true, Reason: "r"}}})
	for _, verify := range []bool{false, true} {
		r.carryOut()
		r.answer(verify, true, "a", "b", "c")
		r.carryOut()
	}
	r.carryOut()
	active := r.env().Active
	for _, healthy := range []bool{false, true} {
		r.apply(observe(&pb.ObserveNode{NodeId: "a", Incarnation: "a1", Available: true, Format: fsm.FormatVersion, Serves: []*pb.ServedValue{
			{Environment: "prod", Epoch: active.Epoch, ActivationIndex: active.Index, Digest: active.Digest, Healthy: healthy},
		}}))
		if due := r.env().HealthDue(); due != r.in.Now+60_000 {
			t.Fatalf("healthy=%t is due at %d", healthy, due-r.in.Now)
		}
		r.in.Now += 60_000 - 500
		r.decides("wake 500")
		r.in.Now += 500
		r.decides("propose health/prod ReportHealth", "wake 2000")
		r.carryOut()
		r.decides("wake 2000")
	}
}
