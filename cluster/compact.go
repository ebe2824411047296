package cluster

import (
	"context"
	"errors"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// snapshotRetry is the pause after a snapshot that could not be made, for example while a change of the configuration is
// under way.
const snapshotRetry = time.Second

// compact makes a snapshot whenever the entries since the last one have too many bytes. Raft itself counts the entries,
// and one with a part of a data file is a thousand times as large as most others.
func (n *Node) compact(ctx context.Context) error {
	for {
		if n.disk.Uncovered(n.store.State().Index()) <= n.cfg.SnapshotBytes {
			select {
			case <-ctx.Done():
				return nil
			case <-n.disk.Grown():
			}
			continue
		}
		if err := n.snapshot(ctx, n.disk.Newest(n.cfg.SnapshotBytes/2)); err != nil {
			n.log.Debug("no snapshot yet", "error", err)
			if !clock.Sleep(ctx, snapshotRetry) {
				return nil
			}
		}
	}
}

// snapshot makes a snapshot, and keeps at most so many entries of the log before it. If two callers meet, raft may keep
// more.
func (n *Node) snapshot(ctx context.Context, trailing uint64) error {
	if err := n.keepTrailing(min(trailing, n.cfg.TrailingLogs)); err != nil {
		return err
	}
	err := n.group.Await(ctx, func() raft.Future { return n.group.Raft().Snapshot() })
	return errors.Join(err, n.keepTrailing(n.cfg.TrailingLogs))
}

// keepTrailing says how many entries stay in the log before the next snapshots.
func (n *Node) keepTrailing(entries uint64) error {
	return n.group.Reload(func(c *raft.ReloadableConfig) { c.TrailingLogs = entries })
}
