//go:build linux || darwin

package diskspace

import "golang.org/x/sys/unix"

// Same reports whether two existing directories are on one file system.
func Same(a, b string) bool {
	var first, second unix.Stat_t
	return unix.Stat(a, &first) == nil && unix.Stat(b, &second) == nil && first.Dev == second.Dev
}

// Of measures the file system that a directory is on.
func Of(directory string) (Space, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(directory, &s); err != nil {
		return Space{}, err
	}
	block := uint64(s.Bsize)
	return Space{Free: s.Bavail * block, Size: s.Blocks * block}, nil
}
