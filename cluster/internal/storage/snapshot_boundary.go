package storage

import (
	"errors"

	"github.com/hashicorp/raft"
)

// When the Raft library installs a snapshot, it keeps the follower's log even if that conflicts with the snapshot
// (https://github.com/hashicorp/raft/issues/697). This file supplies the missing rules from figures 2 and 13 of Ongaro and
// Ousterhout, In Search of an Understandable Consensus Algorithm.

// boundary is the last entry that a snapshot covers.
type boundary struct{ index, term uint64 }

// SnapshotEnd returns the index and term of the last entry in the newest snapshot, or zeros without a snapshot.
func (d *Disk) SnapshotEnd() (index, term uint64) {
	if end := d.snapshots.ended.Load(); end != nil {
		return end.index, end.term
	}
	return 0, 0
}

// DiscardStaleEntries deletes the entries up to the end of the newest snapshot, unless the log has the snapshot's last
// entry. Only that entry proves that those before it were committed. Without it they may be a deposed leader's, and
// this node would replicate them as committed when it next leads (I3, I11).
//
// Later entries stay, because Raft caches the index of the last one. The leader's next entry replaces them.
//
// It runs after each snapshot. Call it before Raft starts too, because the process may have died in between.
func (d *Disk) DiscardStaleEntries() error {
	index, term := d.SnapshotEnd()
	first, err := d.Log.FirstIndex()
	if err != nil || first == 0 || first > index {
		return err
	}
	var entry raft.Log
	err = d.Log.GetLog(index, &entry)
	if err != nil && !errors.Is(err, raft.ErrLogNotFound) {
		return err
	}
	if err == nil && entry.Term == term {
		return nil
	}
	return d.Log.DeleteRange(first, index)
}

// PrepareAppend adjusts a leader's request before this node's Raft handles it.
func (d *Disk) PrepareAppend(request *raft.AppendEntriesRequest) {
	// Raft would commit up to the end of this node's log, but entries beyond the request may be stale (I11).
	lastMatching := request.PrevLogEntry + uint64(len(request.Entries))
	request.LeaderCommitIndex = min(request.LeaderCommitIndex, lastMatching)

	// Raft looks for the previous entry in the log, where the last one of a snapshot is missing or stale. It would refuse the
	// request, and get the same snapshot again and again (I14). So compare with the snapshot here.
	index, term := d.SnapshotEnd()
	if request.PrevLogEntry == index && request.PrevLogTerm == term {
		request.PrevLogEntry = 0 // makes Raft skip its comparison
	}
}
