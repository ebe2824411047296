package storage

import (
	"os"

	"golang.org/x/sys/unix"
)

// lockShared locks bbolt's file for reading. It returns false if another process writes to it.
func lockShared(file *os.File) bool {
	return unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB) == nil
}

// unlock ends lockShared. Closing the file is not enough: a child process that is just starting shares the lock.
func unlock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_UN) }

// dropPageCache makes later reads come from the disk. After a failed fsync, the
// kernel still has the unwritten data in memory and returns them, and a
// restarted node would rely on them.
func dropPageCache(file *os.File) {
	// The kernel may ignore the advice. Nothing else can be done then.
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
}
