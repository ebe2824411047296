package fsm

import "github.com/honua-io/honua-gitops/internal/format"

// keepDecisions keeps what people decided about each environment in an emergency: its pauses, and the layers that
// rollbacks withdrew. A restore serves the backup's version even if that was rolled back. It then holds that version, so
// that the status names it, and no later rollback returns to it.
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
		for _, w := range present.withdrawals {
			env.withdraw(w.DeploymentID, w.forms())
		}
		if a := env.Active; a != nil && before.WasRolledBack(present, a.Digest) {
			c.hold(&env, &Deployment{ID: a.DeploymentID, Commit: a.Commit, Digest: a.Digest}, holdRolledBack)
		}
		c.environments.put(&env)
	}
}
