package node

import (
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
)

// layerTimesPath names the file that says when the served layers last changed, for a start without a leader.
func (n *Node) layerTimesPath() string {
	return filepath.Join(n.config.DataDirectory, "layer-times.json")
}

func (n *Node) loadLayerTimes() {
	err := n.files.ReadRecord(n.layerTimesPath(), &n.savedTimes)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.config.Logger.Warn("layers have no update times until this node has caught up with a leader", "error", err)
	}
}

// saveLayerTimes syncs the times of activations to their file if they have changed. Its error wraps errDisk.
func (n *Node) saveLayerTimes(ready []*activation) error {
	next := map[string][]fsm.LayerTime{}
	maps.Copy(next, n.savedTimes)
	changed := false
	for _, a := range ready {
		changed = changed || !slices.Equal(a.times, next[a.entry.Environment])
		next[a.entry.Environment] = a.times
	}
	if !changed {
		return nil
	}
	if err := n.retryingFiles().WriteRecord(n.layerTimesPath(), next); err != nil {
		return fmt.Errorf("%w: %w", errDisk, err)
	}
	n.savedTimes = next
	return nil
}

// setTimes tells the catalog of an activation when its layers last changed.
func (a *activation) setTimes(versions *planning.Versions, times []fsm.LayerTime) {
	a.times = times
	if len(times)+len(a.captures) == 0 {
		return
	}
	byFingerprint := make(map[uint64]time.Time, len(times))
	for _, t := range times {
		byFingerprint[t.Fingerprint] = time.UnixMilli(t.Updated).UTC()
	}
	byID := make(map[string]time.Time, len(times))
	for id, fingerprint := range versions.LayerFingerprints(a.built.Model()) {
		byID[id] = byFingerprint[fingerprint.Stored(times)]
	}
	addCaptureTimes(byID, a.built.Model(), a.captures)
	a.built.SetUpdated(byID)
}

// hasWrongTimes reports whether the active version is served with other times than the state has: their file was lost, or
// the cluster has corrected its clock.
func (s serving) hasWrongTimes(state *fsm.State, env *fsm.Environment) bool {
	current := s.Epoch == env.Active.Epoch && s.ActivationIndex == env.Active.Index
	return current && !slices.Equal(s.times, state.LayerTimes(env.Name))
}
