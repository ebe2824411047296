package dataset

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

const (
	// wantedInterval is how often an import without waiters is checked against Config.Wanted.
	wantedInterval = time.Second
	// minBackoff and maxBackoff bound the time for which an import is refused after it lacked memory or disk space.
	minBackoff = 2 * time.Second
	maxBackoff = time.Minute
)

// isShortage reports whether an import failed because this machine lacks memory or disk space.
func isShortage(err error) bool { return errors.Is(err, ErrKilled) || errors.Is(err, ErrNoRoom) }

// start completes an entry. An import that needs the scheduler belongs to the cache, so that it can outlive its first
// caller. Everything else takes a moment, and is done before start returns.
func (c *Cache) start(ctx context.Context, key string, e *entry, first request) {
	if x := c.openStored(ctx, key, e.spec); x != nil {
		c.publish(ctx, key, e, x, nil)
		return
	}
	shared := first.requester
	shared.OnProgress = e.waiters.report
	ctx = scheduler.WithRequester(ctx, shared)
	j, err := c.newJob(first)
	if err != nil {
		c.publish(ctx, key, e, nil, err)
		return
	}
	if j.inline {
		x, err := c.runImport(ctx, key, j, e)
		if !errors.Is(err, errTooLargeInline) {
			c.publish(ctx, key, e, x, err)
			return
		}
		j.inline = false
	}
	go func() { // Close waits for e.done
		x, err := c.importWhileWanted(ctx, key, j, e)
		c.publish(ctx, key, e, x, err)
	}()
}

func (c *Cache) importWhileWanted(ctx context.Context, key string, j *job, e *entry) (*index.Index, error) {
	var watcher sync.WaitGroup
	defer watcher.Wait()
	ctx, stop := context.WithCancel(ctx)
	defer stop()
	watcher.Go(func() {
		for clock.Sleep(ctx, wantedInterval) {
			c.cancelIfUnwanted(e)
		}
	})
	return c.schedule(ctx, key, j, e)
}

// await waits for an import, which inherits the caller's priority.
func (c *Cache) await(ctx context.Context, e *entry, r *request) error {
	c.config.Jobs.Promote(&e.job, r.requester.Priority)
	select {
	case <-e.done:
	case <-ctx.Done():
	}
	e.waiters.remove(r)
	if ctx.Err() != nil && c.cancelIfUnwanted(e) {
		<-e.done // the caller may delete the files next
	}
	return context.Cause(ctx)
}

// cancelIfUnwanted cancels an import that neither a caller nor a wanted version needs, and reports whether it did.
func (c *Cache) cancelIfUnwanted(e *entry) bool {
	if !e.waiters.empty() || (c.config.Wanted != nil && c.config.Wanted(e.spec)) {
		return false
	}
	e.cancel(context.Canceled)
	return true
}

// waiters are the callers that wait for one import. They receive its progress until they are removed.
type waiters struct {
	mu       sync.Mutex
	requests []*request
}

func (w *waiters) add(r *request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests = append(w.requests, r)
}

func (w *waiters) remove(r *request) {
	w.mu.Lock()
	defer w.mu.Unlock()
	w.requests = slices.DeleteFunc(w.requests, func(other *request) bool { return other == r })
}

func (w *waiters) empty() bool {
	w.mu.Lock()
	defer w.mu.Unlock()
	return len(w.requests) == 0
}

func (w *waiters) report(p scheduler.Progress) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.requests {
		r.requester.Report(p)
	}
}

func (w *waiters) advance(done int64) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for _, r := range w.requests {
		if r.progress != nil {
			r.progress(done)
		}
	}
}
