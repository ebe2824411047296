package fsm

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// Nobody decides an automatic rollback, and a new cluster cannot know what was hidden after its backup. In both cases an
// older version returns, and may show data that a later one hides. Its affected layers then stay private, until a deployment
// decides, or the head shows those data again (I40). Only the leader can compare versions, so commands carry the layers.

// AllLayers is the only entry of Environment.HiddenLayers if there are too many layers for a command.
const AllLayers = "*"

// carryHiddenLayers updates the hidden layers for an activation. added are those of an automatic rollback.
func (c *change) carryHiddenLayers(env *Environment, op *Operation, added []string) {
	if c.meta.Format < format.HiddenLayers {
		return
	}
	if op.Kind != Deploy {
		env.HiddenLayers = union(env.HiddenLayers, added)
		return
	}
	env.HiddenLayers = nil
	env.AwaitsHead = false
	env.PrivateUntilResume = false
}

// setHiddenLayers records which layers stay private for a valid head.
func (c *change) setHiddenLayers(env *Environment, hidden []string) {
	if env.PrivateUntilResume || !slices.Equal(hidden, env.HiddenLayers) {
		c.audit("environment.keep_private", env.Name, env.Name, "the head was compared with the active version", shorten(strings.Join(hidden, " ")))
	}
	env.HiddenLayers = hidden
	env.AwaitsHead = false
	env.PrivateUntilResume = false
}

// hideRestored keeps the hidden layers of the cluster after a restore. An environment that served nothing before is private
// as a whole, until the cluster knows what its head hides.
func (c *change) hideRestored(before *State) {
	if before.meta.Format < format.HiddenLayers {
		return
	}
	for _, restored := range slices.Collect(c.environments.all("")) {
		if restored.Active == nil {
			continue
		}
		env := *restored
		if present := before.Environment(env.Name); present != nil && present.Active != nil {
			env.HiddenLayers = union(env.HiddenLayers, present.HiddenLayers)
			env.AwaitsHead = present.AwaitsHead
			env.PrivateUntilResume = present.PrivateUntilResume
		} else {
			env.AwaitsHead = true
			env.PrivateUntilResume = true
		}
		c.environments.put(&env)
	}
}

// publishRestored ends the privacy of a restored environment without a head, because somebody resumes it.
func (c *change) publishRestored(env *Environment, reason string) {
	if !env.PrivateUntilResume {
		return
	}
	env.PrivateUntilResume = false
	c.audit("environment.publish", env.Name, env.Name, reason, "resumed after a restore, before a valid head was read")
	c.decide(env)
}
