//go:build unix

package cluster

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"syscall"
)

// actAsOwner changes the user and group of a process that runs as root to those of a file. Otherwise the node, which
// runs as that user, could not read what this process writes.
func actAsOwner(path string) error {
	info, err := os.Stat(path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok || owner.Uid == 0 || os.Geteuid() != 0 {
		return nil
	}
	user := int(owner.Uid)
	group := int(owner.Gid)
	if err := errors.Join(syscall.Setgroups([]int{group}), syscall.Setgid(group), syscall.Setuid(user)); err != nil {
		return fmt.Errorf("%s belongs to user %d, whom this process cannot become: run the command as that user: %w", path, user, err)
	}
	return nil
}
