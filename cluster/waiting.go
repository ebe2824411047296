package cluster

import (
	"fmt"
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

// waitsFor records why this node does not take part, and what to do. The status shows this text, and the log has it
// every minute and whenever it changes. An empty text means that there is no reason any more.
func (n *Node) waitsFor(format string, args ...any) {
	next, now := obstacle{reason: fmt.Sprintf(format, args...), since: time.Now()}, time.Now()
	if next.reason == "" {
		n.obstacle.Store(nil)
		return
	}
	if before := n.obstacle.Load(); before != nil {
		next.since, next.logged, next.loggedAt = before.since, before.logged, before.loggedAt
	}
	if now.Sub(next.since) >= waitingGrace && (next.logged != next.reason || now.Sub(next.loggedAt) >= waitingNotice) {
		next.logged, next.loggedAt = next.reason, now
		n.log.Warn("this node waits", "reason", next.reason)
	}
	n.obstacle.Store(&next)
}

// waiting returns the reason why this node does not take part, or "".
func (n *Node) waiting() string {
	if o := n.obstacle.Load(); o != nil {
		return o.reason
	}
	return ""
}
