package applier

import (
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
)

// retainedStates is the number of recent states that a node keeps for
// comparisons, because a peer can be a little behind. They need little
// memory, because they share nearly all records.
const retainedStates = 128

// stateHashes retains the most recent states, and hashes them on demand. Hashing every state would cost as much as
// applying its entry.
type stateHashes struct {
	mu     sync.Mutex
	newest uint64
	ring   [retainedStates]*fsm.State
}

func (h *stateHashes) record(state *fsm.State) {
	h.mu.Lock()
	defer h.mu.Unlock()
	h.newest = state.Index()
	h.ring[h.newest%retainedStates] = state
}

// reset forgets the earlier states after a snapshot was restored.
func (h *stateHashes) reset(state *fsm.State) {
	h.mu.Lock()
	h.ring = [retainedStates]*fsm.State{}
	h.mu.Unlock()
	h.record(state)
}

// at returns the hash at an index; ok is false if it is not known.
func (h *stateHashes) at(index uint64) (hash [32]byte, ok bool) {
	h.mu.Lock()
	known := h.ring[index%retainedStates]
	h.mu.Unlock()
	if known == nil || index == 0 || known.Index() != index {
		return hash, false
	}
	return known.Hash(), true
}

func (h *stateHashes) last() (index uint64, hash [32]byte, ok bool) {
	h.mu.Lock()
	index = h.newest
	h.mu.Unlock()
	hash, ok = h.at(index)
	return index, hash, ok
}

// HashAt returns the state hash at a recent index. ok is false if it is not known.
func (a *Applier) HashAt(index uint64) (hash [32]byte, ok bool) { return a.hashes.at(index) }
