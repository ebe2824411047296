package node

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"path/filepath"
	"reflect"

	"github.com/honua-io/honua-gitops/internal/health/withdrawal"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// checkpoint records the cluster to which the journal's activations belong, and the node's rank for readiness. It is
// stored in standing.json, because 0.12 refuses new fields in the journal.
type checkpoint struct {
	// ClusterID is that in which the node last caught up, with this Incarnation.
	ClusterID   string `json:"clusterId"`
	Incarnation string `json:"incarnation"`
	// Rank is as durable as what the node serves, so that a restart sends no readers to withdrawn data (I23).
	Rank withdrawal.Rank `json:"rank"`
	// Unreported has the lost activations of which the cluster has no record yet.
	Unreported []Entry `json:"unreported,omitempty"`
}

func (n *Node) checkpointPath() string { return filepath.Join(n.config.DataDirectory, "standing.json") }

func (n *Node) loadCheckpoint() {
	err := n.files.ReadRecord(n.checkpointPath(), &n.checkpoint)
	if err != nil {
		n.checkpoint = checkpoint{}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.config.Logger.Warn("this node may rank behind its peers until it has a leader", "error", err)
	}
	if n.checkpoint.Incarnation == n.config.Incarnation {
		n.withdrawals.Resume(n.checkpoint.Rank)
	}
}

// saveCheckpoint syncs the checkpoint to its file if it has changed. The node must have caught up. The error wraps
// errDisk.
func (n *Node) saveCheckpoint() error {
	n.savingCheckpoint.Lock()
	defer n.savingCheckpoint.Unlock()
	now := checkpoint{
		ClusterID: n.config.Store.State().Meta().ClusterID, Incarnation: n.config.Incarnation,
		Rank: n.Rank(), Unreported: n.unreportedActivations(),
	}
	if reflect.DeepEqual(now, n.checkpoint) {
		return nil
	}
	if err := n.retryingFiles().WriteRecord(n.checkpointPath(), now); err != nil {
		return fmt.Errorf("%w: %w", errDisk, err)
	}
	n.checkpoint = now
	return nil
}

// followCheckpoint saves the checkpoint after each change of the state or of what is served, and once more at the end.
func (n *Node) followCheckpoint(ctx context.Context) {
	for {
		stops := ctx.Err() != nil
		changed := n.config.Store.Changed()
		_, _, advanced := n.served("")
		if err := n.saveCheckpoint(); err != nil {
			n.fail(err)
			return
		}
		if stops {
			return
		}
		clock.Sleep(ctx, maxReconcileDelay)
		select {
		case <-ctx.Done():
		case <-changed:
		case <-advanced:
		}
	}
}
