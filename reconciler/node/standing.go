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

// standing says what the journal's activations mean. It is a file of its own, because 0.12 refuses new fields in the journal.
type standing struct {
	// ClusterID and Timeline are those in which the node last caught up, with this Incarnation.
	ClusterID   string `json:"clusterId"`
	Timeline    string `json:"timeline,omitempty"`
	Incarnation string `json:"incarnation"`
	// Rank is as durable as what the node serves, so that a restart sends no readers to withdrawn data (I23).
	Rank withdrawal.Rank `json:"rank"`
	// Unreported has the lost activations of which the cluster has no record yet.
	Unreported []Entry `json:"unreported,omitempty"`
}

func (n *Node) standingPath() string { return filepath.Join(n.config.DataDirectory, "standing.json") }

func (n *Node) loadStanding() {
	err := n.files.ReadRecord(n.standingPath(), &n.standing)
	if err != nil {
		n.standing = standing{}
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		n.config.Logger.Warn("this node may rank behind its peers until it has a leader", "error", err)
	}
	if n.standing.Incarnation == n.config.Incarnation {
		n.withdrawals.Resume(n.standing.Rank)
	}
}

func (n *Node) timeline() string {
	if n.config.Timeline == nil {
		return ""
	}
	return n.config.Timeline()
}

// saveStanding syncs the standing to its file if it has changed. The node must have caught up. The error wraps errDisk.
func (n *Node) saveStanding() error {
	n.savingStanding.Lock()
	defer n.savingStanding.Unlock()
	now := standing{
		ClusterID: n.config.Store.State().Meta().ClusterID, Timeline: n.timeline(), Incarnation: n.config.Incarnation,
		Rank: n.Rank(), Unreported: n.unreportedActivations(),
	}
	if reflect.DeepEqual(now, n.standing) {
		return nil
	}
	if err := n.records().WriteRecord(n.standingPath(), now); err != nil {
		return fmt.Errorf("%w: %w", errDisk, err)
	}
	n.standing = now
	return nil
}

// followStanding saves the standing after each change of the state or of what is served, and once more at the end.
func (n *Node) followStanding(ctx context.Context) {
	for {
		stops := ctx.Err() != nil
		changed := n.config.Store.Changed()
		_, _, advanced := n.served("")
		if err := n.saveStanding(); err != nil {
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
