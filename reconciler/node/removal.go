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

// RemovedBeforeStart reports whether the journal listed an environment as removed when this node started.
func (n *Node) RemovedBeforeStart(environment string) bool {
	return n.journaled[environment].Phase == removed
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

// stopLostIncarnation stops serving the versions that were activated before the Raft log was lost, as soon as the node
// has a log again. The node could not tell whether those versions are outdated: activations are ordered by log index, and
// the indexes start over if the new log belongs to a new cluster.
func (n *Node) stopLostIncarnation(state *fsm.State) {
	if n.config.LostIncarnation == "" || state.Index() == 0 {
		return
	}
	n.activating.Lock()
	defer n.activating.Unlock()
	for _, s := range n.Serves() {
		if known, _, _ := n.served(s.Environment); known.Incarnation != n.config.LostIncarnation {
			continue
		}
		n.config.Registry.Swap(s.Environment, nil)
		n.mu.Lock()
		delete(n.serves, s.Environment)
		n.mu.Unlock()
	}
}
