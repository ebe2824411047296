package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// await queues a new deployment, and requests approvals if it needs any. It supersedes older deployments that wait.
func (c *change) await(env *Environment, d *Deployment) error {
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
	if err := c.requestApprovals(env, d, c.lostApprovals(env, d)); err != nil {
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

// requestApprovals requests approvals if the policy in effect requires them. Approvals count only for that policy. again says why
// earlier approvals do not count, or is "".
func (c *change) requestApprovals(env *Environment, d *Deployment, again string) error {
	before := d.Gate()
	d.Policy = effectivePolicy(c.meta.Settings, env, env.Name)
	d.First = c.isFirst(env, d)
	d.AskedAgain = ""
	d.DecidedRisk = RiskNone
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
	d.Approvals = nil
	d.AwaitingSince = 0
	d.Reminded = false
	d.suspended = nil
	noteHeld(env, d)
	d.ApprovalReasons = reasonsUnder(d.Policies(), d, env.AfterRollback)
	d.Required = 0
	if len(d.ApprovalReasons) == 0 || d.Overridden {
		return nil
	}
	d.Required = requiredApprovals(env, d)
	d.AwaitingSince = c.now()
	if c.meta.Format >= format.Replanning {
		d.AskedAgain = cmp.Or(again, d.Held)
	}
	return c.move(d, AwaitingApproval, "approval is needed: "+strings.Join(d.ApprovalReasons, ", "))
}

// requiredApprovals returns the highest number of approvers among the policies that have a reason for an approval.
func requiredApprovals(env *Environment, d *Deployment) (required uint32) {
	for _, p := range d.Policies() {
		if len(approvalReasons(p, d, env.AfterRollback)) > 0 {
			required = max(required, p.requiredApprovers())
		}
	}
	return required
}

// isFirst reports whether the policy in a deployment's own version counts, because nothing is active yet.
func (c *change) isFirst(env *Environment, d *Deployment) bool {
	return c.meta.Format >= format.FirstPolicy && env.Active == nil && d.NextPolicy != nil
}

// reasonsUnder returns the reasons for an approval that any of the policies has.
func reasonsUnder(policies []*Policy, d *Deployment, afterRollback bool) []string {
	var reasons []string
	for _, p := range policies {
		for _, reason := range approvalReasons(p, d, afterRollback) {
			if !slices.Contains(reasons, reason) {
				reasons = append(reasons, reason)
			}
		}
	}
	return reasons
}

// reviewApprovals requests new approvals for waiting deployments, if the policy in effect has changed or now yields another
// reason.
func (c *change) reviewApprovals(env *Environment) {
	policy := effectivePolicy(c.meta.Settings, env, env.Name)
	for known := range c.waiting(env) {
		if known.Overridden {
			continue
		}
		d := *known
		d.Policy = policy
		d.First = c.isFirst(env, known)
		reasons := reasonsUnder(d.Policies(), known, env.AfterRollback)
		d = *known
		if known.Policy.same(policy) && known.First == c.isFirst(env, known) && approvalsStillCount(reasons, known.ApprovalReasons) {
			if len(reasons) != len(known.ApprovalReasons) {
				d.ApprovalReasons = reasons
				c.deployments.put(&d)
			}
			continue
		}
		if d.State == AwaitingApproval {
			if c.move(&d, Pending, "the policy changed") != nil {
				continue
			}
		}
		if c.requestApprovals(env, &d, "the policy changed") == nil {
			c.deployments.put(&d)
		}
	}
}

// approvalsStillCount reports whether the earlier approvals still count: there must be no new reason for approval, and
// not all reasons may be gone.
func approvalsStillCount(reasons, before []string) bool {
	for _, reason := range reasons {
		if !slices.Contains(before, reason) {
			return false
		}
	}
	return len(reasons) > 0 || len(before) == 0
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
		replaceable := gated || !approved || by.State == Pending
		return known.Ordinal <= by.Ordinal && known.ID != first && replaceable
	})
}
