package storage

import (
	"os"

	"golang.org/x/sys/unix"
)

// lockShared takes a shared lock on bbolt's file. It returns false if another process holds the exclusive lock.
func lockShared(file *os.File) bool {
	return unix.Flock(int(file.Fd()), unix.LOCK_SH|unix.LOCK_NB) == nil
}

// unlock releases the lock. Closing the file is not enough, because a forked child holds the descriptor until its exec.
func unlock(file *os.File) error { return unix.Flock(int(file.Fd()), unix.LOCK_UN) }

// dropPageCache makes later reads come from the disk. After a failed fsync, the
// kernel still has the unwritten data in memory and returns them, and a
// restarted node would rely on them.
func dropPageCache(file *os.File) {
	// The kernel may ignore the advice. Nothing else can be done then.
	_ = unix.Fadvise(int(file.Fd()), 0, 0, unix.FADV_DONTNEED)
}
