package registry

import (
	"context"
	"sync"
)

// background runs the tasks of a catalog, a few at once, and returns without waiting for them. It holds the catalog until
// they have ended, and ends their context when the catalog is replaced. The caller has to hold the catalog, too.
func (c *Catalog) background(ctx context.Context, atOnce int, tasks []func(context.Context)) {
	ctx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	queue := make(chan func(context.Context), len(tasks))
	for _, task := range tasks {
		queue <- task
	}
	close(queue)
	var workers sync.WaitGroup
	for range min(atOnce, len(tasks)) {
		workers.Go(func() {
			for task := range queue {
				task(ctx)
			}
		})
	}
	c.users.Add(1) // the caller holds the catalog, so it has not drained
	go func() {
		defer c.Release()
		workers.Wait()
		cancel()
	}()
	go func() {
		select {
		case <-c.extents.replaced:
			cancel()
		case <-ctx.Done():
		}
	}()
}
