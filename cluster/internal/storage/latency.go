package storage

import (
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/health"
)

// SyncsPerWrite is the number of fsyncs in a bbolt transaction: one for its pages, and one for the meta page.
const SyncsPerWrite = 2

// SlowWrite is the duration from which a write counts as slow.
const SlowWrite = SyncsPerWrite * health.SlowFsync

// Latency describes the recent writes to the log and the votes.
type Latency struct {
	// Pending is the age of the oldest unfinished write, or 0.
	Pending time.Duration
	// Last is the duration of the newest finished write. Median and Min are those of the last three.
	Last, Median, Min time.Duration
	// LastAt is when the newest write finished.
	LastAt time.Time
	// SlowFor is the time that the newest series of slow writes spans, or 0 if the newest finished write was fast.
	SlowFor time.Duration
}

// writeTimer times writes. They can overlap, because raft compacts its log outside of its main loop.
type writeTimer struct {
	mu      sync.Mutex
	pending []time.Time
	recent  [3]time.Duration // the newest first
	lastAt  time.Time
	// slowSince is the start of the first slow write since the last fast one, or zero.
	slowSince time.Time
	// observer is called after each write. It may be nil.
	observer func()
}

// timed returns a function that times a write.
func (t *writeTimer) timed(write func() error) func() error {
	return func() error {
		start := t.begin()
		err := write()
		t.end(start)
		if t.observer != nil {
			t.observer()
		}
		return err
	}
}

func (t *writeTimer) begin() time.Time {
	t.mu.Lock()
	defer t.mu.Unlock()
	start := time.Now()
	t.pending = append(t.pending, start)
	return start
}

func (t *writeTimer) end(start time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	i := slices.IndexFunc(t.pending, start.Equal)
	t.pending = slices.Delete(t.pending, i, i+1)
	t.lastAt = time.Now()
	copy(t.recent[1:], t.recent[:])
	t.recent[0] = t.lastAt.Sub(start)
	switch {
	case t.recent[0] < SlowWrite:
		t.slowSince = time.Time{}
	case t.slowSince.IsZero():
		t.slowSince = start
	}
}

// Latency never waits for the disk.
func (d *Disk) Latency() Latency {
	t := &d.checked.timer
	t.mu.Lock()
	defer t.mu.Unlock()
	sorted := t.recent
	slices.Sort(sorted[:])
	latency := Latency{Last: t.recent[0], Median: sorted[len(sorted)/2], Min: sorted[0], LastAt: t.lastAt}
	if len(t.pending) > 0 {
		latency.Pending = time.Since(t.pending[0])
	}
	if !t.slowSince.IsZero() {
		latency.SlowFor = t.lastAt.Sub(t.slowSince)
	}
	return latency
}

// AfterWrite sets a function that is called after each write, on the writer's goroutine. Set it before raft starts.
func (d *Disk) AfterWrite(observer func()) { d.checked.timer.observer = observer }

// Probe updates Latency with a transaction that changes nothing: no entry has the index 0.
func (d *Disk) Probe() error {
	return d.checked.write(func() error { return d.checked.LogStore.DeleteRange(0, 0) })
}
