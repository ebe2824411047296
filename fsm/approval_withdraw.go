package fsm

import (
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// unapprove takes back the caller's approval of a deployment that has not begun. It refuses nothing, and so holds nothing.
func (c *change) unapprove(command *pb.UnapproveCommand) (Result, error) {
	d, env, err := c.deployment(command.GetDeploymentId())
	if err != nil {
		return Result{}, err
	}
	isOwn := func(a Approval) bool { return !a.Override && c.isCaller(a.Approver) }
	switch {
	case gatedRollback(env, d) && c.approvedByCaller(env.Operation.Approvals):
		op := *env.Operation
		op.Approvals = slices.DeleteFunc(slices.Clone(op.Approvals), isOwn)
		env.Operation = &op
	case !d.State.Waiting() && !gatedRollback(env, d):
		return Result{}, refuse(ClassPrecondition, CodeWrongState, "deployment %s is %s, so its approvals cannot be taken back", d.ID, d.State)
	case gatedRollback(env, d) || !slices.ContainsFunc(slices.Concat(d.Approvals, d.suspended, d.Decisions), isOwn):
		return Result{}, refuse(ClassPrecondition, CodeNotApproved, "deployment %s has no approval of %s", d.ID, c.actor())
	default:
		d.Approvals = slices.DeleteFunc(slices.Clone(d.Approvals), isOwn)
		d.suspended = slices.DeleteFunc(slices.Clone(d.suspended), isOwn)
		d.Decisions = slices.DeleteFunc(slices.Clone(d.Decisions), isOwn)
		c.tally(d)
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
