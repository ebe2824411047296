package admin

import (
	"fmt"
	"sync"
)

// WatchStats are the numbers of a node's watches.
type WatchStats struct {
	Open int
	// RefusedForCaller and RefusedForNode count the watches that each limit has refused.
	RefusedForCaller, RefusedForNode uint64
}

// WatchStats returns the numbers of this server's watches, including the console's.
func (s *Server) WatchStats() WatchStats {
	s.core.watches.mu.Lock()
	defer s.core.watches.mu.Unlock()
	return s.core.watches.stats
}

// watchLimiter keeps a tool that never closes its watches from slowing down the node, and from using up those of others.
type watchLimiter struct {
	limits Limits

	mu       sync.Mutex
	stats    WatchStats
	byCaller map[string]int
}

func newWatchLimiter(limits Limits) *watchLimiter {
	return &watchLimiter{limits: limits, byCaller: map[string]int{}}
}

// begin counts a watch until end is called, or refuses it.
func (w *watchLimiter) begin(caller string) (end func(), err error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	switch {
	case w.byCaller[caller] >= w.limits.MaxCallerWatches:
		w.stats.RefusedForCaller++
		return nil, tooManyWatches("%s has %d open watches on this node, which is the limit: close those that it no longer reads", caller, w.byCaller[caller])
	case w.stats.Open >= w.limits.MaxWatches:
		w.stats.RefusedForNode++
		return nil, tooManyWatches("this node has %d open watches, which is its limit: use another node", w.stats.Open)
	}
	w.stats.Open++
	w.byCaller[caller]++
	return func() { w.end(caller) }, nil
}

func (w *watchLimiter) end(caller string) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.stats.Open--
	w.byCaller[caller]--
	if w.byCaller[caller] == 0 {
		delete(w.byCaller, caller)
	}
}

func tooManyWatches(format string, args ...any) error {
	return &problem{failure: Exhausted, reason: codeTooManyWatches, message: fmt.Sprintf(format, args...)}
}
