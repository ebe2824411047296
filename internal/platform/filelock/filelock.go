// Package filelock provides exclusive locks between processes. The operating system releases a lock when its process
// exits, so no lock goes stale.
package filelock

import (
	"errors"
	"fmt"
	"os"
)

// ErrLocked means that the lock is already held.
var ErrLocked = errors.New("the lock is already held")

// Lock creates the file if needed, and blocks until it holds the lock.
func Lock(path string) (unlock func(), err error) { return acquire(path, true) }

// TryLock is like Lock, but fails with ErrLocked instead of blocking.
func TryLock(path string) (unlock func(), err error) { return acquire(path, false) }

// TryLockFile is like TryLock, but takes an open file instead of a path. Closing the file releases the lock.
func TryLockFile(file *os.File) error { return lock(file, false) }

func acquire(path string, wait bool) (unlock func(), err error) {
	file, err := os.OpenFile(path, os.O_CREATE|os.O_RDWR, 0o600)
	if err != nil {
		return nil, err
	}
	if err := lock(file, wait); err != nil {
		_ = file.Close() // nothing was written
		return nil, fmt.Errorf("lock %s: %w", path, err)
	}
	return func() { _ = file.Close() }, nil
}
