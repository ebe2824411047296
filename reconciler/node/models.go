package node

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/planning"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// OperationModels returns the active model of an environment, which may be nil, and the one that its operation activates.
// It parses only what this node has neither activated nor staged.
func (n *Node) OperationModels(state *fsm.State, env *fsm.Environment) (active, next *catalog.Model, err error) {
	active, err = n.activeModel(state, env)
	if err != nil {
		return nil, nil, err
	}
	if staged := n.stages.model(env.Name, env.Operation.Digest); staged != nil {
		return active, staged, nil
	}
	version, err := planning.Stored(state, env.Name, env.Operation.Digest)
	return active, version.Model, err
}

func (n *Node) activeModel(state *fsm.State, env *fsm.Environment) (*catalog.Model, error) {
	digest := env.Base().Digest
	if current, release, ok := n.config.Registry.Current(env.Name); ok {
		defer release()
		if current.Digest() == digest {
			return current.Model(), nil
		}
	}
	version, err := planning.Stored(state, env.Name, digest)
	return version.Model, err
}
