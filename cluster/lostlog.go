package cluster

import (
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

// A node that has lost its Raft log looks like a new node. If it bootstrapped a cluster, it would forget every rollback,
// rejection and pause, and deploy the head of the branch. So a node that once had a log only joins an existing cluster, unless
// an operator tells it to start a new one.

// openDisk opens the Raft log and the snapshots. It writes the lost-log marker file if the data directory once had a log
// and has none now.
func openDisk(cfg Config, end func(error)) (*storage.Disk, error) {
	disk, err := storage.Open(cfg.DataDirectory, cfg.Logger, end)
	if err != nil {
		return nil, err
	}
	stored, err := identity.Read(cfg.DataDirectory)
	if err != nil || stored.Directory().ClusterID == "" {
		return disk, nil //nolint:nilerr // it has never been in a cluster, or newNode reports the damage
	}
	term, _, err := disk.Position()
	if err == nil && term == 0 {
		err = identity.MarkLogLost(cfg.DataDirectory, stored.Directory().Incarnation)
	}
	if err != nil {
		return nil, errors.Join(err, disk.Close())
	}
	if term > 0 || !disk.HasState {
		return disk, nil
	}
	// The log is lost, but snapshots remain. Archive them: Raft would otherwise resume from the newest snapshot, and
	// silently lose everything that was committed after it.
	if err := disk.Close(); err != nil {
		return nil, fmt.Errorf("%w: %w", ErrDataDirectory, err)
	}
	archive, err := identity.Archive(cfg.DataDirectory)
	if err != nil {
		return nil, err
	}
	cfg.Logger.Warn("the log of this node is lost, so its snapshots were archived", "component", "cluster", "directory", archive)
	return storage.Open(cfg.DataDirectory, cfg.Logger, end)
}

// LostIncarnation returns the id (incarnation) that this data directory had when it lost its Raft log, or "" if the log
// was not lost.
func (n *Node) LostIncarnation() string { return n.lostIncarnation }

// explainLostLog returns "" unless this node or a peer has lost its Raft log. In that case, it returns a message that
// tells the operator why no new cluster is bootstrapped.
func (n *Node) explainLostLog(replies peerStates) string {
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
	first := slices.Min(append(n.initialVoters(), n.cfg.NodeID))
	where := ""
	if first != n.cfg.NodeID {
		where = " on " + first
	}
	return fmt.Sprintf("this node has lost its Raft log (%s), and found no cluster to join, so it only serves what it has. "+
		"Start the other nodes, if there are any. To start a new, paused cluster instead, create the empty file %s%s "+
		"(as honua node install --new-cluster does), then restore %s with honua cluster snapshot restore",
		storage.LogFile, filepath.Join(n.cfg.DataDirectory, bootstrapMarker), where, backup)
}
