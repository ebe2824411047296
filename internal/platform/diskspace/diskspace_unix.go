//go:build linux || darwin

package diskspace

import "golang.org/x/sys/unix"

// Of measures the file system that a directory is on.
func Of(directory string) (Space, error) {
	var s unix.Statfs_t
	if err := unix.Statfs(directory, &s); err != nil {
		return Space{}, err
	}
	block := uint64(s.Bsize)
	return Space{Free: s.Bavail * block, Size: s.Blocks * block}, nil
}
