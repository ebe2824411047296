package fsm

import (
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// beginReviews prepares the records of an earlier format for format 14, after an upgrade or a restore. The leader then reviews
// the waiting deployments, and adopts the refusals.
func (c *change) beginReviews() {
	for _, known := range slices.Collect(c.environments.all("")) {
		env := *known
		for waiting := range c.waiting(&env) {
			d := *waiting
			_, hold := c.rules().upstreamHold(&d)
			d.WaitedAtUpgrade = d.State == AwaitingApproval || (hold != nil && !d.Overridden)
			c.deployments.put(&d)
		}
		env.AdoptsRefusals = len(env.LayerHolds) > 0 || env.AfterRollback || len(env.rolledBack) > 0
		for range c.holds.all(env.Name + "\x00") {
			env.AdoptsRefusals = true
		}
		c.environments.put(&env)
	}
}

// EarlierApprovals returns the approvals that a deployment has from before format 14, until its first review.
func (d *Deployment) EarlierApprovals() []Approval { return slices.Concat(d.Approvals, d.suspended) }

// inheritDecisions turns the approvals and the override of an earlier format into decisions that cover some keys.
func (d *Deployment) inheritDecisions(keys []string) {
	d.Decisions = slices.Clip(d.Decisions)
	for _, a := range d.EarlierApprovals() {
		d.Decisions = append(d.Decisions, Approval{Approver: a.Approver, At: a.At, Comment: a.Comment, Keys: keys})
	}
	if d.Overridden {
		d.Decisions = append(d.Decisions, Approval{Keys: keys, Override: true})
	}
	d.clearFlags()
}

// finishAdoption drops the earlier form of an environment's refusals. The leader has stored them as RefusedVersions.
func (c *change) finishAdoption(command *pb.FinishAdoption) (Result, error) {
	env, err := c.fenced(command.GetEnvironment(), command.GetExpectedSequence())
	if err != nil {
		return Result{}, err
	}
	if len(env.LayerHolds) > 0 { // the plans name them, and are computed again
		env.reviseHolds(nil)
	}
	c.audit("environment.adopt_refusals", env.Name, env.Name, "format 14 is enabled", "")
	env.AdoptsRefusals = false
	env.AfterRollback = false
	env.rolledBack = nil
	c.decide(env)
	return result(env, ""), nil
}
