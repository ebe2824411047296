package fsm

import "github.com/honua-io/honua-gitops/fsm/format"

// inTrial reports whether a deployment has a gate that suspends its approval timeout.
func (c *change) inTrial(d *Deployment) bool {
	return c.meta.Format >= format.ApprovalsOutlastTrials && d.Gate() != nil && d.TrialEnded == 0
}

// TrialEnds returns when the suspended approval timeout of a deployment starts to run, in Unix milliseconds: now, if its gate
// is open or can no longer open. It returns 0 if the time is not known yet, or if nothing is suspended.
func (s *State) TrialEnds(d *Deployment, now int64) int64 { return s.rules().trialEnds(d, now) }

func (r rules) trialEnds(d *Deployment, now int64) int64 {
	if !d.InTrial || d.State != AwaitingApproval {
		return 0
	}
	p := r.gateStatus(d, now)
	switch {
	case p.Open, p.Unfit:
		return now
	case p.Lost:
		// While a poll is recorded for only one of the two, a newer commit may still stand in for a skipped one.
		if r.environment(d.Environment).LatestCommit == r.environment(d.Gate().Environment).LatestCommit {
			return now
		}
	case p.Opens > now:
		return p.Opens
	}
	return 0
}

// suspendApprovalTimeouts applies the rule of format 6 to deployments that began to wait under an earlier format.
func (c *change) suspendApprovalTimeouts() {
	c.updateWaiting(
		func(d *Deployment) bool { return !d.InTrial && c.inTrial(d) },
		func(d *Deployment) { d.InTrial = true },
	)
}

// resumeApprovalTimeouts starts the approval timeouts of the deployments whose trials are over.
func (c *change) resumeApprovalTimeouts() {
	c.updateWaiting(
		func(d *Deployment) bool { return c.rules().trialEnds(d, c.now()) == c.now() },
		func(d *Deployment) {
			d.InTrial = false
			d.TrialEnded = c.now()
		},
	)
}

func (c *change) updateWaiting(selected func(*Deployment) bool, update func(*Deployment)) {
	for env := range c.environments.all("") {
		for known := range c.waiting(env) {
			if selected(known) {
				d := *known
				update(&d)
				c.deployments.put(&d)
				c.touch(new(*env))
			}
		}
	}
}
