package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"sync/atomic"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

// snapshotFaults are the faults of one machine's snapshot files.
type snapshotFaults struct {
	// ownDelay and installDelay are the time that it takes to write a snapshot of the node's own state, and one that the
	// leader sent, in nanoseconds.
	ownDelay, installDelay atomic.Int64
	// failNext makes the next snapshot fail.
	failNext atomic.Bool
	// crashed means that the process is dead, and so completes no snapshot.
	crashed atomic.Bool
	// writing counts the snapshots that wait for their delay, and installed those that the leader sent.
	writing, installed atomic.Int32
	onInstall          atomic.Pointer[func()]
}

// afterInstall sets the function that runs before the leader learns of each installed snapshot. It can be nil.
func (f *snapshotFaults) afterInstall(do func()) { f.onInstall.Store(&do) }

func (f *snapshotFaults) heal() {
	f.ownDelay.Store(0)
	f.installDelay.Store(0)
	f.failNext.Store(false)
}

// wrap returns the snapshot store for a new process. Closing stopped ends its delays.
func (f *snapshotFaults) wrap(n *Node, stopped <-chan struct{}) raft.SnapshotStore {
	f.crashed.Store(false)
	return frailSnapshots{SnapshotStore: n.disk.Snapshots, faults: f, node: n, stopped: stopped}
}

type frailSnapshots struct {
	raft.SnapshotStore
	faults  *snapshotFaults
	node    *Node
	stopped <-chan struct{}
}

func (s frailSnapshots) Create(
	version raft.SnapshotVersion, index, term uint64, members raft.Configuration, membersIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	time.Sleep(time.Millisecond) // Raft names a snapshot after the millisecond, and no disk writes two within one
	sink, err := s.SnapshotStore.Create(version, index, term, members, membersIndex, transport)
	if err != nil {
		return nil, err
	}
	r := s.node.group.Raft()
	return &frailSink{SnapshotSink: sink, store: s, index: index, installs: r == nil || index > r.AppliedIndex()}, nil
}

type frailSink struct {
	raft.SnapshotSink
	store    frailSnapshots
	index    uint64
	installs bool
	closed   bool
}

var errCrashed = errors.New("the process is dead")

// Close takes time. If the process dies meanwhile, an unfinished snapshot stays on the disk.
func (s *frailSink) Close() error {
	if s.closed { // the state machine and Raft both close a snapshot
		return s.SnapshotSink.Close()
	}
	s.closed = true
	faults := s.store.faults
	s.awaitDelay()
	unfinished := filepath.Join(s.store.node.cfg.DataDirectory, storage.SnapshotFolder, s.ID()+".tmp")
	if faults.crashed.Load() {
		return errors.Join(errCrashed, s.Cancel(), os.Mkdir(unfinished, 0o700))
	}
	end, _ := s.store.node.disk.SnapshotEnd()
	if s.index >= end && faults.failNext.Swap(false) { // an older snapshot is dropped without a write
		_ = os.RemoveAll(unfinished)
	}
	err := s.SnapshotSink.Close()
	if err != nil || !s.installs {
		return err
	}
	if do := faults.onInstall.Load(); do != nil && *do != nil {
		(*do)()
	}
	faults.installed.Add(1)
	return nil
}

func (s *frailSink) awaitDelay() {
	faults := s.store.faults
	delay := faults.ownDelay.Load()
	if s.installs {
		delay = faults.installDelay.Load()
	}
	if delay == 0 {
		return
	}
	faults.writing.Add(1)
	defer faults.writing.Add(-1)
	select {
	case <-time.After(time.Duration(delay)):
	case <-s.store.stopped:
	}
}
