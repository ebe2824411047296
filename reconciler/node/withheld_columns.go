package node

import (
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/capture"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
)

// A catalog is built without the columns that a rollback or a restore withholds (I40). Until it is, the restrictions keep
// their layers private.

// withheldColumns returns the columns that an environment leaves out of its active version.
func withheldColumns(env *fsm.Environment) model.WithheldColumns {
	return model.WithheldIn(planning.HiddenRestrictions(env))
}

// dataOf returns how to build a version that this node has served before. It needs no leader.
func (n *Node) dataOf(environment, digest string, captures capture.Binding) servedData {
	return servedData{captures, model.WithheldIn(n.currentRestrictions().Environments[environment].of(digest))}
}

// withholdsOtherColumns reports whether the served catalog leaves out other columns than the state says, as after they were
// published again.
func (n *Node) withholdsOtherColumns(env *fsm.Environment) bool {
	if env.Active.Kind == fsm.Deploy { // a deployment withholds nothing
		return false
	}
	current, release, ok := n.config.Registry.Current(env.Name)
	if !ok {
		return false
	}
	defer release()
	return !maps.EqualFunc(current.Withheld(), withheldColumns(env), slices.Equal)
}
