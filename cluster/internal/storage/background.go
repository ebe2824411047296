package storage

import (
	"slices"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// backgroundLog lets a leader send entries while it is still writing them, which halves the time of a commit on slow
// disks (Ongaro, Consensus: Bridging Theory and Practice, section 10.2.1). Raft counts the leader's copy as soon as
// StoreLogs returns, so three rules keep an entry from being committed, or vouched for, before that copy is durable (I3):
//
//   - The transport calls Disk.AwaitStored before it tells raft that a follower has the entry. With two or more voters,
//     no majority is complete without a follower.
//   - A configuration is written at once, because it may leave the leader as the only voter.
//   - Every other write waits, including that of a term. So the log is durable before the node votes or follows.
type backgroundLog struct {
	raft.LogStore
	// allowed reports whether this node leads, and is not the only voter.
	allowed func() bool
	// writing is the batch that is being written, or that has failed. Only raft's main loop starts one.
	writing atomic.Pointer[batch]
}

// batch is a write of consecutive entries. err is set before done is closed.
type batch struct {
	entries []*raft.Log
	done    chan struct{}
	err     error
}

func (b *batch) first() uint64 { return b.entries[0].Index }
func (b *batch) last() uint64  { return b.entries[len(b.entries)-1].Index }

// StoreLogs waits for the previous write, so that raft collects the commands that arrive meanwhile into one batch.
func (l *backgroundLog) StoreLogs(entries []*raft.Log) error {
	if err := l.flush(); err != nil {
		return err
	}
	isConfiguration := func(entry *raft.Log) bool { return entry.Type == raft.LogConfiguration }
	if len(entries) == 0 || slices.ContainsFunc(entries, isConfiguration) || !l.allowed() {
		return l.LogStore.StoreLogs(entries)
	}
	b := &batch{entries: entries, done: make(chan struct{})}
	l.writing.Store(b)
	go func() { // flush waits for it
		defer close(b.done)
		b.err = l.LogStore.StoreLogs(entries)
		if b.err == nil {
			l.writing.Store(nil)
		}
	}()
	return nil
}

// StoreLog is StoreLogs of one entry.
func (l *backgroundLog) StoreLog(entry *raft.Log) error { return l.StoreLogs([]*raft.Log{entry}) }

// flush waits until everything that raft has stored is durable.
func (l *backgroundLog) flush() error {
	b := l.writing.Load()
	if b == nil {
		return nil
	}
	<-b.done
	return b.err
}

// DeleteRange deletes entries, after the write that is in progress.
func (l *backgroundLog) DeleteRange(first, last uint64) error {
	if err := l.flush(); err != nil {
		return err
	}
	return l.LogStore.DeleteRange(first, last)
}

// GetLog also returns an entry that is being written.
func (l *backgroundLog) GetLog(index uint64, entry *raft.Log) error {
	if b := l.writing.Load(); b != nil && index >= b.first() && index <= b.last() {
		*entry = *b.entries[index-b.first()]
		return nil
	}
	return l.LogStore.GetLog(index, entry)
}

// FirstIndex counts the entries that are being written.
func (l *backgroundLog) FirstIndex() (uint64, error) {
	b := l.writing.Load()
	first, err := l.LogStore.FirstIndex()
	if b != nil && first == 0 {
		first = b.first()
	}
	return first, err
}

// LastIndex counts the entries that are being written.
func (l *backgroundLog) LastIndex() (uint64, error) {
	if b := l.writing.Load(); b != nil {
		return b.last(), nil
	}
	return l.LogStore.LastIndex()
}

// flushedVotes stores a term or a vote only after the log is durable.
type flushedVotes struct {
	raft.StableStore
	log *backgroundLog
}

// Set stores a value. If the log could not be written, the store refuses, as after any failed write.
func (v flushedVotes) Set(key, value []byte) error {
	_ = v.log.flush()
	return v.StableStore.Set(key, value)
}

// SetUint64 is like Set.
func (v flushedVotes) SetUint64(key []byte, value uint64) error {
	_ = v.log.flush()
	return v.StableStore.SetUint64(key, value)
}

// AwaitStored waits until the entries up to an index are durable. It returns raft.ErrTransportShutdown once stop is closed.
func (d *Disk) AwaitStored(index uint64, stop <-chan struct{}) error {
	b := d.background.writing.Load()
	if b == nil || index < b.first() {
		return nil
	}
	select {
	case <-b.done:
		return b.err
	case <-stop:
		return raft.ErrTransportShutdown
	}
}

// Flush waits for the write that raft has left in progress. Failure reports whether it failed.
func (d *Disk) Flush() { _ = d.background.flush() }
