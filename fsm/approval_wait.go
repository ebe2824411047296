package fsm

import (
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// await queues a new deployment, and requests approvals if it needs any. It supersedes older deployments that wait. review is
// nil before format 14, and for a retry, which the leader reviews next.
func (c *change) await(env *Environment, d *Deployment, review *pb.ReviewValue) error {
	c.dequeue(env, d.ID)
	env.Waiting = append(env.Waiting, d.ID)
	d.TrialEnded = 0
	if c.meta.Format >= format.LayerGates {
		d.Head = d.Commit
		d.Evidence = nil
		d.AfterReplaced = false
		d.Corrected = ""
		if d.InitiatedBy != Watcher { // whoever retries a commit wants it, wherever the branch is
			d.Head = env.KnownHead()
		}
	}
	d.heldWhileWaiting = false
	d.Reverted = nil
	if d.Digest != env.ComparedHead {
		env.ComparedHead = ""
	}
	var err error
	if c.meta.Format < format.Reviews {
		err = c.requestApprovals(env, d, c.lostApprovals(env, d))
	} else {
		err = c.beginReview(env, d, review)
	}
	if err != nil {
		return err
	}
	c.deployments.put(d)
	return c.supersede(env, d)
}

// lostApprovals names the approvals of a deployment that a newer one is about to supersede, or returns "".
func (c *change) lostApprovals(env *Environment, newer *Deployment) string {
	for d := range c.waiting(env) {
		isLost := d.Ordinal < newer.Ordinal && d.State == AwaitingApproval && len(d.Approvals) > 0
		if isLost && c.meta.Format >= format.LayerHolds {
			return shorten("the approval of " + approvers(d) + " was for commit " + short(d.Commit) + ", which has other files")
		}
	}
	return ""
}

// isFirst reports whether the policy in a deployment's own version counts, because nothing is active yet.
func (c *change) isFirst(env *Environment, d *Deployment) bool {
	return c.meta.Format >= format.FirstPolicy && env.Active == nil && d.NextPolicy != nil
}

// approved reports whether a deployment has the required approvals or an override (I5).
func (d *Deployment) approved() bool {
	return d.Overridden || enoughApprovals(d.Approvals, d.Required)
}

// supersede supersedes the waiting deployments that are older than by. An approved deployment is superseded only by one
// that may begin itself.
//
// At a gate, the oldest one that can still pass keeps its place until a newer one begins. Otherwise a busy branch would
// never deploy anything.
func (c *change) supersede(env *Environment, by *Deployment) error {
	if c.meta.Format >= format.LayerGates && by.Gate() != nil {
		return c.supersedeAtGate(env, by)
	}
	first := c.oldestPassable(env, by)
	gated := by.Gate() != nil
	return c.supersedeWhere(env, by, func(known *Deployment) bool {
		approved := known.State == Pending && (known.Required > 0 || known.Overridden) && known.approved()
		replaceable := gated || !approved || (by.State == Pending && !c.rules().unreviewed(by))
		return known.Ordinal <= by.Ordinal && known.ID != first && replaceable
	})
}

// adoptPolicy puts a waiting deployment under the policy in effect. Another gate begins its trial anew.
func (c *change) adoptPolicy(env *Environment, d *Deployment) {
	before := d.Gate()
	d.Policy = effectivePolicy(c.meta.Settings, env, env.Name)
	d.First = c.isFirst(env, d)
	if gate := d.Gate(); c.meta.Format >= format.LayerGates && before != nil && (gate == nil || gate.Environment != before.Environment) {
		d.UpstreamStatus = nil
		d.Evidence = nil
		d.AfterReplaced = false
	}
	if gate := d.Gate(); gate == nil || before == nil || *gate != *before {
		d.TrialEnded = 0
	}
	d.InTrial = c.inTrial(d)
	c.updateUpstreamStatus(d)
}

// followPolicy puts the waiting deployments under the policy in effect, if that has changed.
func (c *change) followPolicy(env *Environment) {
	if c.meta.Format < format.Reviews {
		c.reviewApprovals(env)
		return
	}
	policy := effectivePolicy(c.meta.Settings, env, env.Name)
	for known := range c.waiting(env) {
		if known.Policy.same(policy) && known.First == c.isFirst(env, known) {
			continue
		}
		d := *known
		c.adoptPolicy(env, &d)
		if d.Review == nil { // approvals from before format 14 name no policy yet
			d.Approvals = nil
			d.suspended = nil
			d.Overridden = false
		}
		c.deployments.put(&d)
	}
}

// recount moves a waiting deployment to the state that its approvals give it. why says why it needs more of them, if it does.
func (c *change) recount(d *Deployment, why string) error {
	switch {
	case d.State == AwaitingApproval && d.approved():
		err := c.move(d, Pending, "approved by "+approvers(d))
		c.emitDeployment(d, Event{Kind: EventApproved, Actor: Watcher, Reason: "its earlier approvals count again"})
		return err
	case d.State == Pending && !d.approved():
		d.AwaitingSince = c.now()
		d.Reminded = false
		d.AskedAgain = shorten(why)
		return c.move(d, AwaitingApproval, d.AskedAgain)
	}
	return nil
}
