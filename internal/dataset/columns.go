package dataset

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/platform/hugepage"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

const (
	columnEnding = ".column"
	// columnRetry is how long queries scan a column after its index could not be built.
	columnRetry = time.Minute
	// columnShare limits the column indexes of one index to so many times its size. Only files with many columns that most
	// features lack can reach that.
	columnShare = 2
)

// Scheduler runs background work that needs about so many bytes of memory. It may delay the work, and may cancel the context
// that it passes to it. It returns the error of the work, or its own if it did not run it.
type Scheduler func(ctx context.Context, memory int64, work func(context.Context) error) error

// ScheduleOn returns a Scheduler that runs its work as bulk jobs of the lowest priority.
func ScheduleOn(jobs *scheduler.Scheduler) Scheduler {
	return func(ctx context.Context, memory int64, work func(context.Context) error) error {
		return jobs.Run(ctx, &scheduler.Job{Memory: memory}, work)
	}
}

// columnID names the index of one column of one open index.
type columnID struct {
	index  *index.Index
	column index.Column
}

// columnBuild is the wish for a column index. It loads the file if that exists, and otherwise writes it.
type columnBuild struct {
	columnID

	key  string
	spec Spec

	// cancel is set when the build starts. done is closed when it has ended, or was dropped.
	cancel context.CancelCauseFunc
	done   chan struct{}
}

// columnQueue has the builds of a cache. It is guarded by Cache.mu.
type columnQueue struct {
	waiting []*columnBuild
	running *columnBuild
	// blocked has the columns that are not queued again: with the zero time if they wait or run, or else until that time.
	blocked map[columnID]time.Time

	built, failed int64
}

// ColumnStats describes the column indexes of a cache.
type ColumnStats struct {
	Open          int   // in use by queries
	Bytes         int64 // of those
	Pending       int   // builds that wait or run
	Built, Failed int64 // since the cache was created
}

// ColumnStats returns the present numbers.
func (c *Cache) ColumnStats() ColumnStats {
	c.mu.Lock()
	defer c.mu.Unlock()
	stats := ColumnStats{Pending: len(c.columns.waiting), Built: c.columns.built, Failed: c.columns.failed}
	if c.columns.running != nil {
		stats.Pending++
	}
	for _, e := range c.entries {
		if e.index != nil {
			count, size := e.index.AttachedColumns()
			stats.Open += count
			stats.Bytes += size
		}
	}
	return stats
}

// indexColumnsOnDemand lets the queries of an index ask for column indexes. An index in memory gets none: the disk had no
// room for it.
func (c *Cache) indexColumnsOnDemand(key string, spec Spec, x *index.Index) {
	if c.config.ColumnScheduler == nil || x.Path() == "" {
		return
	}
	x.OnMissingColumn(func(column index.Column) {
		c.queueColumn(&columnBuild{columnID: columnID{x, column}, key: key, spec: spec})
	})
}

// queueColumn returns a channel that is closed when the build has ended. If the column is blocked, that is at once.
func (c *Cache) queueColumn(b *columnBuild) <-chan struct{} {
	c.mu.Lock()
	defer c.mu.Unlock()
	b.done = make(chan struct{})
	until, blocked := c.columns.blocked[b.columnID]
	if blocked && (until.IsZero() || time.Now().Before(until)) {
		close(b.done)
		return b.done
	}
	c.columns.blocked[b.columnID] = time.Time{}
	c.columns.waiting = append(c.columns.waiting, b)
	c.startColumn()
	return b.done
}

// isWanted reports whether the data of a build are still kept. The caller holds the lock.
func (c *Cache) isWanted(b *columnBuild) bool {
	return c.entries[b.key] != nil && !b.spec.has(c.removed) && !b.index.Revoked()
}

// startColumn starts the next build unless one runs. The caller holds the lock.
func (c *Cache) startColumn() {
	q := &c.columns
	for q.running == nil && len(q.waiting) > 0 {
		b := q.waiting[0]
		q.waiting = slices.Delete(q.waiting, 0, 1)
		if !c.isWanted(b) || !b.index.Retain() {
			delete(q.blocked, b.columnID)
			close(b.done)
			continue
		}
		ctx, cancel := context.WithCancelCause(context.Background()) //nolint:forbidigo // it ends with the cache, not with a request
		b.cancel = cancel
		q.running = b
		go func() {
			err := c.buildColumn(ctx, b)
			b.index.Close()
			c.endColumn(ctx, b, err)
		}()
	}
}

