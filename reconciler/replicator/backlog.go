package replicator

import (
	"maps"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore/inventory"
)

// backlog has the files on which the state and the disk disagree, so that a step need not look at the others. A file is
// examined again whenever its record or its presence on the disk changes.
type backlog struct {
	mu      sync.Mutex
	tracker inventory.Tracker
	// sources are those of the working set when the backlog was last updated.
	sources          []string
	unsettled, stray map[string]bool
}

// work is the backlog in one state. Its hashes are sorted.
type work struct {
	state *fsm.State
	// unsettled files are complete in the state, and this node lacks them or is not on record as their holder.
	unsettled []string
	// stray files are on the disk, whole or in part. The state has dropped them, or they are outside the working set.
	stray []string
}

// pendingWork returns the backlog in the newest state.
func (r *Replicator) pendingWork() work {
	b := &r.backlog
	b.mu.Lock()
	defer b.mu.Unlock()
	state := r.config.Store.State()
	changed := append(b.tracker.Update(state), r.blobs.TakeChanged()...)
	if sources := r.working.sourcesIn(state); !slices.Equal(sources, b.sources) {
		b.sources = sources
		changed = append(changed, r.blobs.Hashes()...)
	}
	for _, hash := range changed {
		b.unsettled = setMember(b.unsettled, hash, r.isUnsettled(state, hash))
		b.stray = setMember(b.stray, hash, r.isStray(state, hash))
	}
	return work{state: state, unsettled: slices.Sorted(maps.Keys(b.unsettled)), stray: slices.Sorted(maps.Keys(b.stray))}
}

func (r *Replicator) isUnsettled(state *fsm.State, hash string) bool {
	f := state.DataFile(hash)
	if f == nil || !f.Complete() {
		return false
	}
	held := slices.Contains(f.Copies, fsm.DataCopy{NodeID: r.config.NodeID, Incarnation: r.config.Incarnation})
	return !held || !r.blobs.Has(hash)
}

func (r *Replicator) isStray(state *fsm.State, hash string) bool {
	f := state.DataFile(hash)
	needed := f != nil && f.RemovedAtMs == 0 && r.working.has(state, hash)
	return !needed && r.blobs.Occupies(hash)
}

// setMember adds a hash to a set, or deletes it. An empty set becomes nil, because a map that once had thousands of entries
// stays slow to list.
func setMember(set map[string]bool, hash string, member bool) map[string]bool {
	if member {
		if set == nil {
			set = map[string]bool{}
		}
		set[hash] = true
		return set
	}
	delete(set, hash)
	if len(set) == 0 {
		return nil
	}
	return set
}
