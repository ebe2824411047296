package readindex

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
)

// batchTimeout limits one round trip. After that, waiting reads start another.
const batchTimeout = 2 * time.Second

// batcher lets concurrent reads share one round trip. A read may only join a round trip that begins after it arrived.
type batcher struct {
	mu      sync.Mutex
	running bool
	next    *batch
}

type batch struct {
	done  chan struct{}
	index uint64
	err   error
}

func (r *batcher) join(ctx context.Context, tasks *task.Group, roundTrip func(context.Context) (uint64, error)) (uint64, error) {
	r.mu.Lock()
	if r.next == nil {
		r.next = &batch{done: make(chan struct{})}
	}
	mine := r.next
	if !r.running {
		if !tasks.Go(func() { r.run(roundTrip) }) {
			r.mu.Unlock()
			return 0, failure.ErrStopping
		}
		r.running = true
	}
	r.mu.Unlock()
	select {
	case <-mine.done:
		return mine.index, mine.err
	case <-ctx.Done():
		return 0, context.Cause(ctx)
	}
}

func (r *batcher) run(roundTrip func(context.Context) (uint64, error)) {
	for {
		r.mu.Lock()
		current := r.next
		r.next = nil
		r.running = current != nil
		r.mu.Unlock()
		if current == nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), batchTimeout) //nolint:forbidigo // a batch serves many callers, and has its own timeout
		current.index, current.err = roundTrip(ctx)
		cancel()
		close(current.done)
	}
}
