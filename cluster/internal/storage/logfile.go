package storage

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"

	"github.com/hashicorp/raft"
	raftboltdb "github.com/hashicorp/raft-boltdb/v2"
	"go.etcd.io/bbolt"
	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// copyBatch is how many entries are copied with one fsync.
const copyBatch = 256

// logFile holds the log and the votes. It can be rewritten, because bbolt leaves deleted data in its free pages.
type logFile struct {
	path string
	// mu is locked while the file is replaced.
	mu    sync.RWMutex
	store *raftboltdb.BoltStore
	// opened identifies the file that the BoltStore has open, so that inPlace can detect another file at the same path.
	opened fs.FileInfo
}

func openLogFile(path string) (*logFile, error) {
	if err := os.Remove(nextFile(path)); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	store, err := openBolt(path)
	if errors.Is(err, bolterrors.ErrTimeout) {
		return nil, fmt.Errorf("%w: another process is using %s", failure.ErrDataDirectory, filepath.Dir(path))
	}
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrDataDirectory, err)
	}
	opened, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("%w: %w", failure.ErrDataDirectory, errors.Join(err, store.Close()))
	}
	return &logFile{path: path, store: store, opened: opened}, nil
}

// ReadLog passes the log of a data directory to read. Unlike Open, it writes nothing, and verifies no checksums.
func ReadLog(directory string, read func(raft.LogStore)) error {
	path := filepath.Join(directory, LogFile)
	if err := checkLogFile(path); err != nil {
		return err
	}
	store, err := raftboltdb.New(raftboltdb.Options{Path: path, BoltOptions: &bbolt.Options{Timeout: lockTimeout, ReadOnly: true}})
	if err != nil {
		return err
	}
	read(store)
	return store.Close()
}

// nextFile returns the name of the file that will take the place of another one.
func nextFile(path string) string { return path + ".new" }

func openBolt(path string) (*raftboltdb.BoltStore, error) {
	return raftboltdb.New(raftboltdb.Options{
		Path: path,
		BoltOptions: &bbolt.Options{
			Timeout: lockTimeout,
			// bbolt finds the free list again when it opens the file. Without
			// it, a commit writes only half as much.
			NoFreelistSync: true,
			FreelistType:   bbolt.FreelistMapType,
		},
		MsgpackUseNewTimeFormat: true,
	})
}

// replace writes a new file with all that the log and the votes have, and uses it from then on. damaged means that it is
// unknown which file a restart would find. Otherwise nothing has changed after an error.
func (f *logFile) replace() (damaged bool, err error) {
	f.mu.Lock()
	defer f.mu.Unlock()
	next, err := openBolt(nextFile(f.path))
	if err != nil {
		return false, err
	}
	err = copyLog(next, f.store)
	if err == nil {
		err = copyVotes(next, f.store)
	}
	var opened fs.FileInfo
	if err == nil {
		opened, err = os.Stat(nextFile(f.path))
	}
	if err == nil {
		err = os.Rename(nextFile(f.path), f.path)
	}
	if err != nil {
		return false, errors.Join(err, next.Close(), os.Remove(nextFile(f.path)))
	}
	before := f.store
	f.store = next
	f.opened = opened
	if err := errors.Join(durable.SyncDirectory(filepath.Dir(f.path)), before.Close()); err != nil {
		return true, err
	}
	return false, nil
}

func copyLog(to, from *raftboltdb.BoltStore) error {
	first, err := from.FirstIndex()
	if err != nil {
		return err
	}
	last, err := from.LastIndex()
	if err != nil {
		return err
	}
	var batch []*raft.Log
	for index := first; index != 0 && index <= last; index++ {
		entry := &raft.Log{}
		if err := from.GetLog(index, entry); errors.Is(err, raft.ErrLogNotFound) {
			continue // a snapshot that was installed over an older log leaves a gap
		} else if err != nil {
			return err
		}
		batch = append(batch, entry)
		if len(batch) == copyBatch {
			if err := to.StoreLogs(batch); err != nil {
				return err
			}
			batch = nil
		}
	}
	if len(batch) == 0 {
		return nil
	}
	return to.StoreLogs(batch)
}

func copyVotes(to, from *raftboltdb.BoltStore) error {
	for _, key := range votes {
		value, err := from.Get([]byte(key))
		if errors.Is(err, raftboltdb.ErrKeyNotFound) {
			continue
		}
		if err == nil {
			err = to.Set([]byte(key), value)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// current returns the store that is in use. It cannot be replaced before release is called.
func (f *logFile) current() (store *raftboltdb.BoltStore, release func()) {
	f.mu.RLock()
	return f.store, f.mu.RUnlock
}

// FirstIndex returns the index of the first entry, or 0.
func (f *logFile) FirstIndex() (uint64, error) {
	store, release := f.current()
	defer release()
	return store.FirstIndex()
}

// LastIndex returns the index of the last entry, or 0.
func (f *logFile) LastIndex() (uint64, error) {
	store, release := f.current()
	defer release()
	return store.LastIndex()
}

// GetLog reads an entry.
func (f *logFile) GetLog(index uint64, log *raft.Log) error {
	store, release := f.current()
	defer release()
	return store.GetLog(index, log)
}

// StoreLog writes an entry.
func (f *logFile) StoreLog(log *raft.Log) error { return f.StoreLogs([]*raft.Log{log}) }

// StoreLogs writes entries.
func (f *logFile) StoreLogs(logs []*raft.Log) error {
	store, release := f.current()
	defer release()
	return store.StoreLogs(logs)
}

// DeleteRange deletes entries, the last one included.
func (f *logFile) DeleteRange(first, last uint64) error {
	store, release := f.current()
	defer release()
	return store.DeleteRange(first, last)
}

// Set writes a value.
func (f *logFile) Set(key, value []byte) error {
	store, release := f.current()
	defer release()
	return store.Set(key, value)
}

// Get reads a value.
func (f *logFile) Get(key []byte) ([]byte, error) {
	store, release := f.current()
	defer release()
	return store.Get(key)
}

// SetUint64 writes a number.
func (f *logFile) SetUint64(key []byte, value uint64) error {
	store, release := f.current()
	defer release()
	return store.SetUint64(key, value)
}

// GetUint64 reads a number.
func (f *logFile) GetUint64(key []byte) (uint64, error) {
	store, release := f.current()
	defer release()
	return store.GetUint64(key)
}

// Close releases the file.
func (f *logFile) Close() error {
	store, release := f.current()
	defer release()
	return store.Close()
}
