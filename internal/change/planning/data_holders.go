package planning

import (
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore/inventory"
	"github.com/honua-io/honua-gitops/internal/model"
)

// LostFiles returns the data files of a version that were removed, or that no node has. Each event of a watch calls it, and
// nearly always no file of any version is lost.
func (c *Versions) LostFiles(state *fsm.State, digest string) (lost []*fsm.DataFile) {
	version := state.Version(digest)
	if version == nil {
		return nil
	}
	isLost := func(hash string) bool {
		f := state.DataFile(hash)
		return f != nil && (f.RemovedAtMs != 0 || state.DataLost(f))
	}
	if c != nil {
		c.lost.mu.Lock()
		defer c.lost.mu.Unlock()
		c.lost.update(state, nil, isLost)
		if len(c.lost.hashes) == 0 {
			return nil
		}
		isLost = c.lost.has
	}
	for _, hash := range version.Data {
		if isLost(hash) {
			lost = append(lost, state.DataFile(hash))
		}
	}
	return lost
}

// UnreplicatedFiles returns the hashes of those files that no majority of the voters has (I20). The leader calls it at each
// step of a commit.
func (c *Versions) UnreplicatedFiles(state *fsm.State, voters []string, files []model.DataFile) map[string]bool {
	isReplicated := func(hash string) bool { return state.DataReplicated(hash, voters) }
	if c != nil {
		c.replicated.mu.Lock()
		defer c.replicated.mu.Unlock()
		c.replicated.update(state, voters, isReplicated)
		isReplicated = c.replicated.has
	}
	missing := map[string]bool{}
	for _, f := range files {
		if !isReplicated(f.SHA256) {
			missing[f.SHA256] = true
		}
	}
	return missing
}

// fileSet caches for which data files of a state a condition on their holders is true.
type fileSet struct {
	mu      sync.Mutex
	tracker inventory.Tracker
	// disks and voters decide which reports count. They can change while the records of all files stay the same.
	disks  []fsm.DataCopy
	voters []string
	hashes map[string]bool
}

// update tests the condition again for the files that have changed. The caller holds the lock.
func (s *fileSet) update(state *fsm.State, voters []string, condition func(hash string) bool) {
	var disks []fsm.DataCopy
	for n := range state.Nodes() {
		disks = append(disks, fsm.DataCopy{NodeID: n.ID, Incarnation: n.Incarnation})
	}
	if s.hashes == nil || !slices.Equal(disks, s.disks) || !slices.Equal(voters, s.voters) {
		s.disks = disks
		s.voters = slices.Clone(voters)
		s.tracker = inventory.Tracker{}
		s.hashes = map[string]bool{}
	}
	for _, hash := range s.tracker.Update(state) {
		if condition(hash) {
			s.hashes[hash] = true
		} else {
			delete(s.hashes, hash)
		}
	}
}

func (s *fileSet) has(hash string) bool { return s.hashes[hash] }
