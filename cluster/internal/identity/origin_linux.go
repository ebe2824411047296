package identity

import (
	"fmt"
	"os"

	"golang.org/x/sys/unix"
)

// fileOrigin returns the inode number and the creation time of a file, or "" if the file system does not report them.
// Unlike the time of the last change, they survive chown and chmod.
func fileOrigin(file *os.File) string {
	const wanted = unix.STATX_INO | unix.STATX_BTIME
	var stat unix.Statx_t
	err := unix.Statx(int(file.Fd()), "", unix.AT_EMPTY_PATH, wanted, &stat)
	if err != nil || stat.Mask&wanted != wanted {
		return ""
	}
	return fmt.Sprintf("%d %d.%09d\n", stat.Ino, stat.Btime.Sec, stat.Btime.Nsec)
}
