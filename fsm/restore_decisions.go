package fsm

import "github.com/honua-io/honua-gitops/fsm/format"

// keepDecisions keeps what people decided about each environment in an emergency: its pauses, and the layers that
// rollbacks withdrew. A restore serves the backup's version even if that was rolled back. It holds that version and any
// earlier one that was rolled back, so that the status names the served one, and no later rollback returns to them.
func (c *change) keepDecisions(before *State) {
	if before.meta.Format < format.RestoredDecisions {
		return
	}
	for present := range before.Environments() {
		restored := c.environments.get(present.Name)
		if restored == nil {
			continue
		}
		env := *restored
		c.keepPauses(env.pauses(), present.pauses())
		for _, w := range present.rolledBack {
			env.rememberRolledBack(w.DeploymentID, w.digests())
		}
		for a, verdict := range c.pastActivations(&env) {
			mayBeServed := verdict == targetFit || a.Index == env.Active.Index
			if mayBeServed && before.WasRolledBack(present, a.Digest) {
				c.holdAsRolledBack(&env, a)
			}
		}
		c.environments.put(&env)
	}
}
