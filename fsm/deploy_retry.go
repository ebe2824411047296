package fsm

import (
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// cancel fails a deployment that is not active yet.
func (c *change) cancel(command *pb.CancelCommand) (Result, error) {
	d, env, err := c.deployment(command.GetDeploymentId())
	if err != nil {
		return Result{}, err
	}
	reason := trimSpace(command.GetReason())
	op := env.Operation
	switch {
	case reason == "":
		return Result{}, refuse(ClassInvalid, CodeNoReason, "a cancellation needs a reason")
	case gatedRollback(env, d):
		c.close(env, op, false, "cancelled by "+c.actor()+": "+reason)
		c.audit("deployment.cancel", env.Name, d.ID, reason, "rollback to "+op.TargetID)
		c.emitDeployment(d, Event{Kind: EventFailed, RollbackTo: op.TargetID, Reason: "cancelled: " + reason})
	case d.State.Waiting():
		err = c.stop(env, d, "cancelled", "cancelled by "+c.actor()+": "+reason, reason, command.GetLayers()...)
	case d.State == Applying && op != nil && op.Kind == Deploy && op.DeploymentID == d.ID && op.Phase != Verifying:
		if err = c.stop(env, d, "cancelled", "cancelled by "+c.actor()+": "+reason, reason, command.GetLayers()...); err == nil {
			c.close(env, op, false, "cancelled")
		}
	case d.State == Applying:
		err = refuse(ClassPrecondition, CodeActive, "deployment %s is activated already: roll back instead", d.ID)
	default:
		err = refuse(ClassPrecondition, CodeWrongState, "deployment %s is %s: there is nothing to cancel", d.ID, d.State)
	}
	if err != nil {
		return Result{}, err
	}
	c.retain(env)
	c.decide(env)
	return result(env, d.ID), nil
}

// retry proposes a failed or rolled back deployment again, although its version was set aside.
// With an override, it also lets a waiting deployment begin in spite of a pause
// or a closed window.
func (c *change) retry(command *pb.RetryCommand) (Result, error) {
	d, env, err := c.deployment(command.GetDeploymentId())
	if err != nil {
		return Result{}, err
	}
	if d.State.Waiting() && command.GetOverride() {
		err = c.override(env, d, command.GetReason(), command.GetAcceptedKeys())
	} else {
		err = c.restart(env, d, command)
	}
	if err != nil {
		return Result{}, err
	}
	c.retain(env)
	c.decide(env)
	return result(env, d.ID), nil
}

func (c *change) restart(env *Environment, d *Deployment, command *pb.RetryCommand) error {
	switch {
	case d.State != Failed && d.State != RolledBack:
		return refuse(ClassPrecondition, CodeWrongState, "deployment %s is %s: only what failed or was rolled back can be retried", d.ID, d.State)
	case command.GetOverride() && trimSpace(command.GetReason()) == "":
		return refuse(ClassInvalid, CodeNoReason, "an override needs a reason")
	case d.Imported:
		return refuse(ClassPrecondition, CodeNoContent, "deployment %s was imported, without its content: commit what it had", d.ID)
	case !d.HasVersion:
		return refuse(ClassPrecondition, CodeNoContent, "deployment %s failed its checks: commit a correction, or read it again with `honua environment sync %s --lift-hold`", d.ID, env.Name)
	case c.versions.get(d.Digest) == nil:
		return refuse(ClassPrecondition, CodeNoContent, "the content of deployment %s is not kept any more", d.ID)
	case env.Operation != nil && env.Operation.involves(d):
		return refuse(ClassExists, CodeInFlight, "environment %q is busy with deployment %s", env.Name, d.ID)
	case env.Active != nil && env.Active.Digest == d.Digest && env.Health != Unhealthy:
		return refuse(ClassExists, CodeActive, "environment %q serves the content of deployment %s already", env.Name, d.ID)
	}
	if err := c.checkSignature(env.Name, d.Signature); err != nil {
		return err
	}
	c.lift(env, d)
	d.Overridden = command.GetOverride()
	d.Decisions = nil
	d.Error = ""
	d.ReasonCode = ""
	d.Problems = nil
	d.RolledBackTo = ""
	d.Rewritten = false
	message := "retried by " + c.actor()
	if reason := trimSpace(command.GetReason()); reason != "" {
		message += ": " + reason
	}
	if d.Overridden {
		c.audit("deployment.override", env.Name, d.ID, command.GetReason(), "")
	}
	d.InitiatedBy = c.actor()
	env.CurrentID = d.ID
	env.Counters.Total++
	if err := c.move(d, Pending, message); err != nil {
		return err
	}
	if command.GetOverride() && c.meta.Format >= format.Reviews {
		c.addDecision(d, Approval{Keys: append([]string{firstReviewKey}, command.GetAcceptedKeys()...), Override: true})
	}
	return c.await(env, d, nil)
}
