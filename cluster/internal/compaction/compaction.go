// Package compaction limits the size of the Raft log, and erases removed data files from a node's disk. It owns the
// progress of an erasure, and needs the Raft group, the disk, the state and the data directory's identity.
//
// # Log compaction
//
// A node takes a snapshot when the log has grown by 4,096 entries or 64 MiB since the last one. It keeps 2,048 trailing
// entries, up to 32 MiB, so that a node that was briefly offline catches up without a full snapshot. One RPC carries
// 256 KiB of entries, or a single larger entry.
//
// # Removing data
//
// Removing data takes one log entry. Each node then takes a snapshot, deletes older snapshots and the log up to that
// entry, and writes a new raft.db, because deleted entries stay in the free pages of the old one. The file incarnation
// records the node's progress.
package compaction

import (
	"context"
	"errors"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// Config is what a Compactor needs.
type Config struct {
	Group *raftgroup.Group
	Disk  *storage.Disk
	Store *fsm.Store
	// Identity stores up to which index removed data have been erased.
	Identity *identity.Identity
	Logger   *slog.Logger
	// The following fields are those of cluster.Config.
	DataDirectory string
	SnapshotBytes int64
	TrailingLogs  uint64
	EraseCopies   func(context.Context) error
}

// Compactor shortens the log, and erases removed data.
type Compactor struct {
	cfg Config
	// lastAttempt is the last attempt to erase removed data files, or nil.
	lastAttempt atomic.Pointer[eraseAttempt]
}

// New returns a Compactor. The node runs Compact and Erase once Raft has started.
func New(cfg Config) *Compactor { return &Compactor{cfg: cfg} }

// snapshotRetry is the backoff after a failed snapshot. Raft takes none during a membership change, for example.
const snapshotRetry = time.Second

// Compact makes a snapshot whenever the entries since the last one have too many bytes. Raft itself counts the entries,
// and one with a part of a data file is a thousand times as large as most others.
func (c *Compactor) Compact(ctx context.Context) error {
	// A snapshot covers only applied entries, so it becomes due when an entry is applied, and not when it is stored.
	due := func(s *fsm.State) bool { return c.cfg.Disk.Uncovered(s.Index()) > c.cfg.SnapshotBytes }
	for {
		if _, err := c.cfg.Store.Until(ctx, due); err != nil {
			return nil //nolint:nilerr // the wait ended because the node stops
		}
		if err := c.Snapshot(ctx, c.cfg.Disk.Newest(c.cfg.SnapshotBytes/2)); err != nil {
			c.cfg.Logger.Debug("no snapshot yet", "error", err)
			if !clock.Sleep(ctx, snapshotRetry) {
				return nil
			}
		}
	}
}

// Snapshot takes a snapshot, and keeps at most trailing entries before it. With concurrent calls, Raft may keep more.
func (c *Compactor) Snapshot(ctx context.Context, trailing uint64) error {
	if err := c.setTrailingLogs(min(trailing, c.cfg.TrailingLogs)); err != nil {
		return err
	}
	err := c.cfg.Group.Await(ctx, func() raft.Future { return c.cfg.Group.Raft().Snapshot() })
	return errors.Join(err, c.setTrailingLogs(c.cfg.TrailingLogs))
}

// setTrailingLogs says how many entries stay in the log before the next snapshots.
func (c *Compactor) setTrailingLogs(entries uint64) error {
	return c.cfg.Group.Reload(func(config *raft.ReloadableConfig) { config.TrailingLogs = entries })
}
