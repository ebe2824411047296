package storage

import (
	"errors"

	"github.com/hashicorp/raft"
)

// After a follower installs a snapshot, hashicorp/raft keeps log entries that conflict with the snapshot
// (https://github.com/hashicorp/raft/issues/697). This file implements the missing rules from figures 2 and 13 of Ongaro and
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

// PrepareAppend rewrites an incoming AppendEntries request, so that the follower accepts the entries after its snapshot
// and never commits stale ones.
func (d *Disk) PrepareAppend(request *raft.AppendEntriesRequest) {
	// Raft would commit up to the end of this node's log, but entries beyond the request may be stale (I11).
	lastMatching := request.PrevLogEntry + uint64(len(request.Entries))
	request.LeaderCommitIndex = min(request.LeaderCommitIndex, lastMatching)

	// Raft's consistency check compares the previous entry with the log, which may lack the snapshot's last entry. The
	// follower would reject the request, and the leader would resend the snapshot in a loop (I14).
	index, term := d.SnapshotEnd()
	if request.PrevLogEntry == index && request.PrevLogTerm == term {
		request.PrevLogEntry = 0 // makes Raft skip the check
	}
}
