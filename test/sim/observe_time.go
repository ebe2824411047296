package sim

import "github.com/honua-io/honua-gitops/fsm"

// corrected checks that setting the replicated clock back changes nothing but times.
func (t *transition) corrected() {
	if t.next.Now() >= t.prev.Now() {
		t.broken("time", "the clock was to be set back, and went from %d to %d", t.prev.Now(), t.next.Now())
	}
	for _, name := range environmentNames {
		was := t.prev.Environment(name)
		is := t.next.Environment(name)
		if was == nil {
			continue
		}
		activeChanged := was.Active != nil && (is.Active.Index != was.Active.Index || is.Active.Digest != was.Active.Digest)
		if is.Sequence != was.Sequence || is.LastActivation != was.LastActivation || len(is.Waiting) != len(was.Waiting) || activeChanged {
			t.broken("I4", "more than the time of %s changed", name)
		}
	}
	t.audited()
}

// clockSlack is how inexact the clocks of a majority and the simulation's are, in milliseconds.
const clockSlack = 10_000

// standstill is in milliseconds. After a longer time without a leader, the next leader waits until it knows the right time.
// After a shorter one it does not wait, and its first entries may be behind by that much.
const standstill = 60_000

// expired checks that an approval expires only after its full time, whatever a minority of the clocks shows (I5).
func (t *transition) expired() {
	w := t.b.w
	for d := range waitingIn(t.next) {
		if was := t.prev.Deployment(d.ID); was == nil || was.State != fsm.AwaitingApproval {
			t.b.awaiting[d.ID] = max(min(w.now, d.AwaitingSince), w.now-standstill)
		}
	}
	id := t.payload.GetExpireApproval().GetDeploymentId()
	if id == "" || t.expiresRollback() || w.misled {
		return
	}
	d := t.prev.Deployment(id)
	if full := d.Policy.ApprovalTimeout; w.now-t.b.awaiting[id] < full-clockSlack {
		t.broken("I5", "the approval of %s expired after %d ms of %d", id, w.now-t.b.awaiting[id], full)
	}
}

// rollbackExpired checks that a rollback request does not expire early (I5). The timeout comes from the policy that was
// in effect at the time of the request.
func (t *transition) rollbackExpired() {
	w := t.b.w
	for _, name := range environmentNames {
		was := waitingRollback(t.prev, name)
		is := waitingRollback(t.next, name)
		if is != nil && (was == nil || was.ID != is.ID) {
			requested := max(min(w.now, is.Begun), w.now-standstill)
			t.b.rollbackExpires[name] = requested + fsm.PolicyInForce(t.next, name).ApprovalTimeout
		}
	}
	if !t.expiresRollback() || w.misled {
		return
	}
	name := t.payload.GetExpireApproval().GetEnvironment()
	if early := t.b.rollbackExpires[name] - w.now; early > clockSlack {
		t.broken("I5", "the approval of the rollback in %s expired %d ms early", name, early)
	}
}

// expiresRollback reports whether the command expires a rollback request. Such a command carries the id of the
// deployment that the rollback would undo.
func (t *transition) expiresRollback() bool {
	command := t.payload.GetExpireApproval()
	op := waitingRollback(t.prev, command.GetEnvironment())
	return op != nil && op.DeploymentID == command.GetDeploymentId()
}

// waitingRollback returns the rollback that awaits approval in an environment, or nil.
func waitingRollback(s *fsm.State, environment string) *fsm.Operation {
	env := s.Environment(environment)
	if env == nil || env.Operation == nil || !env.Operation.Gated {
		return nil
	}
	return env.Operation
}

// outlastsTrial checks that an approval does not expire during a gate's trial, and has its full time afterwards.
func (t *transition) outlastsTrial() {
	now := t.next.Now()
	for d := range waitingIn(t.next) {
		p := t.next.GateStatus(d, now)
		if t.b.gateDecided[d.ID] == 0 && (p.Open || p.Lost || p.Unfit) {
			t.b.gateDecided[d.ID] = min(now, t.b.w.now)
		}
	}
	d := t.prev.Deployment(t.payload.GetExpireApproval().GetDeploymentId())
	if d == nil || t.expiresRollback() || d.Gate() == nil || t.b.w.misled {
		return
	}
	t.b.w.count("gates: approvals expired")
	if decided := t.b.gateDecided[d.ID]; decided == 0 || now-decided < d.Policy.ApprovalTimeout-clockSlack {
		t.broken("gates", "the approval of %s expired at %d, and its trial ended at %d", d.ID, now, decided)
	}
}

// waitingIn yields the deployments that await approval.
func waitingIn(s *fsm.State) func(func(*fsm.Deployment) bool) {
	return func(yield func(*fsm.Deployment) bool) {
		for env := range s.Environments() {
			for _, id := range env.Waiting {
				if d := s.Deployment(id); d != nil && d.State == fsm.AwaitingApproval && !yield(d) {
					return
				}
			}
		}
	}
}
