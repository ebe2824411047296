package dataset

import (
	"context"
	"os"
	"slices"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Scrub verifies the checksums of the open indexes and their column indexes, and reports whether one was damaged. A damaged
// index is revoked, so that its users open it again, which rebuilds it. include selects the indexes by the SHA-256 of one of
// their files. pace is called with the size of each read, and may sleep.
func (c *Cache) Scrub(ctx context.Context, include func(sha256 string) bool, pace func(bytes int)) (damaged bool) {
	included := func(file model.DataFile) bool { return include(file.SHA256) }
	for _, e := range c.openEntries() {
		if !slices.ContainsFunc(e.spec.Files, included) || !e.index.Retain() {
			continue
		}
		damaged = c.scrubIndex(ctx, e.spec, e.index, pace) || damaged
		e.index.Close()
	}
	return damaged
}

// openEntries returns the entries that have an index. Its field does not change any more, so it can be read without the lock.
func (c *Cache) openEntries() []*entry {
	c.mu.Lock()
	defer c.mu.Unlock()
	open := slices.Clone(c.retired)
	for _, e := range c.entries {
		if e.index != nil {
			open = append(open, e)
		}
	}
	return open
}

func (c *Cache) scrubIndex(ctx context.Context, spec Spec, x *index.Index, pace func(bytes int)) (damaged bool) {
	switch {
	case x.Scrub(ctx, pace):
		c.config.Logger.WarnContext(ctx, "an index is damaged, and is built again", "data_file", spec.Files[0].Path)
		c.deleteColumns(spec.Key())
	case x.ScrubColumns(ctx, pace):
		c.config.Logger.WarnContext(ctx, "a column index is damaged, and is built again", "data_file", spec.Files[0].Path)
	default:
		return false
	}
	return true
}

// deleteColumns deletes the column indexes of a damaged index. They may have been sorted by wrong values, which their own
// checksums do not show.
func (c *Cache) deleteColumns(key string) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.cancelColumn() // it cleans up after itself
	for _, path := range c.columnFiles(key) {
		_ = os.Remove(path) // on a disk that refuses this, the index is rebuilt in memory, where it uses no column indexes
	}
}
