// Package task has the concurrency primitives that a node and its parts share. It needs nothing from them.
package task

import (
	"context"
	"sync"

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