// endColumn records the result of a build, and starts the next one. After a cancellation, the next query may ask again.
func (c *Cache) endColumn(ctx context.Context, b *columnBuild, err error) {
	failed := err != nil && ctx.Err() == nil && !errors.Is(err, context.Canceled)
	if failed {
		c.config.Logger.WarnContext(ctx, "a column index cannot be built, so queries scan the column",
			"data_file", b.spec.Files[0].Path, "column", b.column.Name, "error", err.Error())
	}
	b.cancel(nil)
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.columns.blocked, b.columnID)
	if failed {
		c.columns.failed++
		c.columns.blocked[b.columnID] = time.Now().Add(columnRetry)
	}
	c.columns.running = nil
	close(b.done)
	c.startColumn()
}

// cancelColumn ends the running build if its data are no longer kept, and returns what to wait for. The caller holds the lock.
func (c *Cache) cancelColumn() (ends []<-chan struct{}) {
	b := c.columns.running
	if b == nil || c.isWanted(b) {
		return nil
	}
	b.cancel(context.Canceled)
	return []<-chan struct{}{b.done}
}

func (c *Cache) columnPath(b *columnBuild) string {
	name := sha256.Sum256([]byte(b.column.Type + " " + b.column.Name))
	return filepath.Join(c.config.Directory, fmt.Sprintf("%s.%x%s", b.key, name[:16], columnEnding))
}

// columnFiles returns the paths of the column indexes of an index.
func (c *Cache) columnFiles(key string) (paths []string) {
	files, _ := os.ReadDir(c.config.Directory) // without a folder there are none
	for _, file := range files {
		if strings.HasPrefix(file.Name(), key+".") && strings.HasSuffix(file.Name(), columnEnding) {
			paths = append(paths, filepath.Join(c.config.Directory, file.Name()))
		}
	}
	return paths
}

func (c *Cache) buildColumn(ctx context.Context, b *columnBuild) error {
	path := c.columnPath(b)
	attach := func() error { return b.index.Guard(func() error { return b.index.AttachColumn(b.column, path) }) }
	err := attach()
	if err == nil {
		return nil
	}
	if !errors.Is(err, fs.ErrNotExist) {
		c.config.Logger.WarnContext(ctx, "a column index cannot be read, and is built again",
			"data_file", b.spec.Files[0].Path, "column", b.column.Name, "error", err.Error())
		_ = os.Remove(path) // if it stays, it is replaced
	}
	disk, memory := b.index.ColumnCost()
	if err := c.checkColumnLimits(b, disk, memory); err != nil {
		return err
	}
	return c.config.ColumnScheduler(ctx, memory, func(ctx context.Context) error {
		ctx, cancel := context.WithTimeout(ctx, c.config.MaxTime)
		defer cancel()
		if err := c.writeColumn(ctx, b, disk); err != nil {
			return err
		}
		return attach()
	})
}

func (c *Cache) checkColumnLimits(b *columnBuild, disk, memory int64) error {
	if limit := c.config.MaxMemory / 2; memory > limit {
		return fmt.Errorf("sorting %d features needs more than %d MiB of memory", b.index.Len(), limit>>20)
	}
	if total := disk * int64(len(c.columnFiles(b.key))+1); total > columnShare*b.index.Size() {
		return fmt.Errorf("the column indexes of this file would be more than %d times as large as its index", columnShare)
	}
	return nil
}

// writeColumn does not sync the file: if a power loss damages it, its checksum shows that.
func (c *Cache) writeColumn(ctx context.Context, b *columnBuild, size int64) error {
	if err := os.MkdirAll(c.config.Directory, 0o700); err != nil {
		return err
	}
	if err := c.checkReserve(size); err != nil {
		return err
	}
	file, err := os.CreateTemp(c.config.Directory, b.key+".*"+temporaryEnding)
	if err != nil {
		return err
	}
	defer func() { _ = os.Remove(file.Name()) }() // it has been renamed, or else Prune tries again
	buffered := hugepage.NewWriter(file)
	err = b.index.Guard(func() error { return b.index.WriteColumn(ctx, b.column, buffered) })
	if err := cmp.Or(err, buffered.Flush(), file.Close()); err != nil {
		return err
	}
	b.index.Intact() // revokes the index if somebody wrote to it, because then the values that were sorted may be wrong
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.isWanted(b) {
		return context.Canceled
	}
	if err := os.Rename(file.Name(), c.columnPath(b)); err != nil {
		return err
	}
	c.columns.built++
	return nil
}
