// Package inventory finds the data files whose records differ between two states.
//
// A cluster can have thousands of files, of which a commit changes one. Code that derives something from all records
// therefore keeps its result, and updates it for the files that a Tracker names.
package inventory

import (
	"slices"
	"weak"

	"github.com/honua-io/honua-gitops/fsm"
)

// Tracker remembers the data files of the last state that it saw. The zero value has seen none. It belongs to one goroutine
// at a time.
type Tracker struct {
	// state is weak, so that an idle tracker keeps no old versions in memory.
	state weak.Pointer[fsm.State]
	// files has the records by their hashes. spare is the buffer for the next list.
	files, spare []*fsm.DataFile
}

// Update returns the hashes of the files that were added, dropped or changed since the last call. The state may be older than
// the last one. A change is one of a file's holders, or of whether it is complete, removed, detached or part of a version.
//
// It takes constant time if no record has changed. Otherwise it compares a pointer for each file, because states share their
// records.
func (t *Tracker) Update(state *fsm.State) (changed []string) {
	last := t.state.Value()
	t.state = weak.Make(state)
	if last != nil && last.SameData(state) {
		return nil
	}
	old := t.files
	current := t.spare[:0]
	for f := range state.DataFiles() {
		current = append(current, f)
		for len(old) > 0 && old[0] != f && old[0].SHA256 < f.SHA256 {
			changed = append(changed, old[0].SHA256)
			old = old[1:]
		}
		known := len(old) > 0 && (old[0] == f || old[0].SHA256 == f.SHA256)
		if !known || !equivalent(old[0], f) {
			changed = append(changed, f.SHA256)
		}
		if known {
			old = old[1:]
		}
	}
	for _, dropped := range old {
		changed = append(changed, dropped.SHA256)
	}
	clear(t.files)
	t.spare = t.files
	t.files = current
	return changed
}

// equivalent ignores how many versions refer to a file, because each commit changes that for all files.
func equivalent(a, b *fsm.DataFile) bool {
	if a == b {
		return true
	}
	sameContent := a.Complete() == b.Complete() && a.RemovedAtMs == b.RemovedAtMs && a.Detached == b.Detached
	return sameContent && (a.Refs > 0) == (b.Refs > 0) && slices.Equal(a.Copies, b.Copies)
}
