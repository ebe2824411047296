//go:build linux

package sick

import (
	"fmt"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// healthyDisk has the mount options of a node's own file system. It takes only the memory that its files need.
const healthyDisk = "size=8g,nr_inodes=1m"

func dataDirectory(n *harness.Node) string { return filepath.Join(n.Dir, "cluster") }

// mountDisks gives each node a tmpfs, which ends with the cell.
func (s *Site) mountDisks() {
	for _, n := range s.Nodes {
		s.must(os.MkdirAll(dataDirectory(n), 0o700))
		s.must(unix.Mount("tmpfs", dataDirectory(n), "tmpfs", unix.MS_NOSUID|unix.MS_NODEV, healthyDisk+",mode=700"))
	}
}

// fillDisk leaves no free block. Unlike with no-writes, pages that the log has already can still be written.
func fillDisk(s *Site, host int) {
	s.shrinkDisk(host, func(disk unix.Statfs_t) string { return fmt.Sprint("nr_blocks=", disk.Blocks-disk.Bfree) })
}

// useUpInodes leaves much free space, and no room for a file.
func useUpInodes(s *Site, host int) {
	s.shrinkDisk(host, func(disk unix.Statfs_t) string { return fmt.Sprint("nr_inodes=", disk.Files-disk.Ffree) })
}

// shrinkDisk limits a file system to what it uses. The kernel refuses that if the node has written more meanwhile.
func (s *Site) shrinkDisk(host int, limit func(unix.Statfs_t) string) {
	path := dataDirectory(s.Nodes[host])
	remount := func(options string) error {
		return unix.Mount("", path, "", unix.MS_REMOUNT|unix.MS_NOSUID|unix.MS_NODEV, options)
	}
	s.await("shrinking the disk", func() error {
		var disk unix.Statfs_t
		s.must(unix.Statfs(path, &disk))
		return remount(limit(disk))
	})
	s.onHeal(func() { s.must(remount(healthyDisk)) })
}
