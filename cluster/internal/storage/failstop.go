package storage

import (
	"errors"
	"fmt"
	"sync"
	"sync/atomic"

	bolterrors "go.etcd.io/bbolt/errors"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/internal/platform/durable"
)

// failStop ends the node at the first write to its disk that fails, and at the first read of something damaged. After a
// failed fsync the content of the disk is unknown, and a later fsync that succeeds proves nothing
// (https://wiki.postgresql.org/wiki/Fsync_Errors). Therefore nothing is written after it.
type failStop struct {
	// end ends the process. It is nil if the caller handles the error.
	end func(error)

	// left means that end did not end the process: see Disk.Leave.
	left atomic.Bool

	mu sync.Mutex
	// cause is the first failure, nil before there is one.
	cause error
}

// write runs do, which writes a file, unless an earlier write has failed.
func (f *failStop) write(what string, do func() error) error {
	if err := f.failure(); err != nil {
		return err
	}
	err := do()
	switch {
	case err == nil || errors.Is(err, bolterrors.ErrDatabaseNotOpen): // the latter: it was closed, in order
		return err
	case durable.OutOfDescriptors(err):
		// The file could not be opened, so nothing was written. Raft makes a snapshot again later.
		return fmt.Errorf("%w: %s: %w", failure.ErrFileLimit, what, err)
	}
	return f.fail(fmt.Errorf("%w: %s: %w", failure.ErrDiskFailed, what, err))
}

func (f *failStop) failure() error {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.cause
}

// fail remembers the first failure and ends the node.
func (f *failStop) fail(err error) error {
	f.mu.Lock()
	first := f.cause == nil
	if first {
		f.cause = err
	}
	f.mu.Unlock()
	if first && f.end != nil {
		f.end(err)
	}
	return err
}
