package cluster

import (
	"context"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
)

// backgroundTasks are the loops that run as long as a node does. The first error ends all of them.
type backgroundTasks struct {
	group *errgroup.Group

	mu      sync.Mutex
	running map[string]bool
}

func newBackgroundTasks(ctx context.Context) (*backgroundTasks, context.Context) {
	group, ctx := errgroup.WithContext(ctx)
	return &backgroundTasks{group: group, running: map[string]bool{}}, ctx
}

func (b *backgroundTasks) start(ctx context.Context, name string, task func(context.Context) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running[name] = true
	b.group.Go(func() error {
		defer b.ended(name)
		return task(ctx)
	})
}

func (b *backgroundTasks) ended(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.running, name)
}

// wait blocks until all tasks have ended. It returns no error, because the node reads the first task error from the
// tasks' context, with context.Cause.
func (b *backgroundTasks) wait() { _ = b.group.Wait() }

// unfinished returns the names of the tasks that still run, sorted.
func (b *backgroundTasks) unfinished() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.running))
}
