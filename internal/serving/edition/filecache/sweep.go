package filecache

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// sweepInterval is how often Run looks for files to delete. A file can therefore stay on disk this long after its
	// edition has ended.
	sweepInterval = 500 * time.Millisecond
	// eraseTimeout limits how long Erase waits for builds and transfers to end.
	eraseTimeout = 10 * time.Second
)

// Run periodically deletes the files whose editions the node no longer serves, and evicts files if the disk fills up.
// When ctx ends, it cancels the running builds and waits for them.
func (c *Cache) Run(ctx context.Context) error {
	for clock.Tick(ctx, sweepInterval) {
		c.sweep(ctx)
		_ = c.emptyTrash() // the next sweep retries, and Erase reports the error
	}
	c.mu.Lock()
	c.stopped = true
	for b := range c.builds {
		b.cancel(errStopped)
	}
	c.mu.Unlock()
	c.workers.Wait()
	return nil
}

// Erase deletes the files of all editions that have ended, and aborts downloads of those files. If it returns nil, none
// of those files' data remains on disk, not even in a deleted file that is still open.
func (c *Cache) Erase(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, eraseTimeout)
	defer cancel()
	c.sweep(ctx)
	builds, readers := c.ending()
	var ends []<-chan struct{}
	for _, b := range builds {
		ends = append(ends, b.done)
	}
	for _, r := range readers {
		r.interrupt()
		ends = append(ends, r.closed)
	}
	for _, end := range ends {
		select {
		case <-end:
		case <-ctx.Done():
			return fmt.Errorf("a file of an earlier edition is still in use: %w", ctx.Err())
		}
	}
	return c.emptyTrash()
}

// ending returns the builds and readers whose editions have ended.
func (c *Cache) ending() (builds []*build, readers []*Reader) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for b := range c.builds {
		if b.entry.ended {
			builds = append(builds, b)
		}
	}
	for r := range c.readers {
		if r.entry.ended {
			readers = append(readers, r)
		}
	}
	return builds, readers
}

// sweep removes the entries whose files are out of date (File.Current returns false), cancels their builds, and queues
// their files for deletion in c.trash. It then evicts other files if the cache is too large.
func (c *Cache) sweep(ctx context.Context) {
	c.mu.Lock()
	entries := slices.Collect(maps.Values(c.entries))
	c.mu.Unlock()
	if len(entries) == 0 {
		return
	}
	ended := slices.DeleteFunc(entries, func(e *entry) bool { return e.file.Current(ctx) })
	available := c.config.Available()

	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range ended {
		if e.ended {
			continue // a concurrent sweep already ended this entry, and its key may have a new one
		}
		e.ended = true
		delete(c.entries, e.file.Key)
		c.drop(e)
		if e.build != nil {
			e.build.cancel(ErrEnded)
		}
	}
	c.evict(available)
}

// sizeLimit returns how large the cache may be. It must fit within Config.Budget. It must also be no larger than the
// remaining free disk space, because deployments and the Raft log need room too. `available` is the free disk space
// before any eviction. The caller holds c.mu.
func (c *Cache) sizeLimit(available int64) int64 { return min(c.config.Budget, c.used/2+available/2) }

// idle returns the entries whose files have no readers, the least recently used first. The caller holds c.mu.
func (c *Cache) idle() (idle []*entry) {
	for _, e := range c.entries {
		if e.blob != nil && e.blob.readers == 0 {
			idle = append(idle, e)
		}
	}
	slices.SortFunc(idle, func(a, b *entry) int { return a.blob.usedAt.Compare(b.blob.usedAt) })
	return idle
}

// canFit reports whether evicting idle files can bring the cache within its limit. The caller holds c.mu.
func (c *Cache) canFit(available int64) bool {
	remaining := c.used
	for _, e := range c.idle() {
		remaining -= e.blob.size
	}
	return remaining <= c.sizeLimit(available)
}

// evict drops idle files until the cache is within its limit, or none is left. The caller holds c.mu.
func (c *Cache) evict(available int64) {
	limit := c.sizeLimit(available)
	if c.used <= limit {
		return
	}
	for _, e := range c.idle() {
		if c.used > limit {
			c.drop(e)
		}
	}
}

// drop removes e's file, if there is one, from the cache, and queues the file for deletion in c.trash. The caller holds
// c.mu.
func (c *Cache) drop(e *entry) {
	b := e.blob
	if b == nil {
		return
	}
	e.blob = nil
	b.dropped = true
	c.trash = append(c.trash, b.path)
	if b.readers == 0 {
		c.used -= b.size
	}
}

// emptyTrash deletes the files in the trash. It does not hold c.mu meanwhile, because deleting a large file is slow. Files that
// cannot be deleted stay in the trash.
func (c *Cache) emptyTrash() (err error) {
	c.deleting.Lock()
	defer c.deleting.Unlock()
	c.mu.Lock()
	paths := c.trash
	c.trash = nil
	c.mu.Unlock()

	remaining := slices.DeleteFunc(paths, func(path string) bool {
		failure := os.RemoveAll(path)
		err = errors.Join(err, failure)
		return failure == nil
	})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.trash = append(c.trash, remaining...)
	return err
}
