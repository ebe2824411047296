package fsm

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/format"
)

// RollbackTarget returns the deployment to which a rollback would go now, or its *Refusal. id names the target, or is "".
func (s *State) RollbackTarget(env *Environment, id string) (*Deployment, error) {
	return newChange(s, Entry{}, nil).chooseTarget(env, id)
}

// chooseTarget finds what to roll back to, or refuses (I7).
func (c *change) chooseTarget(env *Environment, id string) (*Deployment, error) {
	if op := env.Operation; op != nil && op.Kind != Deploy {
		return nil, refuse(ClassAborted, "busy", "environment %q is being rolled back already", env.Name)
	}
	if env.Active == nil {
		return nil, refuse(ClassPrecondition, "nothing_active", "environment %q has never served anything", env.Name)
	}
	if refusal := NotActiveYet(env, c.deployments.get(env.CurrentID), id); refusal != nil && c.meta.Format >= format.RollbackTargetCheck {
		return nil, c.withTargetAdvice(env, refusal)
	}
	if id == "" {
		if target := c.previousVersion(env); target != nil {
			return target, nil
		}
		return nil, refuse(ClassPrecondition, "no_target", "environment %q has no earlier completed deployment whose content is kept", env.Name)
	}
	target := c.deployments.get(id)
	switch {
	case target == nil:
		return nil, refuse(ClassNotFound, "unknown_deployment", "there is no deployment %q", id)
	case target.Environment != env.Name:
		return nil, refuse(ClassPrecondition, "other_environment", "deployment %s is of environment %q", id, target.Environment)
	case target.Imported:
		return nil, refuse(ClassPrecondition, "no_content", "deployment %s was imported, without its content: revert to its commit in Git", id)
	case !target.EverCompleted:
		return nil, refuse(ClassPrecondition, "never_completed", "deployment %s never completed", id)
	case !target.State.Terminal() && c.meta.Format < format.ServedTargets:
		return nil, refuse(ClassPrecondition, "in_flight", "deployment %s is %s: let it go on, or cancel it first", id, target.State)
	case target.Digest == env.Active.Digest:
		return nil, refuse(ClassPrecondition, "active", "deployment %s is what environment %q serves", id, env.Name)
	case c.bundles.get(target.Digest) == nil:
		return nil, refuse(ClassPrecondition, "no_content", "the content of deployment %s is not kept any more", id)
	}
	return target, nil
}

// NotActiveYet refuses a rollback without a target if the environment's current deployment is being applied and not
// active yet, or failed before it was. The rollback would replace the version before that deployment, which works.
// Before format 3, only the API checks this.
func NotActiveYet(env *Environment, current *Deployment, target string) *Refusal {
	if target != "" || env.Active == nil || current == nil {
		return nil
	}
	serves := fmt.Sprintf("environment %q still serves %s", env.Name, env.Active.DeploymentID)
	further := "to go back further, name a deployment with --to: honua environment history " + env.Name
	op := env.Operation
	switch {
	case op != nil && op.Kind == Deploy && op.Phase != Verifying:
		return AsRefusal(refuse(ClassPrecondition, "not_active", "deployment %s is not active yet, and %s: to stop it, run honua deployment cancel %s --reason WHY; %s",
			op.DeploymentID, serves, op.DeploymentID, further))
	case op == nil && current.State == Failed && current.ID != env.Active.DeploymentID && failedInStaging(current):
		return AsRefusal(refuse(ClassPrecondition, "not_active", "deployment %s failed before it was active, and %s, so there is nothing to undo; %s",
			current.ID, serves, further))
	}
	return nil
}

// withTargetAdvice rewords a refusal of NotActiveYet, so that it has the command that undoes the served version.
func (c *change) withTargetAdvice(env *Environment, refusal *Refusal) error {
	if c.meta.Format < format.ServedTargets {
		return refusal
	}
	message := "deployment " + env.CurrentID + " failed before it went live, so it left nothing to undo"
	if op := env.Operation; op != nil {
		message = fmt.Sprintf("deployment %[1]s is not active yet: to stop it, run honua deployment cancel %[1]s --reason WHY", op.DeploymentID)
	}
	message += fmt.Sprintf("; environment %q still serves %s", env.Name, env.Active.DeploymentID)
	if target := c.previousVersion(env); target != nil {
		message += fmt.Sprintf(": to undo that, run honua deployment rollback -e %s --to %s --reason WHY", env.Name, target.ID)
	}
	return refuse(refusal.Class, refusal.Reason, "%s", message)
}

// previousVersion returns the deployment to which a rollback goes by default, or nil.
func (c *change) previousVersion(env *Environment) *Deployment {
	if a := c.previousActivation(env); a != nil {
		return c.deployments.get(a.DeploymentID)
	}
	return nil
}

// previousActivation returns the newest activation of another retained version whose latest activation completed, and
// was not undone (I35). A rollback undoes all activations since its target was last active.
func (c *change) previousActivation(env *Environment) *Activation {
	if env.Active == nil {
		return nil
	}
	excluded := []string{env.Active.Digest}
	backTo := "" // the target of the rollback whose undone activations come next
	for a := range c.activations.back(env.Name+"\x00", join(env.Name, number(env.LastActivation))) {
		if backTo == a.Digest {
			backTo = ""
		}
		if backTo != "" || a.failed {
			excluded = append(excluded, a.Digest)
		}
		if backTo == "" && a.Kind == Rollback && c.meta.Format >= format.RepeatedRollbacks {
			backTo = a.Digest
		}
		if !slices.Contains(excluded, a.Digest) && c.isDefaultTarget(env, c.deployments.get(a.DeploymentID)) {
			return a
		}
	}
	return nil
}

func (c *change) isDefaultTarget(env *Environment, d *Deployment) bool {
	if d == nil || !d.EverCompleted || c.bundles.get(d.Digest) == nil {
		return false
	}
	hold := c.holds.get(join(env.Name, d.Digest))
	if c.meta.Format < format.ServedTargets {
		return hold == nil && d.State.Terminal()
	}
	// The record's state is that of its newest attempt, which may be a reset that never went live.
	return hold == nil || !hold.condemnsVersion()
}

// condemnsVersion reports whether a hold says that a version must not be served. The other holds come from attempts that
// never went live, and only keep polls from repeating these.
func (h *Hold) condemnsVersion() bool {
	return slices.Contains([]string{"rolled_back", "verification_failed", "rollback_failed", "data_removed"}, h.Reason)
}

// markActivationFailed records that the active version has failed its verification. Unlike a hold, nobody can lift that.
func (c *change) markActivationFailed(env *Environment) {
	known := c.activations.get(join(env.Name, number(env.Active.Index)))
	if known == nil || c.meta.Format < format.ServedTargets {
		return
	}
	a := *known
	a.failed = true
	c.activations.put(&a)
}
