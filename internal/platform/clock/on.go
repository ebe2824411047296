//go:build chaos

package clock

import (
	"os"
	"strconv"
	"strings"
	"time"
	"unsafe"
)

// FileVariable names the file that says by how many seconds the clock of this process is wrong. The file may change at
// any time.
const FileVariable = "HONUA_CLOCK_FILE"

// Now returns the time of a clock that may be wrong and may jump. As with a real clock, the time between two readings
// stays correct, because only the wall clock's part of a reading is changed.
func Now() time.Time {
	now := time.Now()
	content, err := os.ReadFile(os.Getenv(FileVariable))
	if err != nil {
		return now
	}
	seconds, err := strconv.ParseInt(strings.TrimSpace(string(content)), 10, 64)
	if err != nil {
		return now
	}
	// If a reading has a monotonic part, its first word has the wall clock's seconds above 30 bits of nanoseconds.
	wall := (*uint64)(unsafe.Pointer(&now)) //nolint:gosec // there is no other way to move one part and not the other
	*wall += uint64(seconds) << 30
	return now
}
