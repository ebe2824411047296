package replicator

import (
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// borrowFor is how long an ephemeral replica keeps a file that it fetched for another purpose, such as a preview.
const borrowFor = 5 * time.Minute

// workingSet has the files that an ephemeral replica keeps: those of the active, the previous and the staging version of each
// environment. A nil workingSet has every file.
type workingSet struct {
	mu sync.Mutex
	// files was computed from sources, which are those of state.
	state   *fsm.State
	sources []string
	files   map[string]bool
	// borrowed has the times at which other files were last asked for.
	borrowed map[string]time.Time
}

// has reports whether a file belongs to the working set in a state.
func (w *workingSet) has(state *fsm.State, hash string) bool {
	if w == nil {
		return true
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	if w.state != state {
		w.update(state)
	}
	return w.files[hash]
}

// update lists the files again only if they have other sources, which few entries cause.
func (w *workingSet) update(state *fsm.State) {
	w.state = state
	sources := w.sourcesIn(state)
	if slices.Equal(sources, w.sources) {
		return
	}
	w.sources = sources
	w.files = map[string]bool{}
	for env := range state.Environments() {
		for _, b := range state.VersionsInService(env) {
			for _, file := range b.Data {
				w.files[file] = true
			}
		}
	}
	for capture := range state.CapturesInUse() {
		w.files[capture.SHA256] = true
	}
}

// sourcesIn returns the digests of the versions and the hashes of the captures that make up the working set in a state.
func (w *workingSet) sourcesIn(state *fsm.State) (sources []string) {
	if w == nil {
		return nil
	}
	for env := range state.Environments() {
		for _, b := range state.VersionsInService(env) {
			sources = append(sources, b.Digest)
		}
	}
	for capture := range state.CapturesInUse() {
		sources = append(sources, capture.SHA256)
	}
	return sources
}

// borrow notes that somebody needs a file now.
func (w *workingSet) borrow(state *fsm.State, hash string, now time.Time) {
	if w.has(state, hash) {
		return
	}
	w.mu.Lock()
	defer w.mu.Unlock()
	maps.DeleteFunc(w.borrowed, func(_ string, at time.Time) bool { return now.Sub(at) >= borrowFor })
	w.borrowed[hash] = now
}

// keeps reports whether a file that the cluster retains stays on this node. It does unless an available voter has it too, so
// that a replica never deletes the last copy (I20).
func (w *workingSet) keeps(state *fsm.State, f *fsm.DataFile, now time.Time) bool {
	if w.has(state, f.SHA256) || f.Reservations > 0 {
		return true
	}
	heldByVoter := slices.ContainsFunc(state.Holders(f), func(id string) bool {
		holder := state.Node(id)
		return holder.Voter && holder.Available
	})
	w.mu.Lock()
	defer w.mu.Unlock()
	return !heldByVoter || now.Sub(w.borrowed[f.SHA256]) < borrowFor
}
