package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// RetiredEnvironments returns the environments that nodes still serve, although the settings or a restored backup lack
// them, sorted.
func (s *State) RetiredEnvironments() []string { return tablesOf(s).retiredEnvironments() }

func (t *tables) retiredEnvironments() (names []string) {
	for env := range t.environments.all("") {
		if env.Retired && env.Active != nil {
			names = append(names, env.Name)
		}
	}
	for n := range t.nodes.all("") { // only the nodes know of a version that a restore dropped from the state
		for _, served := range n.Serves {
			env := t.environments.get(served.Environment)
			if served.Digest != "" && (env == nil || (env.Active == nil && !env.Removed)) {
				names = append(names, served.Environment)
			}
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}

// removeEnvironment tells the nodes to stop serving a retired environment.
func (c *change) removeEnvironment(command *pb.RemoveEnvironment) (Result, error) {
	name := command.GetEnvironment()
	known := c.environments.get(name)
	switch {
	case slices.Contains(c.retiredEnvironments(), name):
	case known == nil:
		return Result{}, refuse(ClassNotFound, CodeUnknownEnvironment, "there is no environment %q", name)
	case !known.Retired:
		return Result{}, refuse(ClassPrecondition, CodeNotRetired,
			"environment %q is in the settings: take it out of them, and run honua settings apply first", name)
	}
	env := Environment{Name: name, Retired: true}
	if known != nil {
		env = *known
	}
	for n := range c.nodes.all("") {
		served, _ := n.Serving(name)
		env.LastActivation = max(env.LastActivation, served.Index)
	}
	if env.Retired {
		c.purge(&env)
	}
	env.Removed = true
	c.audit("environment.remove", name, name, command.GetReason(), "")
	c.decide(&env)
	c.dropRemovedCaptures()
	return result(&env, ""), nil
}

// purge deletes the versions and deployments of an environment, and what is known about them. It keeps the numbers that
// never decrease (I4), and the restrictions, which apply again if the name returns. The caller stores env.
func (c *change) purge(env *Environment) {
	prefix := env.Name + "\x00"
	for _, d := range slices.Collect(c.deployments.by(byAge).all(prefix)) {
		c.deployments.drop(d.ID)
	}
	for _, h := range slices.Collect(c.holds.all(prefix)) {
		c.holds.drop(join(env.Name, h.Digest))
	}
	for _, m := range slices.Collect(c.manifests.all(prefix)) {
		c.manifests.drop(join(env.Name, m.Digest))
	}
	for _, t := range slices.Collect(c.trials.all(prefix)) {
		c.trials.drop(join(env.Name, t.Name))
	}
	for _, r := range slices.Collect(c.layerRows.all(prefix)) {
		c.layerRows.drop(join(env.Name, r.Layer))
	}
	c.dropTestResults(prefix)
	c.layerTimes.drop(env.Name)
	c.commitGraphs.drop(env.Name)
	*env = Environment{
		Name: env.Name, Branch: env.Branch, Retired: env.Retired, Removed: true, Kept: env.Kept, Counters: env.Counters,
		Sequence: env.Sequence, LastActivation: env.LastActivation,
		LastPoll: env.LastPoll, PollRequested: env.PollRequested, PollDone: env.PollDone,
	}
	c.retain(env)
}

// keepEnvironments carries two things across a restore: removals, and the activation index of each environment that the
// backup lacks. restoreSettings decides afterwards which environments are retired.
func (c *change) keepEnvironments(before *State) {
	if c.meta.Format < format.EnvironmentRemoval {
		return
	}
	for present := range before.Environments() {
		saved := c.environments.get(present.Name)
		switch {
		case saved == nil && present.LastActivation > 0, saved == nil && present.Removed:
			c.environments.put(&Environment{
				Name: present.Name, Branch: present.Branch, Retired: true, Removed: present.Removed, Changed: c.entry.Index,
				Sequence: present.Sequence + 1, LastActivation: present.LastActivation,
			})
		case saved != nil && present.Removed:
			env := *saved
			c.purge(&env)
			c.environments.put(&env)
		}
	}
}

// dropRemovedCaptures deletes the captured tables of the environments that are retired and removed.
func (c *change) dropRemovedCaptures() {
	for _, t := range slices.Collect(c.capturedTables.all("")) {
		if env := c.environments.get(t.Environment); env != nil && env.Retired && env.Removed {
			c.dropTable(t)
		}
	}
}
