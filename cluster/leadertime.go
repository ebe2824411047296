package cluster

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/task"
)

const (
	// staleTime is how far the replicated clock may be behind before users' commands wait for the right time.
	staleTime = time.Minute
	// timeSyncTimeout is how long they wait.
	timeSyncTimeout = time.Second
)

// leaderTime is the time that this node gives to entries while it leads. The replicated clock follows it and never goes
// back, so it must not depend on this node's own clock, which may be wrong. A term begins with the replicated time, and
// the leader's control loop sets the time once it knows the clocks of a majority.
type leaderTime struct {
	mu sync.Mutex
	// unix is the time at the moment read, in milliseconds.
	unix int64
	read time.Time
	// known is closed once the time was set in this term.
	known chan struct{}
}

// termStartTime returns the time with which a term begins, in Unix milliseconds, or 0 if there is none.
func (n *Node) termStartTime(ctx context.Context) int64 {
	replicated := n.store.State().Now()
	if replicated == 0 && n.cfg.FoundingTime != nil {
		return n.cfg.FoundingTime(ctx).UnixMilli()
	}
	return replicated
}

// begin begins a term. If replicated is 0, it takes this node's clock.
func (t *leaderTime) begin(replicated int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.unix = replicated
	t.read = time.Now()
	t.known = make(chan struct{})
	if replicated == 0 {
		t.unix = time.Now().UnixMilli()
	}
}

func (t *leaderTime) set(unix int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.known == nil {
		return // this node has never led
	}
	t.unix = unix
	t.read = time.Now()
	select {
	case <-t.known:
	default:
		close(t.known)
	}
}

func (t *leaderTime) now() int64 {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.unix + time.Since(t.read).Milliseconds()
}

// await waits for the right time after a long standstill of the cluster. Otherwise a command that was just given would
// seem to come from the future.
func (t *leaderTime) await(ctx context.Context) {
	if time.Duration(time.Now().UnixMilli()-t.now())*time.Millisecond < staleTime {
		return
	}
	t.mu.Lock()
	known := t.known
	t.mu.Unlock()
	task.Await(ctx, known, timeSyncTimeout)
}

// SetTime sets the time that this node gives to entries while it leads, in Unix milliseconds. The leader's control loop
// takes it from the clocks of a majority of the voters.
func (n *Node) SetTime(at int64) { n.clock.set(at) }
