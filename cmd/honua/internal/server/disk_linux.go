package server

import (
	"golang.org/x/sys/unix"
)

// fileLimit returns how many files and connections this process may have open, or 0 if that is not known.
func fileLimit() uint64 {
	var limit unix.Rlimit
	if err := unix.Getrlimit(unix.RLIMIT_NOFILE, &limit); err != nil {
		return 0
	}
	return limit.Cur
}
