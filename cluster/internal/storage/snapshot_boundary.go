package storage

import (
	"errors"

	"github.com/hashicorp/raft"
)

// hashicorp/raft installs every snapshot that it receives, and keeps log entries that conflict with it
// (https://github.com/hashicorp/raft/issues/697). This file implements the missing rules from figures 2 and 13 of Ongaro and
// Ousterhout, In Search of an Understandable Consensus Algorithm.

// position identifies an entry of the log.
type position struct{ index, term uint64 }

// SnapshotEnd returns the index and term of the last entry in the newest snapshot, or zeros without a snapshot. The index
// never falls.
func (d *Disk) SnapshotEnd() (index, term uint64) {
	if newest := d.snapshots.newest.Load(); newest != nil {
		return newest.Index, newest.Term
	}
	return 0, 0
}

// SnapshotConfigurationIndex returns the index of the Raft configuration in the newest snapshot, or 0.
func (d *Disk) SnapshotConfigurationIndex() uint64 {
	if newest := d.snapshots.newest.Load(); newest != nil {
		return newest.ConfigurationIndex
	}
	return 0
}

// LastEntry returns the last entry of the log or of the newest snapshot, without reading the disk. It ignores entries that
// the snapshot has superseded.
func (d *Disk) LastEntry() (term, index uint64) {
	last := d.checked.last.Load()
	index, term = d.SnapshotEnd()
	if last != nil && last.index > index && last.term >= term {
		return last.term, last.index
	}
	return term, index
}

// HasCommitted reports whether this disk has a committed entry, and therefore all before it. A snapshot that ends there
// must not be installed: Raft would take its state and its members, whatever followed them (I36).
func (d *Disk) HasCommitted(index, term uint64) (bool, error) {
	// The log comes first, because a concurrent snapshot moves the entry from there.
	inLog, err := d.logHas(position{index, term})
	end, _ := d.SnapshotEnd()
	return inLog || index <= end, err
}

func (d *Disk) logHas(wanted position) (bool, error) {
	term, found, err := d.termAt(wanted.index)
	return found && term == wanted.term, err
}

func (d *Disk) termAt(index uint64) (term uint64, found bool, err error) {
	var entry raft.Log
	err = d.Log.GetLog(index, &entry)
	if errors.Is(err, raft.ErrLogNotFound) {
		return 0, false, nil
	}
	return entry.Term, err == nil, err
}

// supersedeLog runs after each newer snapshot, and discards the log unless that has the snapshot's last entry. Only that
// entry proves that the log is the cluster's. Without it, the entries may be a deposed leader's, and this node would
// replicate them as committed when it next leads, or apply them in a recovery (I3, I11).
//
// Raft caches the index of the last entry, and reads each one that the leader replaces. So the entries after the snapshot
// become empty placeholders of term 0, which match no leader's.
func (d *Disk) supersedeLog(end position) error {
	matches, err := d.logHas(end)
	if err != nil || matches {
		return err
	}
	first, last, err := d.logRange()
	if err != nil || first == 0 || first > end.index {
		return err
	}
	if err := d.Log.DeleteRange(first, last); err != nil {
		return err
	}
	var placeholders []*raft.Log
	for index := end.index + 1; index <= last; index++ {
		placeholders = append(placeholders, &raft.Log{Index: index, Type: raft.LogNoop})
	}
	if len(placeholders) == 0 {
		return nil
	}
	return d.Log.StoreLogs(placeholders)
}

// discardStaleEntries completes supersedeLog when the disk is opened. It deletes the placeholders, and the entries that a
// crash or an older build has left.
func (d *Disk) discardStaleEntries() error {
	index, term := d.SnapshotEnd()
	first, last, err := d.logRange()
	if err != nil || first == 0 {
		return err
	}
	nextTerm, hasNext, err := d.termAt(index + 1)
	if err != nil {
		return err
	}
	if hasNext && nextTerm < term { // the terms of a log never fall
		return d.Log.DeleteRange(first, last)
	}
	// Later entries stay. An older build may have received them from the leader after the snapshot.
	matches, err := d.logHas(position{index, term})
	if err != nil || matches || first > index {
		return err
	}
	return d.Log.DeleteRange(first, index)
}

func (d *Disk) logRange() (first, last uint64, err error) {
	first, err = d.Log.FirstIndex()
	if err != nil {
		return 0, 0, err
	}
	last, err = d.Log.LastIndex()
	return first, last, err
}

// PrepareAppend rewrites an incoming AppendEntries request, so that the follower accepts the entries after its snapshot,
// stores none that the snapshot covers, and never commits stale ones. No snapshot may be installed until Raft has the request.
func (d *Disk) PrepareAppend(request *raft.AppendEntriesRequest) {
	// Raft would commit up to the end of this node's log, but entries beyond the request may be stale (I11).
	lastMatching := request.PrevLogEntry + uint64(len(request.Entries))
	request.LeaderCommitIndex = min(request.LeaderCommitIndex, lastMatching)

	// The snapshot's entries are committed, so every leader that Raft accepts has the same ones. Raft looks for them in the log.
	// It would refuse the request, and the leader would resend the snapshot in a loop (I14). Or it would store them again, and
	// return to the members that they name (I36).
	end, _ := d.SnapshotEnd()
	if request.PrevLogEntry <= end {
		covered := min(end, lastMatching) - request.PrevLogEntry
		request.Entries = request.Entries[covered:]
		request.PrevLogEntry = 0 // makes Raft skip its consistency check
	}
}
