package fsm

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// With a rollback or a restore an older version returns, and may show data that readers could not see before. Those are
// withheld until a deployment decides, the head shows them again, or a person publishes them (I40). Only the leader can
// compare versions, so commands carry what is withheld.

// AllLayers is the only entry of Environment.HiddenLayers if there are too many layers for a command.
const AllLayers = "*"

// ColumnSeparator separates a layer from its column in an entry of Environment.HiddenLayers.
const ColumnSeparator = "\t"

// carryHiddenLayers updates the hidden layers for an activation. withheld are those of a rollback.
func (c *change) carryHiddenLayers(env *Environment, op *Operation, withheld []string) {
	switch {
	case c.meta.Format < format.HiddenLayers:
	case op.Kind == Deploy:
		env.withholdNothing()
	case c.meta.Format < format.GoingBack:
		env.HiddenLayers = union(env.HiddenLayers, withheld)
	default:
		env.HiddenLayers = union(withheld)
	}
}

func (e *Environment) withholdNothing() {
	e.HiddenLayers = nil
	e.AwaitsHead = false
	e.PrivateUntilResume = false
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

// hideRestored records what a restore withholds. An environment that served nothing before is private as a whole, until the
// cluster knows what its head hides.
func (c *change) hideRestored(before *State, command *pb.RestoreBackup) {
	if before.meta.Format < format.HiddenLayers {
		return
	}
	for _, restored := range slices.Collect(c.environments.all("")) {
		if restored.Active == nil {
			continue
		}
		env := *restored
		present := before.Environment(env.Name)
		goesBack := before.meta.Format >= format.GoingBack
		switch {
		case goesBack && command.GetRepublish():
			env.withholdNothing()
			c.audit("environment.republish", env.Name, env.Name, command.GetReason(), "with the restore")
		case present == nil || present.Active == nil:
			env.AwaitsHead = true
			env.PrivateUntilResume = true
		default:
			env.HiddenLayers = union(env.HiddenLayers, present.HiddenLayers)
			if goesBack {
				env.HiddenLayers = withheldBy(command, present)
			}
			env.AwaitsHead = present.AwaitsHead
			env.PrivateUntilResume = present.PrivateUntilResume
		}
		c.environments.put(&env)
	}
}

// withheldBy returns what a restore withholds in an environment. That is everything, unless the backup was compared with the
// version that is active now.
func withheldBy(command *pb.RestoreBackup, present *Environment) []string {
	for _, withheld := range command.GetWithheld() {
		if withheld.GetEnvironment() == present.Name && withheld.GetActivation() == present.Active.Index {
			return union(withheld.GetEntries())
		}
	}
	return []string{AllLayers}
}

// republish publishes what is withheld of some layers, or of all.
func (c *change) republish(command *pb.RepublishCommand) (Result, error) {
	env, err := c.environment(command.GetEnvironment())
	if err != nil {
		return Result{}, err
	}
	reason := trimSpace(command.GetReason())
	if reason == "" {
		return Result{}, refuse(ClassInvalid, CodeNoReason, "publishing what was withheld needs a reason")
	}
	if len(env.HiddenLayers) == 0 {
		return Result{}, refuse(ClassPrecondition, CodeNotWithheld, "environment %q withholds nothing", env.Name)
	}
	var remaining []string
	if len(command.GetLayers()) > 0 {
		remaining = slices.Clone(env.HiddenLayers)
	}
	for _, layer := range command.GetLayers() {
		isOfLayer := func(entry string) bool { return entry == layer || strings.HasPrefix(entry, layer+ColumnSeparator) }
		if !slices.ContainsFunc(env.HiddenLayers, isOfLayer) {
			return Result{}, refuse(ClassPrecondition, CodeNotWithheld, "nothing of %q is withheld in %q: honua environment show %[2]s", layer, env.Name)
		}
		remaining = slices.DeleteFunc(remaining, isOfLayer)
	}
	c.audit("environment.republish", env.Name, env.Name, reason, shorten(strings.Join(command.GetLayers(), ", ")))
	env.HiddenLayers = union(remaining)
	c.decide(env)
	return result(env, ""), nil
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
