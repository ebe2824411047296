package cluster

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A node that has lost its Raft log looks like a new node. If it bootstrapped a cluster, it would forget every rollback,
// rejection and pause, and deploy the head of the branch. So a node that once had a log only joins an existing cluster, unless
// an operator tells it to start a new one.

// logRewriteNotice is how long Node.Warnings keeps reporting that a deleted Raft log was recreated.
const logRewriteNotice = 24 * time.Hour

// openDisk opens the Raft log and the snapshots. It writes the lost-log marker file if the data directory once had a log
// and has none now.
func openDisk(cfg Config, end func(error)) (*storage.Disk, error) {
	disk, err := storage.Open(cfg.DataDirectory, cfg.Logger, end)
	if err != nil {
		return nil, err
	}
	who, err := identity.Read(cfg.DataDirectory)
	if err != nil || who.Directory().ClusterID == "" {
		return disk, nil //nolint:nilerr // it has never been in a cluster, or newNode reports the damage
	}
	term, _, err := disk.Position()
	if err == nil && term == 0 {
		err = identity.MarkLogLost(cfg.DataDirectory, who.Directory().Incarnation)
	}
	if err != nil {
		return nil, errors.Join(err, disk.Close())
	}
	if term > 0 || !disk.HasState {
		return disk, nil
	}
	// The log is lost, but snapshots remain. Move them aside: Raft would otherwise resume from the newest snapshot, and
	// silently lose everything that was committed after it.
	if err := disk.Close(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDataDirectory, err)
	}
	aside, err := identity.SetAside(cfg.DataDirectory)
	if err != nil {
		return nil, err
	}
	cfg.Logger.Warn("the log of this node is lost, so its snapshots were set aside", "component", "cluster", "directory", aside)
	return storage.Open(cfg.DataDirectory, cfg.Logger, end)
}

// LostIncarnation returns the id (incarnation) that this data directory had when it lost its Raft log, or "" if the log
// was not lost.
func (n *Node) LostIncarnation() string { return n.lostIncarnation }

// explainLostLog returns "" unless this node or a peer has lost its Raft log. In that case, it returns a message that
// tells the operator why no new cluster is bootstrapped.
func (n *Node) explainLostLog(replies map[string]*pb.GetPeerStateResponse) string {
	if !n.lostLog {
		for _, id := range slices.Sorted(maps.Keys(replies)) {
			if replies[id].GetLostLog() {
				return id + " has lost its Raft log, so no new cluster begins automatically: its status says what to do"
			}
		}
		return ""
	}
	backup := "a backup"
	if n.cfg.BackupDirectory != "" {
		backup = "the newest backup in " + n.cfg.BackupDirectory
	}
	first, where := slices.Min(append(n.founders(), n.cfg.NodeID)), ""
	if first != n.cfg.NodeID {
		where = " on " + first
	}
	return fmt.Sprintf("this node has lost its Raft log (%s), and found no cluster to join, so it only serves what it has. "+
		"Start the other nodes, if there are any. To start a new, paused cluster instead, create the empty file %s%s "+
		"(as honua node install --new-cluster does), then restore %s with honua cluster snapshot restore",
		storage.LogFile, filepath.Join(n.cfg.DataDirectory, bootstrapMarker), where, backup)
}

// watchLogFile periodically checks whether the open Raft log file was deleted, and recreates it if possible. Writes to
// a deleted file still succeed, but are lost at the next restart.
func (n *Node) watchLogFile(ctx context.Context) error {
	for clock.Tick(ctx, diskCheckInterval) {
		rewritten, err := n.disk.KeepLogFile(func() bool {
			_, err := identity.Read(n.cfg.DataDirectory)
			return err == nil
		})
		switch {
		case err != nil:
			n.log.Error("the Raft log was deleted or replaced", "error", err)
		case rewritten:
			n.logRewritten.Store(time.Now().UnixNano())
			n.log.Error("the Raft log was deleted, and has been written again", "directory", n.cfg.DataDirectory)
		}
	}
	return nil
}

// Warnings returns messages for the operator, each with a remedy, if this node's LeaderTask is stuck or its Raft log was
// recently deleted.
func (n *Node) Warnings() (warnings []string) {
	if n.taskStuck.Load() {
		warnings = append(warnings, health.LoopStuck.With().String())
	}
	if at := n.logRewritten.Load(); at != 0 && time.Since(time.Unix(0, at)) < logRewriteNotice {
		warnings = append(warnings, health.LogDeleted.With(health.UTC(time.Unix(0, at))).String())
	}
	return warnings
}
