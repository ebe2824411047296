package logging

import (
	"fmt"
	"os"
	"syscall"
)

// IsJournal reports whether a file is the stream to systemd's journal, which adds timestamps itself. `stream` is the value
// of JOURNAL_STREAM. Its presence proves nothing, because a process inherits it even if its output is redirected.
func IsJournal(file *os.File, stream string) bool {
	info, err := file.Stat()
	if err != nil {
		return false
	}
	stat, ok := info.Sys().(*syscall.Stat_t)
	return ok && stream == fmt.Sprintf("%d:%d", stat.Dev, stat.Ino)
}
