// Package pauses detects the periods in which this process did not run: it was stopped or throttled, or its virtual
// machine was suspended. Without that, a node would take its own pause for the silence of its peers.
package pauses

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// resolution is the period of the monitor's timer. A pause is measured from when the timer was due, so the result can
	// be too short by this much.
	resolution = 250 * time.Millisecond
	// minPause is the shortest delay of the timer that counts as a pause.
	minPause = 50 * time.Millisecond
	// retained is how many pauses a monitor remembers.
	retained = 64
)

type period struct{ from, to time.Time }

// Monitor records pauses while Run is running. The zero value is ready to use, and safe for concurrent use.
type Monitor struct {
	mu sync.Mutex
	// due is when the timer should fire next. It is zero unless Run is running.
	due     time.Time
	recent  []period
	longest time.Duration
}

// Run records pauses until the context ends.
func (m *Monitor) Run(ctx context.Context) error {
	defer m.expect(time.Time{})
	for {
		wait := clock.UntilTick(resolution)
		m.expect(time.Now().Add(wait))
		if !clock.Sleep(ctx, wait) {
			return nil
		}
	}
}

// expect sets the time of the next tick.
func (m *Monitor) expect(next time.Time) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recordDelay()
	m.due = next
}

// recordDelay records a pause if the timer is overdue. Queries call it too, because after a pause they may run before
// the timer does.
func (m *Monitor) recordDelay() {
	now := time.Now()
	delay := now.Sub(m.due)
	if m.due.IsZero() || delay < minPause {
		return
	}
	m.recent = append(m.recent, period{from: m.due, to: now})
	m.recent = m.recent[max(0, len(m.recent)-retained):]
	m.longest = max(m.longest, delay)
	m.due = now
}

// Since returns the total time for which the process was paused after start.
func (m *Monitor) Since(start time.Time) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recordDelay()
	var total time.Duration
	for _, pause := range m.recent {
		total += max(0, min(pause.to.Sub(pause.from), pause.to.Sub(start)))
	}
	return total
}

// Longest returns the longest pause so far.
func (m *Monitor) Longest() time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.recordDelay()
	return m.longest
}
