package fsm

import (
	"cmp"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Before format 14, the state machine itself concludes why a deployment needs approval, and each event updates flags.

// requestApprovals requests approvals if the policy in effect requires them. Approvals count only for that policy. again says why
// earlier approvals do not count, or is "".
func (c *change) requestApprovals(env *Environment, d *Deployment, again string) error {
	c.adoptPolicy(env, d)
	d.AskedAgain = ""
	d.DecidedRisk = RiskNone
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

// approvalReasons says why a deployment needs approval under a policy: nil if
// it does not. It only compares the deployment with the policy's thresholds.
func approvalReasons(p *Policy, d *Deployment, afterRollback bool) []string {
	var reasons []string
	if p.RequiresApproval {
		reasons = append(reasons, ReasonPolicy)
	}
	if p.MinimumRisk != RiskNone && d.RiskToDecide() >= p.MinimumRisk {
		reasons = append(reasons, ReasonRisk)
	}
	if d.Rewritten && p.ApproveRewrite {
		reasons = append(reasons, ReasonRewritten)
	}
	if afterRollback && p.ApproveAfterRollback {
		reasons = append(reasons, ReasonAfterRollback)
	}
	hasHolds := d.Base != nil && d.Base.Holds > 0 // it was planned in format 13 or later
	if d.AfterReplaced && !hasHolds {
		reasons = append(reasons, ReasonAfterReplaced)
	}
	if d.Corrected != "" || (d.AfterReplaced && hasHolds) {
		reasons = append(reasons, ReasonCorrected)
	}
	if d.Held != "" {
		reasons = append(reasons, ReasonHeld)
	}
	if d.NewReading {
		reasons = append(reasons, ReasonNewReading)
	}
	return reasons
}

// lapseReason returns why the decisions about the earlier plan of a deployment do not hold for the new one, or "" if
// they do.
func (c *change) lapseReason(env *Environment, d *Deployment, newRisks []string) string {
	if len(newRisks) > 0 {
		return "the new plan has changes that the earlier one lacked: " + strings.Join(newRisks, "; ")
	}
	if d.Overridden {
		return ""
	}
	for _, reason := range reasonsUnder(d.Policies(), d, env.AfterRollback) {
		if !slices.Contains(d.ApprovalReasons, reason) {
			return "the new plan has another reason for an approval: " + reason
		}
	}
	for _, a := range slices.Concat(d.Approvals, d.suspended) {
		if involved, _ := c.involved(d, a.Approver); d.ForbidsAuthors() && (involved || d.ContributorsUnknown) {
			return a.Approver + " counts as a contributor to the new plan"
		}
	}
	return ""
}

// resetApprovals drops the approvals and the override of a deployment. If it needs approvals, the notification says why
// they are requested again.
func (c *change) resetApprovals(env *Environment, d *Deployment, why string) error {
	why = shorten(why)
	if len(d.Approvals) > 0 || d.Overridden {
		c.audit("deployment.approvals_lapsed", env.Name, d.ID, why, approvers(d))
	}
	d.Overridden = false
	if d.State == AwaitingApproval {
		if err := c.move(d, Pending, why); err != nil {
			return err
		}
	} else {
		c.appendHistory(d, d.State, PhaseNone, why)
	}
	return c.requestApprovals(env, d, why)
}

// clearReason is dropReasons for one reason that no longer applies. It has an audit record of its own, because the
// deployment may stay in its state (I16).
func (c *change) clearReason(env *Environment, d *Deployment, reason string) error {
	if c.meta.Format >= format.DroppedCommits {
		c.audit("deployment.approval_reason_cleared", env.Name, d.ID, reason, "")
	}
	return c.dropReasons(env, d)
}

// dropReasons forgets the reasons for an approval that a deployment does not have any more. Its approvals stay.
func (c *change) dropReasons(env *Environment, d *Deployment) error {
	d.ApprovalReasons = reasonsUnder(d.Policies(), d, env.AfterRollback)
	if len(d.ApprovalReasons) == 0 && c.meta.Format >= format.LayerHolds {
		d.Required = 0
	}
	if len(d.ApprovalReasons) > 0 || d.State != AwaitingApproval {
		return nil
	}
	d.Required = 0
	d.AskedAgain = ""
	const why = "it needs no approval any more"
	if err := c.move(d, Pending, why); err != nil {
		return err
	}
	c.emitDeployment(d, Event{Kind: EventApproved, Actor: Watcher, Reason: why})
	return nil
}

// reviewReplacement requests an approval when a deployment's time at the gate is over and the other environment has
// replaced one of its changes. It ends the request if that environment returns to them.
func (c *change) reviewReplacement(env *Environment, d *Deployment) error {
	switch {
	case c.meta.Format >= format.Reviews:
	case c.rules().gateStatus(d, c.now()).Asks:
		d.AfterReplaced = true
		return c.resetApprovals(env, d, d.Gate().Environment+" replaced "+strings.Join(d.Evidence.ReplacedNames(), ", ")+" before the time was over")
	case d.AfterReplaced && d.Evidence != nil && len(d.Evidence.Replaced) == 0:
		d.AfterReplaced = false
		return c.clearReason(env, d, ReasonAfterReplaced)
	}
	return nil
}

// reviewReplan decides whether the approvals of a replaced plan still count (I5).
func (c *change) reviewReplan(env *Environment, d *Deployment, command *pb.ReplanDeployment) error {
	if c.meta.Format >= format.LayerHolds {
		noteHeld(env, d)
	}
	c.corrections = []*pb.CorrectionValue{command.GetCorrection()}
	if correction := c.newCorrection(d); correction != nil {
		d.Corrected = correction.GetDigest()
		return c.resetApprovals(env, d, correction.GetSummary())
	}
	if why := c.lapseReason(env, d, command.GetNewRisks()); why != "" {
		return c.resetApprovals(env, d, why)
	}
	return c.dropReasons(env, d)
}

// keptAtGateBeforeFormat14 returns the oldest deployment that can still pass unaided, and the newest approved one. If none is
// approved, that place goes to the oldest that will need an approval because it was replaced.
func (c *change) keptAtGateBeforeFormat14(env *Environment) []string {
	var unaided, approved, replaced string
	for _, d := range slices.SortedFunc(c.waiting(env), byOrdinal) {
		p := c.rules().gateStatus(d, c.now())
		corrected := c.newCorrection(d) != nil // this command will drop its approvals
		needsNewApproval := corrected || (d.State != Pending && (d.AfterReplaced || d.Corrected != "" || d.heldWhileWaiting))
		switch {
		case p.Lost || p.Unfit || p.Hold != nil:
		case p.Replaced || needsNewApproval:
			replaced = cmp.Or(replaced, d.ID)
		default:
			unaided = cmp.Or(unaided, d.ID)
		}
		if !corrected && d.State == Pending && (d.Required > 0 || d.Overridden) {
			approved = d.ID
		}
	}
	return []string{unaided, cmp.Or(approved, replaced)}
}

// clearFlags removes from a deployment what the formats before 14 have concluded about it.
func (d *Deployment) clearFlags() {
	d.Held = ""
	d.heldWhileWaiting = false
	d.Corrected = ""
	d.AfterReplaced = false
	d.Reverted = nil
	d.suspended = nil
}
