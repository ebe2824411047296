package storage

import (
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"time"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/raftlog"
)

const (
	// LogFile holds the log and the votes.
	LogFile = "raft.db"
	// retainedSnapshots is one more than raft needs, in case the newest is damaged.
	retainedSnapshots = 2
	// cachedEntries exceeds raft's batch of 64, so that replication to a
	// follower that keeps up never reads the disk.
	cachedEntries = 128
	lockTimeout   = 2 * time.Second
)

// JoinAnew is the remedy for damage on the disk of one node.
const JoinAnew = "move the data directory away and let this node rejoin"

// Disk is what raft keeps in a data directory.
type Disk struct {
	Log       raft.LogStore
	Votes     raft.StableStore
	Snapshots raft.SnapshotStore
	// HasState means that this directory took part in a cluster before.
	HasState bool
	// Replicates reports whether the node leads, and needs a follower for each commit. If so, its transport has to call
	// AwaitStored: see backgroundLog. Set this field before Raft starts. Offline commands leave it nil.
	Replicates func() bool

	checked    *checkedLog
	background *backgroundLog
	snapshots  *checkedSnapshots
	file       *logFile
}

// Open reads everything in a directory, and makes missing files. After that, it calls end when a write fails or a read
// finds damage. end may be nil.
func Open(directory string, log *slog.Logger, end func(error)) (*Disk, error) {
	if err := os.MkdirAll(directory, 0o700); err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	if err := checkLogFile(filepath.Join(directory, LogFile)); err != nil {
		return nil, err
	}
	file, err := openLogFile(filepath.Join(directory, LogFile))
	if err != nil {
		return nil, err
	}
	d, err := OpenWith(file, file, directory, log, end)
	if err != nil {
		return nil, errors.Join(err, file.Close())
	}
	d.file = file
	return d, nil
}

// OpenWith is like Open, with other stores for the log and the votes. The snapshots are in the directory.
func OpenWith(entries raft.LogStore, votes raft.StableStore, directory string, log *slog.Logger, end func(error)) (*Disk, error) {
	stop := &failStop{}
	d := &Disk{checked: &checkedLog{LogStore: entries, failStop: stop}}
	checked := &checkedVotes{StableStore: votes, failStop: stop, timer: &d.checked.timer}
	logStart, err := d.checked.verify()
	if err = errors.Join(checked.verify(), err); err != nil {
		return nil, err
	}
	d.background = &backgroundLog{LogStore: d.checked, allowed: d.replicates}
	d.Votes = withVoteFailpoints(&anonymousVotes{StableStore: flushedVotes{StableStore: checked, log: d.background}})
	if err := d.openSnapshots(directory, logStart, log); err != nil {
		return nil, err
	}
	if err := d.discardStaleEntries(); err != nil {
		return nil, err
	}
	d.HasState, err = raft.HasExistingState(d.Log, d.Votes, d.Snapshots)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	stop.end = end
	return d, nil
}

// openSnapshots reads the snapshots, and finds where the newest one ends.
func (d *Disk) openSnapshots(directory string, logStart uint64, log *slog.Logger) error {
	cache, err := raft.NewLogCache(cachedEntries, d.background)
	if err != nil {
		return err
	}
	files, err := raft.NewFileSnapshotStoreWithLogger(directory, retainedSnapshots, raftlog.New(log))
	if err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	snapshots := &checkedSnapshots{
		FileSnapshotStore: files, directory: directory, failStop: d.checked.failStop,
		turn: make(chan struct{}, 1), afterNewer: d.supersedeLog,
	}
	d.Snapshots = snapshots
	d.snapshots = snapshots
	d.Log = cache
	if err := os.Chmod(filepath.Join(directory, SnapshotFolder), 0o700); err != nil {
		return fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	if err := removeSpools(directory); err != nil {
		log.Warn("a partly received snapshot cannot be deleted", "error", err)
	}
	return snapshots.verify(logStart, log)
}

// Leave makes a failed write stop only Raft, which must be running. Until it is called, a failed write exits the process
// through the function that was passed to Open.
func (d *Disk) Leave() { d.checked.failStop.left.Store(true) }

// Failure returns the first failure of the disk, or nil. Nothing is written after it.
func (d *Disk) Failure() error { return d.checked.failStop.failure() }

// None returns the disk of a serve-only node. It can be neither read nor written.
func None() *Disk {
	return &Disk{HasState: true, checked: &checkedLog{failStop: &failStop{}}, snapshots: &checkedSnapshots{}}
}

func (d *Disk) replicates() bool { return d.Replicates != nil && d.Replicates() }

// currentTermKey is raft's own.
const currentTermKey = "CurrentTerm"

// Position returns the term that raft has stored last, and the index of the newest entry, in the log or in a snapshot.
func (d *Disk) Position() (term, index uint64, err error) {
	term, err = d.Votes.GetUint64([]byte(currentTermKey))
	if err != nil && !errors.Is(err, raftboltdb.ErrKeyNotFound) {
		return 0, 0, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	_, index = d.LastEntry()
	return term, index, nil
}

// Uncovered returns the bytes of the entries up to an index that are in no snapshot.
func (d *Disk) Uncovered(index uint64) int64 {
	covered, _ := d.SnapshotEnd()
	return d.checked.sizes.between(covered, index)
}

// Newest returns how many of the newest entries of the log have at most so many bytes together.
func (d *Disk) Newest(bytes int64) uint64 { return d.checked.sizes.newest(bytes) }

// Writes returns how many writes to the log have ended, each with an fsync, and how long they took together.
func (d *Disk) Writes() (count uint64, took time.Duration) {
	return d.checked.writes.Load(), time.Duration(d.checked.written.Load())
}

// Close releases the files.
func (d *Disk) Close() error {
	if d.file == nil {
		return nil // the stores are the caller's
	}
	return d.file.Close()
}
