package fsm

import "github.com/honua-io/honua-gitops/fsm/format"

func (e *Environment) servesHead() bool { return e.Active != nil && e.Active.Digest == e.LatestDigest }

// followHead applies one rule: when the head returns to earlier files, the deployments that wait in between are superseded,
// approved ones too. Otherwise they would go live after Git has taken them back (I21).
func (c *change) followHead(env *Environment, moved bool) error {
	if c.meta.Format < format.HeadReturns {
		return c.followHeadBeforeFormat11(env, moved)
	}
	if !moved {
		return nil
	}
	if since, returned := c.headLastSeen(env); returned {
		why := "the branch went back to earlier files with commit " + short(env.LatestCommit)
		c.supersedeWaiting(env, why, func(d *Deployment) bool {
			return d.Ordinal > since && d.Digest != env.LatestDigest && d.Commit != env.KnownHead()
		})
	}
	defer c.retain(env)
	if env.servesHead() && env.Operation == nil {
		env.CurrentID = env.Active.DeploymentID
	}
	for known := range c.waiting(env) {
		if known.Digest == env.LatestDigest {
			env.CurrentID = known.ID
			return c.revertCorrection(env, *known)
		}
	}
	return nil
}

// headLastSeen returns the ordinal of the newest deployment of another commit that has the head's files. It is 0 if these
// precede every waiting deployment.
func (c *change) headLastSeen(env *Environment) (ordinal uint64, found bool) {
	if env.LatestDigest == "" || len(env.Waiting) == 0 {
		return 0, false
	}
	if env.servesHead() {
		return 0, true
	}
	for d := range c.deployments.by(byAge).back(env.Name+"\x00", join(env.Name, number(^uint64(0)))) {
		if d.Digest == env.LatestDigest && d.Commit != env.LatestCommit {
			return d.Ordinal, true
		}
	}
	// The commit graph and holds outlive the record of a deployment.
	graph := c.base.CommitGraph(env.Name)
	for _, commit := range graph.Branch {
		if commit.Digest == env.LatestDigest && commit.ID != env.LatestCommit {
			return c.newestWaitingOf(env, graph.Ancestors(commit.ID)), true
		}
	}
	hold := c.holds.get(join(env.Name, env.LatestDigest))
	return 0, hold != nil && hold.Commit != env.LatestCommit
}

// newestWaitingOf returns the ordinal of the newest waiting deployment whose commit is in commits, or 0 if there is none.
func (c *change) newestWaitingOf(env *Environment, commits map[string]bool) (ordinal uint64) {
	for d := range c.waiting(env) {
		if commits[d.Commit] {
			ordinal = max(ordinal, d.Ordinal)
		}
	}
	return ordinal
}

// supersedeWaiting supersedes the selected waiting deployments.
func (c *change) supersedeWaiting(env *Environment, why string, selected func(*Deployment) bool) {
	for known := range c.waiting(env) {
		if selected(known) {
			_ = c.supersedeDropped(env, new(*known), why) // every waiting state can become Superseded
		}
	}
}

// releaseServed clears what attempts that never went live have left on the served version: their hold, and a revert that
// has nothing left to revert. It does nothing during an operation, which may replace that version.
func (c *change) releaseServed(env *Environment) {
	if c.meta.Format < format.ServedTargets || env.Active == nil || env.Operation != nil {
		return
	}
	key := join(env.Name, env.Active.Digest)
	if hold := c.holds.get(key); hold != nil && !hold.condemnsVersion() {
		c.holds.drop(key)
	}
	c.supersedeWaiting(env, "its files are served already", func(d *Deployment) bool {
		return d.Digest == env.Active.Digest && d.InitiatedBy == Watcher // a person may retry an unhealthy version
	})
}
