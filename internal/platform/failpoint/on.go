//go:build chaos

package failpoint

import (
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Enabled reports whether this build can end the process in a window.
const Enabled = true

// FileVariable names the file that says in which window the process ends. The file may change at any time. Another
// file, with ReachedSuffix at the end of its name, gets a line with each window in which the process ended.
const (
	FileVariable  = "HONUA_FAILPOINT_FILE"
	ReachedSuffix = ".reached"
)

// Reach ends the process with SIGKILL if the file names this window. It removes the file first, so that the process
// passes the window after its next start.
func Reach(w Window) {
	path := os.Getenv(FileVariable)
	if path == "" {
		return
	}
	content, err := os.ReadFile(path)
	if err != nil || strings.TrimSpace(string(content)) != string(w) || os.Remove(path) != nil {
		return
	}
	if file, err := os.OpenFile(path+ReachedSuffix, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err == nil {
		_, _ = file.WriteString(string(w) + "\n")
		_ = file.Close()
	}
	_ = syscall.Kill(os.Getpid(), syscall.SIGKILL)
	for { // the signal may take a moment, and nothing may happen until then
		time.Sleep(time.Hour) //nolint:forbidigo // this process has ended
	}
}

// HoldEntry keeps the node from applying a log entry while the file names that index or a lower one, as a slow replay
// would. Before it waits, it calls publish, and writes the index to the file with ReachedSuffix.
func HoldEntry(index uint64, publish func()) {
	path := os.Getenv(FileVariable)
	held := func() bool {
		content, _ := os.ReadFile(path) // without a file, nothing is held
		first, err := strconv.ParseUint(string(content), 10, 64)
		return err == nil && index >= first
	}
	if !held() {
		return
	}
	publish()
	_ = os.WriteFile(path+ReachedSuffix, strconv.AppendUint(nil, index, 10), 0o600)
	for held() {
		time.Sleep(5 * time.Millisecond) //nolint:forbidigo // only the test ends the wait
	}
}
