package leader

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxHiddenBytes limits the ids of hidden layers in one command.
const maxHiddenBytes = 64 << 10

// addHiddenLayers adds to the activation of an automatic rollback the layers whose data the failed deployment hid (I40).
func addHiddenLayers(m *pb.Activate, versions *planning.Versions, state *fsm.State, env *fsm.Environment, op *fsm.Operation) {
	failed, _ := versions.Stored(state, env.Name, activeDigest(env)) // if it cannot be read, it counts as hiding everything
	target, _ := versions.Stored(state, env.Name, op.Digest)
	m.HiddenLayers = limitHidden(plans.HiddenLayers(target.Model, failed.Model))
}

// stillHidden returns the layers that stay private. Only the first head after a restore can add any, and not if people
// refused that head before the backup.
func stillHidden(state *fsm.State, env *fsm.Environment, active, head *model.Model) []string {
	hidden := plans.HiddenLayers(active, head)
	mayAdd := env.AwaitsHead && !state.Hold(env.Name, env.LatestDigest).IsRefusal()
	if !mayAdd && !slices.Contains(env.HiddenLayers, fsm.AllLayers) {
		hidden = slices.DeleteFunc(hidden, func(id string) bool { return !slices.Contains(env.HiddenLayers, id) })
	}
	return limitHidden(hidden)
}

// limitHidden returns a list that fits into a command. If there are too many layers, all stay private.
func limitHidden(ids []string) []string {
	size := 0
	for _, id := range ids {
		size += len(id)
	}
	if size > maxHiddenBytes {
		return []string{fsm.AllLayers}
	}
	return ids
}
