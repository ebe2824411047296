package node

import (
	"errors"
	"maps"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/health/nodecondition"
)

// shortageOf classifies an error as a lack of disk space or memory. It returns "" for any other error.
func shortageOf(err error) nodecondition.Condition {
	switch {
	case errors.Is(err, blobstore.ErrNoRoom), errors.Is(err, dataset.ErrNoRoom):
		return nodecondition.ShortOfDisk
	case errors.Is(err, dataset.ErrKilled):
		return nodecondition.ShortOfMemory
	}
	return ""
}

// updateResourcePressure records the result of loading the data of an environment.
func (n *Node) updateResourcePressure(environment string, err error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if shortage := shortageOf(err); shortage != "" {
		n.shortages[environment] = string(shortage)
	} else {
		delete(n.shortages, environment)
	}
}

func (n *Node) currentShortages() map[string]string {
	n.mu.Lock()
	defer n.mu.Unlock()
	return maps.Clone(n.shortages)
}

// CaughtUpWith reports whether this node serves the active versions of a state, or later ones.
func (n *Node) CaughtUpWith(state *fsm.State) bool {
	for env := range state.Environments() {
		if s, _, _ := n.served(env.Name); nodecondition.Behind(s.Epoch, s.ActivationIndex, env.Active) || n.lacksCapture(state, env) {
			return false
		}
	}
	return true
}
