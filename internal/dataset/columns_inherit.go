package dataset

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
)

// InheritColumns gives an index the column indexes that its predecessor has, so that the first queries after a change are as
// fast as the last ones before it. They are only an optimisation: it returns when the context ends, and reports no error.
func (c *Cache) InheritColumns(ctx context.Context, predecessor, spec Spec) {
	earlier := c.retainOpen(predecessor.Key())
	if earlier == nil {
		return
	}
	defer earlier.Close()
	key := spec.Key()
	x := c.retainOpen(key)
	if x == nil {
		return
	}
	defer x.Close()
	if c.config.ColumnScheduler == nil || x.Path() == "" {
		return
	}
	var builds []<-chan struct{}
	for _, column := range x.MissingColumnsOf(earlier) {
		builds = append(builds, c.queueColumn(&columnBuild{columnID: columnID{x, column}, key: key, spec: spec}))
	}
	for _, done := range builds {
		select {
		case <-done:
		case <-ctx.Done():
			return
		}
	}
	x.WarmColumns()
}

// retainOpen returns an index that is open already, or nil. The caller closes it.
func (c *Cache) retainOpen(key string) *index.Index {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e := c.entries[key]; e != nil && e.index != nil && e.index.Retain() {
		return e.index
	}
	return nil
}
