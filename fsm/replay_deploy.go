package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// followHeadBeforeFormat11 detects only a return to active or waiting files.
func (c *change) followHeadBeforeFormat11(env *Environment, moved bool) error {
	switch {
	case !env.servesHead():
		return c.returnToWaiting(env)
	case moved && env.Operation == nil:
		return c.returnToActive(env)
	}
	return nil
}

// returnToActive supersedes all waiting deployments, approved ones too, because the branch has the active version again.
// Otherwise they would be activated later, against what the branch says.
func (c *change) returnToActive(env *Environment) error {
	env.CurrentID = env.Active.DeploymentID
	before := len(env.Waiting)
	for known := range c.waiting(env) {
		d := *known
		if err := c.move(&d, Superseded, "the branch went back to the active content with commit "+short(env.LatestCommit)); err != nil {
			return err
		}
		c.dequeue(env, d.ID)
		c.deployments.put(&d)
	}
	if before > 0 {
		env.Sequence++
		c.retain(env)
	}
	return nil
}

// returnToWaiting supersedes the deployments that are newer than one that waits, if the branch has the version of that
// one again.
func (c *change) returnToWaiting(env *Environment) error {
	if c.meta.Format < format.Gates {
		return nil
	}
	for known := range c.waiting(env) {
		if known.Digest == env.LatestDigest {
			before := len(env.Waiting)
			if err := c.supersedeWhere(env, known, func(d *Deployment) bool { return d.Ordinal > known.Ordinal }); err != nil {
				return err
			}
			if len(env.Waiting) != before {
				env.CurrentID = known.ID
				env.Sequence++
				c.retain(env)
			}
			return c.revertCorrection(env, *known)
		}
	}
	return nil
}

// skipLagging is the rule before format 11 for the deadline. If a majority has staged, it skips the participants that are still
// making progress, so that a slow node is no worse than a dead one. It reports whether that lets the operation go on.
func (c *change) skipLagging(env *Environment, op *Operation) bool {
	if c.meta.Format < format.SkipSlowVoters || 2*countStaged(op) <= c.voters() {
		return false
	}
	timeout := c.policyOf(env, c.deployments.get(op.TargetID)).stagingTimeout()
	var silent []*Participant
	for i := range op.Participants {
		if p := &op.Participants[i]; p.Staged == AnswerNone && c.rules().counts(p) {
			silent = append(silent, p)
		}
	}
	for _, p := range silent {
		advances := func(report Progress) bool { return report.NodeID == p.NodeID && c.now()-report.Updated < timeout }
		p.Lagging = slices.ContainsFunc(op.Progress, advances)
	}
	if len(silent) == 0 || slices.ContainsFunc(silent, func(p *Participant) bool { return !p.Lagging }) {
		return false
	}
	op.Deadline = c.now() + timeout // for the activation
	return true
}

// skipAgain skips the voters that the last activation left behind and that still lag, as soon as a majority has staged.
// From format 11 on, the leader does that.
func (c *change) skipAgain(env *Environment, op *Operation, lagging []string) {
	if 2*countStaged(op) <= c.voters() {
		return
	}
	for i := range op.Participants {
		p := &op.Participants[i]
		if p.Staged == AnswerNone && slices.Contains(lagging, p.NodeID) && slices.Contains(env.Skipped, p.NodeID) {
			p.Lagging = true
		}
	}
}

// correctBeforeFormat13 requests a new approval of each waiting deployment that has something which the newest commit withholds or
// reverts.
func (c *change) correctBeforeFormat13(env *Environment) error {
	for known := range c.waiting(env) {
		if correction := c.newCorrection(known); correction != nil {
			d := *known
			d.Corrected = correction.GetDigest()
			if err := c.resetApprovals(env, &d, correction.GetSummary()); err != nil {
				return err
			}
			c.deployments.put(&d)
		}
	}
	return nil
}

// revertCorrection reverts a correction, because the branch has returned to the deployment's version.
func (c *change) revertCorrection(env *Environment, d Deployment) error {
	if d.Corrected == "" || c.meta.Format >= format.LayerHolds {
		return nil
	}
	d.Corrected = ""
	env.Sequence++
	err := c.clearReason(env, &d, ReasonCorrected)
	c.deployments.put(&d)
	return err
}

// lapseAfterRollback resets the approvals of all waiting deployments: they may bring back what was rolled back.
func (c *change) lapseAfterRollback(env *Environment, rolledBack *Deployment) error {
	if c.meta.Format < format.Replanning || c.meta.Format >= format.LayerHolds {
		return nil
	}
	for known := range c.waiting(env) {
		d := *known
		if err := c.resetApprovals(env, &d, "deployment "+rolledBack.ID+" was rolled back"); err != nil {
			return err
		}
		c.deployments.put(&d)
	}
	return nil
}

// takesBackRollback reports whether an operation returns to the version that the rollback before it has left. Like a
// retry, that says nothing against the version in between. Going back there once more is an ordinary rollback.
func (c *change) takesBackRollback(env *Environment, op *Operation) bool {
	if c.meta.Format < format.RollingForward || op.Kind != Rollback || op.Automatic || !c.activation(env, env.Active.Index).Undoes() {
		return false
	}
	left := c.activation(env, env.Active.Index-1)
	return left != nil && left.Digest == op.Digest
}
