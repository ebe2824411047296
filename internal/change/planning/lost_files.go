package planning

import (
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore/inventory"
)

// LostFiles returns the data files of a version that were removed, or that no node has. Each event of a watch calls it, and
// nearly always no file of any version is lost.
func (v *Versions) LostFiles(state *fsm.State, digest string) (lost []*fsm.DataFile) {
	version := state.Bundle(digest)
	if version == nil {
		return nil
	}
	candidates := version.Data
	if v != nil {
		candidates = v.lost.among(state, candidates)
	}
	for _, hash := range candidates {
		if f := state.DataFile(hash); isLost(state, f) {
			lost = append(lost, f)
		}
	}
	return lost
}

func isLost(state *fsm.State, f *fsm.DataFile) bool {
	return f != nil && (f.RemovedAtMs != 0 || state.DataLost(f))
}

// lostSet has the hashes of all lost files in the last state that it saw.
type lostSet struct {
	mu      sync.Mutex
	tracker inventory.Tracker
	// disks are the data directories of that state. A node that loses its disk changes no record of a file.
	disks  []fsm.DataCopy
	hashes map[string]bool
}

// among returns those of some files that are lost, in their order.
func (s *lostSet) among(state *fsm.State, hashes []string) (lost []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.update(state)
	if len(s.hashes) == 0 {
		return nil
	}
	for _, hash := range hashes {
		if s.hashes[hash] {
			lost = append(lost, hash)
		}
	}
	return lost
}

func (s *lostSet) update(state *fsm.State) {
	var disks []fsm.DataCopy
	for n := range state.Nodes() {
		disks = append(disks, fsm.DataCopy{NodeID: n.ID, Incarnation: n.Incarnation})
	}
	if s.hashes == nil || !slices.Equal(disks, s.disks) {
		s.disks = disks
		s.tracker = inventory.Tracker{}
		s.hashes = map[string]bool{}
	}
	for _, hash := range s.tracker.Update(state) {
		if isLost(state, state.DataFile(hash)) {
			s.hashes[hash] = true
		} else {
			delete(s.hashes, hash)
		}
	}
}
