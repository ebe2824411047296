package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// After a false alarm, people return to the version that they rolled back. That says nothing against the versions in between.

// isReturn reports whether an operation takes back the rollbacks that led to the active version. If a deployment is active,
// leaving it is an ordinary rollback: without a hold, the next poll would deploy it again.
func (c *change) isReturn(env *Environment, op *Operation) bool {
	if c.meta.Format < format.Returns {
		return c.takesBackRollback(env, op)
	}
	return c.targetsRolledBack(env, op) && env.Active.Kind == Rollback
}

// targetsRolledBack reports whether an operation is a person's rollback to a version that was rolled back itself.
func (c *change) targetsRolledBack(env *Environment, op *Operation) bool {
	return c.meta.Format >= format.Returns && op.Kind == Rollback && !op.Automatic && c.wasRolledBack(env, op.Digest)
}

// clearRollbacks ends the refusal of target. It also makes the older deployments that were rolled back since into targets again,
// and format 13 ends their holds too. Call it before the target's version is active again.
func (c *change) clearRollbacks(env *Environment, op *Operation, target *Deployment) error {
	if !c.targetsRolledBack(env, op) {
		return nil
	}
	since := c.activationsSince(env, target)
	c.endRefusalOf(env, target)
	c.endHolds(env, "returned to deployment "+target.ID, func(h LayerHold) bool {
		activeSince := slices.ContainsFunc(since, func(a *Activation) bool { return a.DeploymentID == h.DeploymentID })
		return h.Ordinal <= target.Ordinal && (h.DeploymentID == target.ID || activeSince)
	})
	for _, h := range slices.Collect(c.holds.all(env.Name + "\x00")) {
		if d := c.deployments.get(h.DeploymentID); d != nil && h.Reason == holdRolledBack && d.looksLike(target) && d.Ordinal < target.Ordinal {
			c.lift(env, d)
		}
	}
	for _, a := range since {
		known := c.deploymentOf(a)
		if known == nil || known.State != RolledBack || known.ReasonCode != holdRolledBack || known.Ordinal > target.Ordinal {
			continue
		}
		d := *known
		d.RolledBackTo = ""
		d.Error = ""
		d.ReasonCode = ""
		if err := c.move(&d, Completed, "its rollback was taken back"); err != nil {
			return err
		}
		c.lift(env, &d)
		c.deployments.put(&d)
	}
	return nil
}

// activationsSince returns the retained activations since a deployment's version was last active, the newest first.
func (c *change) activationsSince(env *Environment, d *Deployment) (since []*Activation) {
	for a := range c.activations.back(env.Name+"\x00", join(env.Name, number(env.LastActivation))) {
		if a.Digest == d.Digest {
			break
		}
		since = append(since, a)
	}
	return since
}

// looksLike reports whether readers cannot tell the versions of two deployments apart, so that one rollback has held both.
func (d *Deployment) looksLike(other *Deployment) bool {
	return d.visibleDigest != "" && d.visibleDigest == other.visibleDigest
}
