// Package task has the concurrency primitives that a node and its parts share. It needs nothing from them.
package task

import (
	"context"
	"maps"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// Group tracks goroutines until a shutdown. Unlike with sync.WaitGroup, it is safe to call Go while Close waits.
type Group struct {
	mu     sync.Mutex
	closed bool
	wg     sync.WaitGroup
}

// Go runs a task, unless the group has been closed.
func (g *Group) Go(task func()) bool {
	g.mu.Lock()
	defer g.mu.Unlock()
	if g.closed {
		return false
	}
	g.wg.Go(task)
	return true
}

// Close rejects new tasks, and waits for the running ones.
func (g *Group) Close() {
	g.mu.Lock()
	g.closed = true
	g.mu.Unlock()
	g.wg.Wait()
}

// Do runs a call that cannot be interrupted, and waits for it until the context ends. It returns failure.ErrStopping if
// the group is closed.
func (g *Group) Do(ctx context.Context, call func() error) error {
	done := make(chan error, 1)
	if !g.Go(func() { done <- call() }) {
		return failure.ErrStopping
	}
	select {
	case err := <-done:
		return err
	case <-ctx.Done():
		return context.Cause(ctx)
	}
}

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
		defer b.markFinished(name)
		return task(ctx)
	})
}

func (b *Loops) markFinished(name string) {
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
