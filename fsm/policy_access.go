package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// Format 14 has another default access than earlier formats. It applies to an environment from its next deployment on (I40).

// keepEarlierAccess marks the environments that serve a version from before format 14.
func (c *change) keepEarlierAccess() {
	for _, known := range slices.Collect(c.environments.all("")) {
		env := *known
		env.EarlierAccess = env.Active != nil
		c.environments.put(&env)
	}
}

// restoreAccess gives a restored environment the default access that it had in the backup. One that serves a version already
// keeps its own, so that a restore opens nothing.
func (c *change) restoreAccess(before *State, backupFormat uint32) {
	if before.meta.Format < format.PrivateEnvironments {
		return
	}
	if backupFormat < format.PrivateEnvironments {
		c.keepEarlierAccess()
	}
	for present := range before.Environments() {
		if restored := c.environments.get(present.Name); restored != nil && present.Active != nil {
			env := *restored
			env.EarlierAccess = present.EarlierAccess
			c.environments.put(&env)
		}
	}
}
