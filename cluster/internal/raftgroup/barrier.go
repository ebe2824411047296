package raftgroup

import (
	"context"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// barrierInterval is how long a barrier entry counts as fresh. It limits the writes that polling clients cause.
const barrierInterval = time.Second

// barrier is an entry without a command, which only makes the members write to their disks.
type barrier struct {
	begun time.Time
	// done is closed once index or err is set.
	done  chan struct{}
	index uint64
	err   error
}

// reusable reports whether the barrier is fresh, or still being written. Another one would only queue behind it.
func (b *barrier) reusable() bool {
	select {
	case <-b.done:
		return time.Since(b.begun) < barrierInterval
	default:
		return true
	}
}

// barriers lets callers share the newest barrier.
type barriers struct {
	mu     sync.Mutex
	newest *barrier
}

// commitBarrier returns the index of a fresh barrier entry, once that is committed.
func (g *Group) commitBarrier(ctx context.Context) (uint64, error) {
	b, err := g.freshBarrier()
	if err != nil {
		return 0, err
	}
	select {
	case <-b.done:
		return b.index, b.err
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

func (g *Group) freshBarrier() (*barrier, error) {
	g.barriers.mu.Lock()
	defer g.barriers.mu.Unlock()
	if b := g.barriers.newest; b != nil && b.reusable() {
		return b, nil
	}
	b := &barrier{begun: time.Now(), done: make(chan struct{})}
	started := g.cfg.Tasks.Go(func() {
		defer close(b.done)
		future := g.Raft().Barrier(g.ElectionTime())
		b.err = future.Error()
		if b.err == nil {
			b.index = future.(raft.IndexFuture).Index() // Raft declares the narrower type, but returns the future of an entry
		}
	})
	if !started {
		return nil, failure.ErrStopping
	}
	g.barriers.newest = b
	return b, nil
}
