package fsm

import (
	"cmp"
	"fmt"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// activate decides for all nodes which version an environment serves from now on. A majority of the voters must have
// staged the version, and so must every participant that is still available.
func (c *change) activate(command *pb.Activate) (Result, error) {
	env, op, err := c.operation(command.GetEnvironment(), command.GetExpectedSequence(), command.GetOperation(), Activating)
	if err != nil {
		return Result{}, err
	}
	if err := c.rules().mayActivate(op, command.GetVoters()); err != nil {
		return Result{}, err
	}
	target := c.deployments.get(op.TargetID)
	if target == nil || c.versions.get(op.Digest) == nil {
		return Result{}, refuse(ClassPrecondition, CodeNoContent, "the content of deployment %s is not kept", op.TargetID)
	}
	retained, err := c.policyAfterRollback(env, target, command.GetPolicyComparison())
	if err != nil {
		return Result{}, err
	}
	if err := c.activateCaptures(env, op, command); err != nil {
		return Result{}, err
	}
	c.restrict(env.Name, op, command.GetLifted())
	c.addRestrictions(env.Name, command.GetRestrictions())
	c.carryHiddenLayers(env, op, command.GetHiddenLayers())
	c.stampLayers(env.Name, command.GetLayers())
	before := env.Active
	undone := c.undoneBy(env, op)
	if err := c.clearRollbacks(env, op, target); err != nil {
		return Result{}, err
	}
	c.setActive(env, op, target, retained)
	c.adoptTarget(env, op, command.GetSameFiles()...)
	if err := c.holdUndone(env, op, LayerChangesOf(command.GetUndone())); err != nil {
		return Result{}, err
	}
	c.refuseUndone(env, op, undone)
	c.noteRolledBackLayers(env, op, command)
	c.carryChangeLimits(before, env.Active, op, command.GetChangeLimits())
	if c.meta.Format >= format.RollbackRestrictions {
		env.Active.Reexposed = shorten(command.GetReexposed())
		env.Skipped = skippedBy(op, env, command.GetVoters())
	}
	op.Phase = Verifying
	op.Deadline = c.now() + c.policyOf(env, target).healthCheckTimeout()
	c.recordPhase(op, Verifying, fmt.Sprintf("activated as %d", op.ActivationIndex))
	if op.Kind != Rollback {
		env.AfterRollback = false
		env.Upgraded = false
		env.EarlierAccess = false
	}
	c.followPolicy(env)
	c.retain(env)
	c.decide(env)
	r := result(env, op.DeploymentID)
	r.Value = op.ActivationIndex
	return r, nil
}

// setActive activates a version under the next activation index. Indexes only grow (I4). retained is the policy that
// applies instead of the version's, or nil.
func (c *change) setActive(env *Environment, op *Operation, target *Deployment, retained *PreviousPolicy) {
	before := env.Active
	rolledForward := c.isReturn(env, op)
	env.Removed = false
	env.ComparedHead = ""
	env.LastActivation++
	op.ActivationIndex = env.LastActivation
	env.Active = &Active{
		Index: op.ActivationIndex, Epoch: c.meta.Epoch, Kind: op.Kind, DeploymentID: target.ID,
		Commit: target.Commit, Digest: target.Digest, At: c.now(), Policy: target.NextPolicy,
	}
	if op.Kind == Rollback {
		c.noteWithdrawal()
	}
	c.carryPolicy(before, env.Active, op, retained)
	if env.LatestDigest == target.Digest {
		env.SyncedCommit = env.LatestCommit
	} else {
		env.SyncedCommit = target.Commit
	}
	c.activations.put(&Activation{
		Environment: env.Name, Index: op.ActivationIndex, Epoch: c.meta.Epoch, Kind: op.Kind,
		DeploymentID: target.ID, Commit: target.Commit, Digest: target.Digest, At: c.now(),
		Reason: op.Reason, Actor: op.Actor, RaftIndex: c.entry.Index, visibleDigest: target.visibleDigest, rolledForward: rolledForward,
	})
	d := *target
	d.Activation = op.ActivationIndex
	c.deployments.put(&d)
	env.Health = Progressing
	env.HealthMessage = ""
	detail := fmt.Sprintf("index=%d digest=%s commit=%s", op.ActivationIndex, target.Digest, target.Commit)
	if env.Active.PolicyRetained {
		detail += " retained_policy=" + cmp.Or(env.Active.PolicyCommit, "settings")
	}
	c.audit("environment.activate", env.Name, target.ID, op.Kind.String(), detail)
}
