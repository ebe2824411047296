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
