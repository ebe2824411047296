package leader

import (
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Sighting is what a poll has seen for one environment, before it reads any file.
type Sighting struct {
	// Head is empty if the environment refuses it.
	Head string
	// Untagged are the waiting deployments whose own tags no longer name their commits.
	Untagged []string
}

// Seen records the sightings of a poll that has not ended yet, by environment.
func (p *Decider) Seen(sightings map[string]Sighting) {
	for environment, sighting := range sightings {
		p.sightings[environment] = sighting
		if len(sighting.Untagged) > 0 { // it may be the one with that tag, which must not be recorded again
			delete(p.candidates, environment)
		}
	}
}

// untagged returns those of the sighting's deployments that are still to be dropped.
func (s Sighting) untagged(state *fsm.State) []string {
	return slices.DeleteFunc(slices.Clone(s.Untagged), func(id string) bool {
		d := state.Deployment(id)
		return d == nil || !d.State.Waiting() || d.Overridden
	})
}

// headPending reports whether this leader has seen something about an environment's branch that the state lacks. Until
// that is recorded, nothing begins and nothing is created (I21).
func (in *Inputs) headPending(env *fsm.Environment) bool {
	sighting := in.sightings[env.Name]
	return sighting.Head != "" && (sighting.Head != env.Head || len(sighting.untagged(in.State)) > 0)
}

// firstPolls has the environments for which this leader has recorded a poll under the present settings, whether it
// succeeded or not. A nil value stands for all environments.
type firstPolls map[pollScope]bool

// pollScope is one environment of a branch, or all of them if environment is empty.
type pollScope struct{ branch, environment string }

func (f firstPolls) add(poll *pb.ObservePoll) {
	if len(poll.GetEnvironments()) == 0 {
		f[pollScope{branch: poll.GetBranch()}] = true
	}
	for _, environment := range poll.GetEnvironments() {
		f[pollScope{poll.GetBranch(), environment}] = true
	}
}

// headCurrent reports whether the state has all that this leader can learn about a waiting deployment's branch. Before its
// first poll has ended, it knows at most the head: any other commit may have been dropped while nobody was watching (I21).
func (in *Inputs) headCurrent(env *fsm.Environment, waiting *fsm.Deployment) bool {
	polled := in.polled == nil || in.polled[pollScope{branch: env.Branch}] || in.polled[pollScope{env.Branch, env.Name}]
	isHead := in.sightings[env.Name].Head == waiting.Commit
	return (polled || isHead) && !in.headPending(env)
}

// decideHeads records what polls have seen, with one command for all environments that see the same head.
func decideHeads(in Inputs, d *Decisions) {
	commands := map[string]*pb.ObserveHead{}
	for env := range in.State.Environments() {
		if env.Retired || !in.headPending(env) {
			continue
		}
		sighting := in.sightings[env.Name]
		if commands[env.Branch] == nil {
			commands[env.Branch] = &pb.ObserveHead{Branch: env.Branch, Head: sighting.Head}
		}
		if m := commands[env.Branch]; m.GetHead() == sighting.Head {
			m.Environments = append(m.Environments, env.Name)
			m.Untagged = append(m.Untagged, sighting.untagged(in.State)...)
		}
	}
	for _, branch := range slices.Sorted(maps.Keys(commands)) {
		d.propose("head/"+branch, &pb.Payload{Command: &pb.Payload_ObserveHead{ObserveHead: commands[branch]}})
	}
}
