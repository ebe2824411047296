package storage

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"sync/atomic"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

const (
	// SnapshotFolder holds a folder for each snapshot.
	SnapshotFolder = "snapshots"
	metaFile       = "meta.json"
	contentFile    = "state.bin"
	// sealFile has the SHA-256 of metaFile. Raft checks the content of a
	// snapshot, but not its index and configuration, which are in metaFile.
	sealFile = "meta.sha256"
)

// checkedSnapshots finds damaged snapshots. A failed write ends the node, and
// so does a damaged snapshot that has to be sent.
type checkedSnapshots struct {
	*raft.FileSnapshotStore
	directory string
	failStop  *failStop
	// newest describes the newest snapshot, or is nil.
	newest atomic.Pointer[raft.SnapshotMeta]
	// turn is held while a snapshot is completed or deleted: the node can write its own and install the leader's at the same
	// time. It is a channel, because a wait for a mutex would stop the simulated clock of the tests.
	turn chan struct{}
	// afterNewer is called once a snapshot with a higher index is durable.
	afterNewer func(end position) error
	// bad has the snapshots that verify found damaged.
	bad map[string]bool
}

func (s *checkedSnapshots) takeTurn() (release func()) {
	s.turn <- struct{}{}
	return func() { <-s.turn }
}

// Create begins a snapshot.
func (s *checkedSnapshots) Create(version raft.SnapshotVersion, index, term uint64, configuration raft.Configuration,
	configurationIndex uint64, transport raft.Transport,
) (raft.SnapshotSink, error) {
	var sink raft.SnapshotSink
	err := s.failStop.write(SnapshotFolder, func() (err error) {
		sink, err = s.FileSnapshotStore.Create(version, index, term, configuration, configurationIndex, transport)
		return err
	})
	if err != nil {
		return nil, err
	}
	meta := &raft.SnapshotMeta{ID: sink.ID(), Index: index, Term: term, ConfigurationIndex: configurationIndex}
	return &checkedSink{SnapshotSink: sink, store: s, meta: meta}, nil
}

// List returns the undamaged snapshots, the newest first.
func (s *checkedSnapshots) List() ([]*raft.SnapshotMeta, error) {
	all, err := s.FileSnapshotStore.List()
	if err != nil {
		return nil, err
	}
	var verified []*raft.SnapshotMeta
	for _, meta := range all {
		if !s.bad[meta.ID] && s.checkSeal(meta.ID) == nil {
			verified = append(verified, meta)
		}
	}
	return verified, nil
}

// Open opens a snapshot after it has checked every byte.
func (s *checkedSnapshots) Open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	meta, content, err := s.open(id)
	if errors.Is(err, failure.ErrDamagedSnapshot) {
		err = s.failStop.fail(err)
	}
	return meta, content, err
}

func (s *checkedSnapshots) open(id string) (*raft.SnapshotMeta, io.ReadCloser, error) {
	if err := s.checkSeal(id); err != nil {
		return nil, nil, err
	}
	meta, content, err := s.FileSnapshotStore.Open(id)
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		err = s.snapshotError(id, err)
	}
	return meta, content, err
}

// checkSeal compares a snapshot's description with its checksum. There is none
// if an older build wrote the snapshot, or if the node was killed before it
// wrote the checksum.
func (s *checkedSnapshots) checkSeal(id string) error {
	directory := filepath.Join(s.directory, SnapshotFolder, id)
	want, err := os.ReadFile(filepath.Join(directory, sealFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return s.snapshotError(id, err)
	}
	description, err := os.ReadFile(filepath.Join(directory, metaFile))
	if err != nil {
		return s.snapshotError(id, err)
	}
	if sum := sealOf(description); !bytes.Equal(want, sum) {
		return s.snapshotError(id, fmt.Errorf("%s does not match %s", metaFile, sealFile))
	}
	return nil
}

func sealOf(description []byte) []byte {
	sum := sha256.Sum256(description)
	return append([]byte(hex.EncodeToString(sum[:])), '\n')
}

func (s *checkedSnapshots) seal(id string) error {
	directory := filepath.Join(s.directory, SnapshotFolder, id)
	description, err := os.ReadFile(filepath.Join(directory, metaFile))
	if errors.Is(err, fs.ErrNotExist) {
		return nil // newer ones have taken its place already
	}
	if err != nil {
		return err
	}
	return durable.WriteFile(filepath.Join(directory, sealFile), sealOf(description))
}

// snapshotError returns the error for a snapshot. If this process may not read the
// snapshot, the error neither calls it damaged nor suggests to start with an
// empty disk, because it may be all that is left of a cluster.
func (s *checkedSnapshots) snapshotError(id string, cause error) error {
	if errors.Is(cause, fs.ErrPermission) {
		return fmt.Errorf("%w: %w: let the user that the node runs as own all that is in %s", failure.ErrDataDirectory, cause, s.directory)
	}
	return fmt.Errorf("%w: %s: %w: %s", failure.ErrDamagedSnapshot, filepath.Join(s.directory, SnapshotFolder, id), cause, JoinAnew)
}

// checkedSink is a snapshot that is being written.
type checkedSink struct {
	raft.SnapshotSink
	store *checkedSnapshots
	meta  *raft.SnapshotMeta
}

// Write writes a part.
func (s *checkedSink) Write(p []byte) (n int, err error) {
	err = s.store.failStop.write(SnapshotFolder, func() (err error) {
		n, err = s.SnapshotSink.Write(p)
		return err
	})
	return n, err
}

// errSuperseded fails a node's own snapshot that took so long that the leader's newer one was installed meanwhile. Raft would
// take it for the newest.
var errSuperseded = errors.New("a newer snapshot exists already")

// Close writes the snapshot and its checksum to disk. The state machine and Raft both call it.
func (s *checkedSink) Close() error {
	defer s.store.takeTurn()()
	before := s.store.newest.Load()
	if before != nil && before.Index > s.meta.Index {
		return errors.Join(errSuperseded, s.Cancel())
	}
	if before == s.meta {
		return nil
	}
	return s.store.failStop.write(SnapshotFolder, func() error {
		if err := s.SnapshotSink.Close(); err != nil {
			return err
		}
		if err := s.store.seal(s.ID()); err != nil {
			return err
		}
		s.store.newest.Store(s.meta)
		if before != nil && before.Index == s.meta.Index {
			return nil
		}
		return s.store.afterNewer(position{s.meta.Index, s.meta.Term})
	})
}
