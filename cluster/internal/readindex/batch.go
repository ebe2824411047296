package readindex

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
)

// roundTimeout limits one exchange for reads. After that, waiting reads start another one.
const roundTimeout = 2 * time.Second

// reads lets any number of concurrent reads share one exchange. A read may only
// join an exchange that begins after it arrived.
type reads struct {
	mu      sync.Mutex
	running bool
	next    *round
}

type round struct {
	done  chan struct{}
	index uint64
	err   error
}

func (r *reads) join(ctx context.Context, tasks *task.Group, exchange func(context.Context) (uint64, error)) (uint64, error) {
	r.mu.Lock()
	if r.next == nil {
		r.next = &round{done: make(chan struct{})}
	}
	mine := r.next
	if !r.running {
		if !tasks.Go(func() { r.run(exchange) }) {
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

func (r *reads) run(exchange func(context.Context) (uint64, error)) {
	for {
		r.mu.Lock()
		current := r.next
		r.next = nil
		r.running = current != nil
		r.mu.Unlock()
		if current == nil {
			return
		}
		ctx, cancel := context.WithTimeout(context.Background(), roundTimeout) //nolint:forbidigo // a round serves many callers and ends by itself
		current.index, current.err = exchange(ctx)
		cancel()
		close(current.done)
	}
}
