package server

import (
	"context"
	"os"
	"runtime/debug"
	"runtime/metrics"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// busyAllocation is the allocation in one second from which a node counts as busy, for busyPeriod.
	busyAllocation = 16 << 20
	busyPeriod     = 30 * time.Second
	// busyHeadroom is the least that a busy node allocates between two collections.
	busyHeadroom     = 96 << 20
	defaultGCPercent = 100
	// smallHeap is about what a node with a small configuration uses. It bounds GOGC, in case the heap grows suddenly.
	smallHeap = 8 << 20
)

// paceCollector makes a busy node with a small heap collect garbage less often. Each collection waits twice for all
// threads, which is slow while there are more of them than CPUs (see package cpubudget). GOGC and the memory limit win.
func paceCollector(ctx context.Context) {
	if os.Getenv("GOGC") != "" {
		return
	}
	samples := []metrics.Sample{{Name: "/gc/heap/allocs:bytes"}, {Name: "/gc/heap/live:bytes"}, {Name: "/gc/gogc:percent"}}
	metrics.Read(samples)
	var busyUntil time.Time
	for clock.Tick(ctx, time.Second) {
		before := samples[0].Value.Uint64()
		metrics.Read(samples)
		if samples[0].Value.Uint64()-before >= busyAllocation {
			busyUntil = time.Now().Add(busyPeriod)
		}
		wanted := gcPercent(time.Now().Before(busyUntil), samples[1].Value.Uint64())
		current := int(int32(samples[2].Value.Uint64()))
		if current != wanted && current >= 0 { // collection is off while a snapshot is restored
			debug.SetGCPercent(wanted)
		}
	}
}

// gcPercent returns GOGC for a node with the given number of bytes in use.
func gcPercent(busy bool, live uint64) int {
	if !busy {
		return defaultGCPercent
	}
	return max(defaultGCPercent, int(100*busyHeadroom/max(live, smallHeap)))
}
