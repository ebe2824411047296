package storage

import (
	"bytes"
	"errors"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// boundaryLog supplies the entry at which the newest snapshot ends. A leader sends the entries after a snapshot together
// with the index and term of the entry before them. A follower that installed the snapshot does not have that entry. It
// would refuse the same request a second time, for example because its first response was lost, and the leader would send
// the same snapshot again and again (https://github.com/hashicorp/raft/issues/697). The last entry of a snapshot is
// committed, so its index and term are enough to compare (Ongaro and Ousterhout, In Search of an Understandable Consensus
// Algorithm, figure 13).
type boundaryLog struct {
	raft.LogStore
	// end is the last entry of the newest snapshot, or nil.
	end *atomic.Pointer[boundary]
	// leads reports whether this node leads. A leader reads entries to send them, so it only gets real ones.
	leads func() bool
}

// boundary is the last entry that a snapshot covers.
type boundary struct{ index, term uint64 }

// boundaryMark marks, in its extensions, an entry that only stands for the end of a snapshot.
var boundaryMark = []byte("the end of a snapshot")

// GetLog returns an entry that has only an index and a term, if the newest snapshot ends there and the log does not
// have that entry.
func (l *boundaryLog) GetLog(index uint64, log *raft.Log) error {
	err := l.LogStore.GetLog(index, log)
	end := l.end.Load()
	if end == nil || end.index != index || l.leads() {
		return err
	}
	unreadable := err != nil && !errors.Is(err, raft.ErrLogNotFound)
	matchesSnapshot := err == nil && log.Term == end.term
	if unreadable || matchesSnapshot {
		return err
	}
	*log = raft.Log{Index: end.index, Term: end.term, Type: raft.LogNoop, Extensions: boundaryMark}
	return nil
}

// errBoundary keeps a marked entry from being sent. A replication that began while this node led may read one after the
// end of the leadership.
var errBoundary = errors.New("this node leads no more")

// Sendable refuses requests with an entry that stands for the end of a snapshot.
func Sendable(args *raft.AppendEntriesRequest) error {
	for _, entry := range args.Entries {
		if entry.Type == raft.LogNoop && bytes.Equal(entry.Extensions, boundaryMark) {
			return errBoundary
		}
	}
	return nil
}
