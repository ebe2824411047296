package replicator

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/blobstore"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxReported is the number of files in one command. The entry that records them causes the next report.
const maxReported = 1000

// Report corrects what the state says of this node's disk. It calls itself a holder only of files that it has checked
// and synced (I20).
func (r *Replicator) Report(ctx context.Context) error {
	pending := r.pendingWork()
	state := pending.state
	self := state.Node(r.config.NodeID)
	if r.config.Cluster == nil || self == nil || self.Incarnation != r.config.Incarnation {
		return nil
	}
	m := &pb.RecordData{NodeId: self.ID, Incarnation: self.Incarnation, Index: state.Index()}
	reported := func() int { return len(m.GetHeld()) + len(m.GetMissing()) + len(m.GetNoRoom()) }
	for _, hash := range pending.unsettled {
		if reported() == maxReported || ctx.Err() != nil {
			break
		}
		f := state.DataFile(hash)
		held := slices.Contains(f.Copies, fsm.DataCopy{NodeID: self.ID, Incarnation: self.Incarnation})
		full := slices.Contains(f.Copies, fsm.DataCopy{NodeID: self.ID, Incarnation: self.Incarnation, NoRoom: true})
		switch {
		case r.blobs.Has(f.SHA256):
			if !held && r.noteDamage(r.blobs.Verify(f.SHA256)) == nil {
				m.Held = append(m.Held, f.SHA256)
			}
		case r.lastFailureIs(f.SHA256, blobstore.ErrNoRoom):
			if !full {
				m.NoRoom = append(m.NoRoom, f.SHA256)
			}
		case held || full:
			m.Missing = append(m.Missing, f.SHA256)
		}
	}
	// Also without news: a read of Git may have replaced a damaged file of which this node is a holder already.
	if err := r.blobs.Sync(); err != nil || reported() == 0 {
		return err
	}
	return r.config.Cluster.Propose(ctx, &pb.Payload{Command: &pb.Payload_RecordData{RecordData: m}})
}

// lastFailureIs reports whether the last attempt to get a file failed for a reason.
func (r *Replicator) lastFailureIs(hash string, reason error) bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return errors.Is(r.failures[hash], reason)
}

// Warnings says why this node lacks files, and what to do.
func (r *Replicator) Warnings() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	if len(r.failures) == 0 {
		return nil
	}
	err := r.failures[slices.Min(slices.Collect(maps.Keys(r.failures)))]
	remedy := "it keeps trying"
	if errors.Is(err, blobstore.ErrNoRoom) {
		remedy = "free space on its disk, or lower GitOps.Limits.MaxDataBytes"
	}
	return []string{fmt.Sprintf("it lacks %d of the data files (%v): %s", len(r.failures), err, remedy)}
}
