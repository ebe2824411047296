//go:build unix

package connection

import (
	"os"
	"syscall"
)

// lockFile waits until no other open file has the lock.
func lockFile(file *os.File) error { return syscall.Flock(int(file.Fd()), syscall.LOCK_EX) }
