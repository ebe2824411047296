package task

import (
	"context"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"
)

// Loops are the loops that run as long as a node does. The first error ends all of them.
type Loops struct {
	group *errgroup.Group

	mu      sync.Mutex
	running map[string]bool
}

// NewLoops returns an empty set, and a context that the first error cancels.
func NewLoops(ctx context.Context) (*Loops, context.Context) {
	group, ctx := errgroup.WithContext(ctx)
	return &Loops{group: group, running: map[string]bool{}}, ctx
}

// Go starts a loop. Its name appears in the log if it delays the shutdown.
func (b *Loops) Go(ctx context.Context, name string, task func(context.Context) error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	b.running[name] = true
	b.group.Go(func() error {
		defer b.ended(name)
		return task(ctx)
	})
}

func (b *Loops) ended(name string) {
	b.mu.Lock()
	defer b.mu.Unlock()
	delete(b.running, name)
}

// Wait blocks until all tasks have ended. It returns no error, because the node reads the first task error from the
// tasks' context, with context.Cause.
func (b *Loops) Wait() { _ = b.group.Wait() }

// Unfinished returns the names of the tasks that still run, sorted.
func (b *Loops) Unfinished() []string {
	b.mu.Lock()
	defer b.mu.Unlock()
	return slices.Sorted(maps.Keys(b.running))
}
