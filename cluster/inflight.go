package cluster

import (
	"context"
	"fmt"
	"sync"
	"sync/atomic"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// maxInFlight is the number of commands that a leader executes at the same time.
	maxInFlight = 1024
	// slotTimeout is how long a command may wait for others to finish.
	slotTimeout = 500 * time.Millisecond
	drainPoll   = 5 * time.Millisecond
)

// commitBounds are the upper bounds of the buckets that commits are counted in; the last bucket has none.
var commitBounds = [...]time.Duration{
	time.Millisecond, 2500 * time.Microsecond, 5 * time.Millisecond, 10 * time.Millisecond, 25 * time.Millisecond, 50 * time.Millisecond,
	100 * time.Millisecond, 250 * time.Millisecond, 500 * time.Millisecond, time.Second, 2500 * time.Millisecond, 5 * time.Second,
}

func commitBucket(took time.Duration) int {
	for i, bound := range commitBounds {
		if took <= bound {
			return i
		}
	}
	return len(commitBounds)
}

// proposals counts what this node, as the leader, has in flight.
type proposals struct {
	slots chan struct{}
	// watchdogWake wakes the watchdog, because a command is slower than it should be.
	watchdogWake chan struct{}

	mu      sync.Mutex
	count   uint64
	spent   time.Duration
	last    time.Duration
	buckets [len(commitBounds) + 1]uint64

	refused, unknown atomic.Uint64
}

func newProposals() *proposals {
	return &proposals{slots: make(chan struct{}, maxInFlight), watchdogWake: make(chan struct{}, 1)}
}

func (p *proposals) acquire(ctx context.Context) error {
	select {
	case p.slots <- struct{}{}:
		return nil
	default:
	}
	timer := time.NewTimer(slotTimeout)
	defer timer.Stop()
	select {
	case p.slots <- struct{}{}:
		return nil
	case <-timer.C:
	case <-ctx.Done():
	}
	p.wakeWatchdog()
	return fmt.Errorf("%w: %d", ErrOverloaded, maxInFlight)
}

func (p *proposals) release(start time.Time) {
	took := time.Since(start)
	p.mu.Lock()
	p.count++
	p.spent += took
	p.last = took
	p.buckets[commitBucket(took)]++
	p.mu.Unlock()
	<-p.slots
}

// drain waits until nothing is in flight.
func (p *proposals) drain(ctx context.Context) {
	for len(p.slots) > 0 && clock.Sleep(ctx, drainPoll) {
	}
}

// finished returns the number of completed proposals.
func (p *proposals) finished() uint64 {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.count
}

// wakeWatchdog makes the watchdog check for a stall now.
func (p *proposals) wakeWatchdog() {
	select {
	case p.watchdogWake <- struct{}{}:
	default:
	}
}
