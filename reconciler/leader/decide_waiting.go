package leader

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/review"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decideWaiting begins the newest deployment that may begin (I21), and ends waits for approval that took too long.
func decideWaiting(in Inputs, env *fsm.Environment, d *Decisions) {
	var ready, held *fsm.Deployment
	for _, id := range env.Waiting {
		waiting := in.State.Deployment(id)
		if waiting == nil {
			continue
		}
		if expires := waiting.ApprovalExpires(); expires > 0 {
			if in.ClockTrusted && in.Now >= expires {
				expire(env, id, d)
				return
			}
			remind(in, waiting, d)
			d.wakeAt(expires)
			continue
		}
		switch {
		case waiting.State != fsm.Pending:
		case mayBegin(in, waiting, d):
			ready = preferred(ready, waiting)
		case underReview(in, env, waiting):
			held = preferred(held, waiting)
		}
	}
	switch {
	case ready == nil:
	case ready.Overridden, in.headCurrent(env, ready) && preferred(ready, held) == ready:
		if hasCaptures(in, ready, d) {
			begin(in, env, ready.ID, d)
		}
	}
}

// decideTrials starts the approval timeouts of the deployments whose trials at a gate are over.
func decideTrials(in Inputs, env *fsm.Environment, d *Decisions) {
	for _, id := range env.Waiting {
		if due := in.State.TrialEnds(in.State.Deployment(id), in.Now); due > 0 {
			observe := &pb.Payload_ObserveGates{ObserveGates: &pb.ObserveGates{DueMs: due}}
			proposeAt(in, due, "trial/"+id, &pb.Payload{Command: observe}, d)
		}
	}
}

// preferred returns the one of two deployments that begins first. Either may be nil. That is the newer one, which supersedes
// the other.
func preferred(a, b *fsm.Deployment) *fsm.Deployment {
	if a == nil || (b != nil && b.Ordinal > a.Ordinal) {
		return b
	}
	return a
}

// underReview reports whether a deployment waits only for a Review, which is due in a moment.
func underReview(in Inputs, env *fsm.Environment, waiting *fsm.Deployment) bool {
	refusal := in.State.MayBeginAt(waiting, in.Now)
	switch {
	case refusal == nil:
		return false
	case refusal.Reason == fsm.CodeGate:
		opens := in.State.GateStatus(waiting, in.Now).Opens
		return waiting.AncestryUnknown(env) && opens > 0 && opens <= in.Now
	}
	return refusal.Reason == fsm.CodeStalePlan || refusal.Reason == fsm.CodeAncestryUnknown
}

func expire(env *fsm.Environment, id string, d *Decisions) {
	d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_ExpireApproval{ExpireApproval: &pb.ExpireApproval{
		Environment: env.Name, ExpectedSequence: env.Sequence, DeploymentId: id,
	}}})
}

// mayBegin checks the rules of the state machine, the tests at the gate, and the window of the policy. Only the leader checks
// the window, because that needs a calendar and a clock that is right.
func mayBegin(in Inputs, waiting *fsm.Deployment, d *Decisions) bool {
	if refusal := in.State.MayBeginAt(waiting, in.Now); refusal != nil {
		// Once its time has passed, only a short outage of the other environment keeps a gate closed. Its end wakes the
		// leader.
		if opens := in.State.GateStatus(waiting, in.Now).Opens; refusal.Reason == fsm.CodeGate && opens > in.Now {
			d.wakeAt(opens)
		}
		return false
	}
	if waiting.Overridden {
		return true
	}
	if awaitsTests(in.State, waiting) {
		return false
	}
	timed := waiting.Gate() != nil
	for _, p := range waiting.Policies() {
		if open, next := in.windows.evaluate(p, in.Now); !open {
			d.wakeAt(next)
			return false
		}
		timed = timed || in.windows.limited(p)
	}
	return in.ClockTrusted || !timed
}

// awaitsTests reports whether a deployment waits for a result. If a test has failed or is missing, its review asks a person.
func awaitsTests(state *fsm.State, waiting *fsm.Deployment) bool {
	return len(review.Awaited(review.Tests(state, waiting))) > 0
}

// begins returns the time at which the approved deployment that waits will begin, or 0 if that is not known or if there
// is none.
func begins(in Inputs, env *fsm.Environment) int64 {
	for _, id := range env.Waiting {
		if waiting := in.State.Deployment(id); waiting != nil && waiting.State == fsm.Pending {
			return in.windows.begins(in.State, env, waiting, in.Now)
		}
	}
	return 0
}
