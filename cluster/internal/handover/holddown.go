package handover

import (
	"sync"
	"time"
)

// A leader that cannot do its job yields (transfers) the leadership to another voter (I32). The former leader is
// then "held down" for a while, which means that other leaders do not yield the leadership to it. Without the hold-down,
// a fault that affects whichever node leads would pass the leadership around for ever.

const (
	// A node that has given up the leadership is held down for MinHoldDown. The period doubles each time that the node
	// gives up the leadership again, up to maxHoldDown.
	MinHoldDown = 30 * time.Second
	maxHoldDown = 30 * time.Minute
)

// holdDown tracks the period after a node has given up the leadership, during which other leaders do not choose that
// node as their successor.
type holdDown struct {
	mu     sync.Mutex
	length time.Duration
	until  time.Time
}

func (h *holdDown) begin(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case now.Sub(h.until) > maxHoldDown:
		h.length = MinHoldDown
	case now.After(h.until): // during the hold-down, this is only a retry of the same handover
		h.length = min(2*h.length, maxHoldDown)
	}
	h.until = now.Add(h.length)
}

func (h *holdDown) active(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return now.Before(h.until)
}
