//go:build !linux

package confined

import (
	"context"
	"runtime/debug"
)

// Watchdog does nothing here, because only Linux tells a process its use of memory cheaply.
type Watchdog struct{}

// Wait returns at once.
func (Watchdog) Wait() {}

// LimitMemory makes the collector work harder near the limit.
func LimitMemory(_ context.Context, bytes int64) Watchdog {
	debug.SetMemoryLimit(bytes)
	return Watchdog{}
}
