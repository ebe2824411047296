package replicator

import (
	"sync"

	"github.com/honua-io/honua-gitops/fsm"
)

// minDeltaBytes is the size from which a file is worth the search for a base.
const minDeltaBytes = 4 << 10

// baseFinder chooses the earlier version from which a node rebuilds a file. It lists the files only once, and only if one is
// needed, because a commit can have thousands.
type baseFinder struct {
	state *fsm.State
	has   func(hash string) bool
	// served and retained are by path.
	served   func() map[string]string
	retained func() map[string][]*fsm.DataFile
}

func (r *Replicator) newBaseFinder(state *fsm.State) baseFinder {
	served := func() map[string]string { return nil }
	if r.config.ServedPaths != nil {
		served = sync.OnceValue(r.config.ServedPaths)
	}
	retained := sync.OnceValue(func() map[string][]*fsm.DataFile {
		byPath := map[string][]*fsm.DataFile{}
		for f := range state.DataFiles() {
			byPath[f.Path] = append(byPath[f.Path], f)
		}
		return byPath
	})
	return baseFinder{state: state, has: r.blobs.Has, served: served, retained: retained}
}

// find returns the hash of a file on this node's disk that had the same path, or "".
//
// The served version comes first. A newer one may be a broken export that was rejected, and the state knows only the first
// path of a file that was moved, or that several environments have.
func (b baseFinder) find(f *fsm.DataFile) string {
	if f.Size < minDeltaBytes {
		return ""
	}
	if served := b.state.DataFile(b.served()[f.Path]); b.usable(served) {
		return served.SHA256
	}
	var nearest *fsm.DataFile
	for _, other := range b.retained()[f.Path] {
		isNearer := nearest == nil || entriesBetween(f, other) < entriesBetween(f, nearest)
		if isNearer && b.usable(other) {
			nearest = other
		}
	}
	if nearest == nil {
		return ""
	}
	return nearest.SHA256
}

// usable reports whether this node has a file, and the cluster retains it, so that a holder is likely to have it too.
func (b baseFinder) usable(f *fsm.DataFile) bool { return f != nil && f.Complete() && b.has(f.SHA256) }

// entriesBetween returns how far apart in the log two files were recorded. A node that joins fetches older versions too.
func entriesBetween(a, b *fsm.DataFile) uint64 { return max(a.Since, b.Since) - min(a.Since, b.Since) }
