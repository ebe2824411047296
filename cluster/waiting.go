package cluster

import (
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"
)

const (
	// waitingNotice is how often a node says again what it waits for.
	waitingNotice = time.Minute
	// waitingGrace is how long a node waits before it logs anything. Nodes that start together find each other faster.
	waitingGrace = 5 * time.Second
)

// obstacle is the reason why this node does not take part, and the time since then.
type obstacle struct {
	reason string
	since  time.Time
	// logged is the reason that was logged last, and loggedAt the time of that.
	logged   string
	loggedAt time.Time
}

// waitReason tells the operator why this node is not ready.
type waitReason struct {
	log     *slog.Logger
	current atomic.Pointer[obstacle]
}

// set records why this node does not take part, and what to do. The status shows this text, and the log has it
// every minute and whenever it changes. An empty text means that there is no reason any more.
func (w *waitReason) set(format string, args ...any) {
	next, now := obstacle{reason: fmt.Sprintf(format, args...), since: time.Now()}, time.Now()
	if next.reason == "" {
		w.current.Store(nil)
		return
	}
	if before := w.current.Load(); before != nil {
		next.since, next.logged, next.loggedAt = before.since, before.logged, before.loggedAt
	}
	if now.Sub(next.since) >= waitingGrace && (next.logged != next.reason || now.Sub(next.loggedAt) >= waitingNotice) {
		next.logged, next.loggedAt = next.reason, now
		w.log.Warn("this node waits", "reason", next.reason)
	}
	w.current.Store(&next)
}

// get returns the reason why this node does not take part, or "".
func (w *waitReason) get() string {
	if o := w.current.Load(); o != nil {
		return o.reason
	}
	return ""
}
