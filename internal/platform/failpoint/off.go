//go:build !chaos

package failpoint

// Enabled reports whether this build can end the process in a window.
const Enabled = false

// Reach does nothing.
func Reach(Window) {}

// HoldEntry does nothing.
func HoldEntry(uint64, func()) {}
