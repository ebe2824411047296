//go:build unix

package index

import (
	"io/fs"
	"syscall"
)

// unlinked reports whether an open file has been deleted or replaced.
func unlinked(info fs.FileInfo) bool {
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stat.Nlink == 0
}
