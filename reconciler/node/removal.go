package node

import (
	"context"

	"github.com/honua-io/honua-gitops/fsm"
)

// stopRemoved stops serving the environments that an admin has removed. An error means that this node must stop.
func (n *Node) stopRemoved(ctx context.Context, state *fsm.State) error {
	for env := range state.Environments() {
		if !env.Removed {
			continue
		}
		known, ok, _ := n.served(env.Name)
		activatedSince := known.Epoch > state.Meta().Epoch || (known.Epoch == state.Meta().Epoch && known.ActivationIndex > env.LastActivation)
		if !ok || activatedSince {
			continue
		}
		if err := n.stopServing(known.Entry); err != nil {
			return err
		}
		n.config.Logger.InfoContext(ctx, "the environment was removed, and is no longer served", "environment", env.Name)
		n.pruneOrWarn(ctx)
	}
	return nil
}

func (n *Node) stopServing(last Entry) error {
	n.activating.Lock()
	defer n.activating.Unlock()
	last.Phase = removed
	last.Time = n.timestamp()
	if err := n.journal.Append(last); err != nil {
		return err
	}
	n.config.Registry.Swap(last.Environment, nil)
	n.mu.Lock()
	defer n.mu.Unlock()
	delete(n.serves, last.Environment)
	delete(n.shortages, last.Environment)
	return nil
}
