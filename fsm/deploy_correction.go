package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// An approval covers the head as it was at that moment, and counts only while the head corrects the deployment in the same
// way (I21). So a head that comes and goes between two polls makes no difference.

// maxSuspended limits the approvals that a deployment keeps for other heads.
const maxSuspended = 100

// correct applies the command's corrections to the waiting deployments.
func (c *change) correct(env *Environment) error {
	if c.meta.Format < format.LayerHolds {
		return c.correctBeforeFormat13(env)
	}
	for known := range c.waiting(env) {
		d := *known
		if err := c.setCorrection(env, &d, c.correctionOf(known)); err != nil {
			return err
		}
		c.deployments.put(&d)
	}
	return nil
}

// correctionOf returns the command's correction of a deployment, or nil.
func (c *change) correctionOf(d *Deployment) *pb.CorrectionValue {
	for _, correction := range c.corrections {
		if correction.GetDeploymentId() == d.ID {
			return correction
		}
	}
	return nil
}

// newCorrection returns the command's correction of a deployment, unless a new approval was already requested for it.
func (c *change) newCorrection(d *Deployment) *pb.CorrectionValue {
	if correction := c.correctionOf(d); c.meta.Format >= format.DroppedCommits && correction.GetDigest() != d.Corrected {
		return correction
	}
	return nil
}

// setCorrection records how the head corrects a deployment, and counts the approvals that cover it. correction may be nil.
func (c *change) setCorrection(env *Environment, d *Deployment, correction *pb.CorrectionValue) error {
	d.Reverted = correction.GetReverted()
	if correction.GetDigest() == d.Corrected {
		return nil
	}
	justRetried := d.InitiatedBy != Watcher && d.Corrected == "" // whoever did that knew the head
	d.Corrected = correction.GetDigest()
	if d.Overridden && (justRetried || d.Corrected == "") {
		return nil
	}
	var covering, others []Approval
	for _, a := range slices.Concat(d.Approvals, d.suspended) {
		counted := slices.ContainsFunc(covering, func(b Approval) bool { return c.text().equalFold(a.Approver, b.Approver) })
		if (d.Corrected == "" || a.correction == d.Corrected) && !counted {
			covering = append(covering, a)
		} else {
			others = append(others, a)
		}
	}
	var err error
	switch {
	case d.Corrected == "":
		err = c.clearReason(env, d, ReasonCorrected)
	case len(covering) == 0:
		err = c.resetApprovals(env, d, correction.GetSummary())
	default:
		d.ApprovalReasons = reasonsUnder(d.Policies(), d, env.AfterRollback)
		d.Required = requiredApprovals(env, d)
	}
	d.Approvals = covering
	d.suspended = others[:min(len(others), maxSuspended)]
	if err != nil {
		return err
	}
	return c.recount(d, correction.GetSummary())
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

// unapprove takes back the caller's approval of a deployment that has not begun. It refuses nothing, and so holds nothing.
func (c *change) unapprove(command *pb.UnapproveCommand) (Result, error) {
	d, env, err := c.deployment(command.GetDeploymentId())
	if err != nil {
		return Result{}, err
	}
	isOwn := func(a Approval) bool { return c.isCaller(a.Approver) }
	switch {
	case gatedRollback(env, d) && c.approvedByCaller(env.Operation.Approvals):
		op := *env.Operation
		op.Approvals = slices.DeleteFunc(slices.Clone(op.Approvals), isOwn)
		env.Operation = &op
	case !d.State.Waiting() && !gatedRollback(env, d):
		return Result{}, refuse(ClassPrecondition, CodeWrongState, "deployment %s is %s, so its approvals cannot be taken back", d.ID, d.State)
	case gatedRollback(env, d) || !c.approvedByCaller(slices.Concat(d.Approvals, d.suspended)):
		return Result{}, refuse(ClassPrecondition, CodeNotApproved, "deployment %s has no approval of %s", d.ID, c.actor())
	default:
		d.Approvals = slices.DeleteFunc(slices.Clone(d.Approvals), isOwn)
		d.suspended = slices.DeleteFunc(slices.Clone(d.suspended), isOwn)
		d.Updated = c.now()
		if err := c.recount(d, c.actor()+" took back an approval"); err != nil {
			return Result{}, err
		}
		c.deployments.put(d)
	}
	c.audit("deployment.unapprove", env.Name, d.ID, trimSpace(command.GetReason()), "")
	c.decide(env)
	return result(env, d.ID), nil
}
