package dataset

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"runtime/debug"
	"slices"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/index"
	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/remainder"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/platform/diskspace"
	"github.com/honua-io/honua-gitops/internal/platform/scheduler"
)

// Config holds the settings of a Cache. All of them are optional.
type Config struct {
	// Directory has the indexes and nothing else. If it is empty or cannot be written, they are kept in memory.
	Directory string
	// Executable is this program, which is started with WorkerCommand to import. If it is empty, this process imports.
	Executable string
	// Locate returns where a file is on this machine.
	Locate func(model.DataFile) string
	// Verified means that the caller has just hashed the files, so that imports in this process need not. With many
	// tables in one file, that would take most of the time.
	Verified bool
	// Readers replace those of some types of data source, for imports in this process.
	Readers map[string]reader.Func
	// NewRemainder creates the set in which an import records the parts of a file that are not served as features, such
	// as notes above a CSV header. An import that restarts calls NewRemainder again, and needs an empty set each time.
	// Imports in a child process do not call it.
	NewRemainder func(Spec) *remainder.Set
	Logger       *slog.Logger
	// Jobs admits imports. If it is nil, the cache has a scheduler of its own.
	Jobs *scheduler.Scheduler
	// Wanted reports whether an import goes on although no caller waits for it. If it is nil, none does.
	Wanted func(Spec) bool
	// ColumnScheduler runs the builds of column indexes, which it is given one at a time. If it is nil, queries always scan.
	ColumnScheduler Scheduler

	// MaxMemory limits the child process, in bytes. The build of a column index may use half as much. Default DefaultMemory.
	MaxMemory int64
	// MaxTime limits one import, or the build of one column index. Default 30 minutes.
	MaxTime time.Duration
	// MaxHeapBytes limits all indexes in memory together. Default: half of Go's memory limit.
	MaxHeapBytes int64
	// ReserveBytes of the disk, but at most a quarter of it, are left to others.
	ReserveBytes int64
}

// DefaultMemory is the usual limit of a child process. Only tens of millions of features, or one huge geometry, reach it.
const DefaultMemory = 1 << 30

// ErrClosed says that the cache has been closed.
var ErrClosed = errors.New("the cache of indexes is closed")

const (
	// grace is how long a new index is protected from Prune although no deployment refers to it. The leader imports a
	// file to compute the plan, which happens before the deployment exists.
	grace       = 5 * time.Minute
	indexEnding = ".index"
)

// Cache builds each index once, and keeps it until it is pruned. Its methods may be called concurrently.
type Cache struct {
	config    Config
	statfs    func(directory string) (diskspace.Space, error)
	removeAll func(path string) error
	// pruning is held by Prune, before mu, so that no call returns while another is still deleting files.
	pruning sync.Mutex

	idle idleChild
	// process serves the imports that need no child.
	process processState

	mu      sync.Mutex
	entries map[string]*entry // by key; nil when the cache is closed
	// retired have lost their files, but may still be served. A removal has to reach them.
	retired []*entry
	// removed is that of the last Prune. Without it, a caller could open an index just before it is swept, and so keep it.
	removed func(sha256 string) bool
	columns columnQueue
}

// entry is an index, the work on it, or the reason why that failed.
type entry struct {
	spec   Spec
	cancel context.CancelCauseFunc
	done   chan struct{}
	// job is the import, which all waiters share.
	job     scheduler.Job
	waiters waiters
	// shortages counts the earlier imports of this key that lacked memory or disk space.
	shortages int

	// These are guarded by Cache.mu.
	index   *index.Index
	err     error
	expires time.Time // the end of its grace
	retryAt time.Time // after a shortage
}

func (e *entry) building() bool { return e.index == nil && e.err == nil }

// request is what a caller wants.
type request struct {
	spec     Spec
	locate   func(model.DataFile) (string, error)
	progress func(done int64)
	// requester is that of the caller's context.
	requester scheduler.Requester
}

// NewCache returns a cache. It does not touch the disk.
func NewCache(config Config) *Cache {
	config.Logger = cmp.Or(config.Logger, slog.New(slog.DiscardHandler))
	config.MaxMemory = cmp.Or(config.MaxMemory, DefaultMemory)
	config.MaxTime = cmp.Or(config.MaxTime, 30*time.Minute)
	config.MaxHeapBytes = cmp.Or(config.MaxHeapBytes, debug.SetMemoryLimit(-1)/2)
	if config.Jobs == nil {
		config.Jobs = scheduler.New(scheduler.Config{})
	}
	return &Cache{
		config: config, removeAll: os.RemoveAll, statfs: diskspace.Of, entries: map[string]*entry{},
		idle:    idleChild{timeout: idleTimeout},
		columns: columnQueue{blocked: map[columnID]time.Time{}},
	}
}

// Jobs returns the scheduler that admits the imports, so that other heavy work can share it.
func (c *Cache) Jobs() *scheduler.Scheduler { return c.config.Jobs }

// Open returns an index, which it builds if necessary. The caller closes it. The error matches ErrInvalid if the files are
// at fault.
func (c *Cache) Open(ctx context.Context, spec Spec) (*index.Index, error) {
	return c.OpenFrom(ctx, spec, c.locate)
}

// OpenImported returns the index of files that were imported before, or nil. It never waits for an import. The caller closes it.
func (c *Cache) OpenImported(spec Spec) *index.Index {
	if x := c.retainOpen(spec.Key()); x != nil || c.config.Directory == "" {
		return x
	}
	x, _ := index.Open(c.path(spec.Key())) // Open reports a damaged index, and replaces it
	return x
}

// OpenFrom is Open for files that are elsewhere. It calls locate only if it has to read them.
func (c *Cache) OpenFrom(ctx context.Context, spec Spec, locate func(model.DataFile) (string, error)) (*index.Index, error) {
	return c.open(ctx, request{spec: spec, locate: locate})
}

// Import builds an index unless it exists. progress is told about how many bytes of the files are done.
func (c *Cache) Import(ctx context.Context, spec Spec, progress func(done int64)) error {
	x, err := c.open(ctx, request{spec: spec, locate: c.locate, progress: progress})
	if err == nil {
		x.Close()
	}
	return err
}

func (c *Cache) locate(file model.DataFile) (string, error) {
	if c.config.Locate == nil {
		return "", &FileError{Path: file.Path, Reason: "files of the repository are not available here"}
	}
	return c.config.Locate(file), nil
}

func (c *Cache) path(key string) string { return filepath.Join(c.config.Directory, key+indexEnding) }

// open starts an import or joins one, and waits for it. If another caller's import fails, this caller tries its own files.
func (c *Cache) open(ctx context.Context, r request) (*index.Index, error) {
	key := r.spec.Key()
	r.requester = scheduler.RequesterOf(ctx)
	for {
		work, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
		mine := &entry{spec: r.spec, cancel: cancel, done: make(chan struct{})}
		x, pending, err := c.claim(key, mine)
		if pending == nil {
			return x, err
		}
		pending.waiters.add(&r)
		if pending == mine {
			c.start(work, key, mine, r)
		}
		if err := c.await(ctx, pending, &r); err != nil {
			return nil, err
		}
		if pending == mine && mine.err != nil {
			return nil, mine.err
		}
	}
}

// claim returns the result for a key, or else the entry that is being built, which may be mine.
func (c *Cache) claim(key string, mine *entry) (x *index.Index, pending *entry, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[key]
	switch {
	case c.entries == nil:
		return nil, nil, ErrClosed
	case mine.spec.has(c.removed):
		return nil, nil, errRemoved
	case e == nil:
	case e.building():
		return nil, e, nil
	case isShortage(e.err):
		if time.Now().Before(e.retryAt) {
			return nil, nil, e.err
		}
		mine.shortages = e.shortages + 1
	case e.err != nil:
		if slices.Equal(e.spec.Files, mine.spec.Files) { // else the error names another path
			return nil, nil, e.err
		}
	case e.index.Intact() && e.index.Retain():
		return e.index, nil, nil
	default:
		c.retired = append(c.retired, e)
	}
	c.entries[key] = mine
	return nil, mine, nil
}

// publish ends the work on an entry, which owns the index from then on.
func (c *Cache) publish(ctx context.Context, key string, e *entry, x *index.Index, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	defer close(e.done)
	if cause := context.Cause(ctx); err == nil && (c.entries == nil || e.spec.has(c.removed)) {
		x.Close()
		x = nil
		err = cmp.Or(cause, errRemoved)
	}
	e.index = x
	e.err = err
	e.expires = time.Now().Add(grace)
	switch {
	case err == nil:
		c.indexColumnsOnDemand(key, e.spec, x)
	case isShortage(err):
		e.retryAt = time.Now().Add(clock.Backoff(minBackoff, maxBackoff, e.shortages))
	case !errors.Is(err, ErrInvalid): // the next attempt may succeed
		delete(c.entries, key)
	}
}

// heapBytes returns the size of the indexes that are in memory.
func (c *Cache) heapBytes() (size int64) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, e := range c.entries {
		if e.index != nil && e.index.Path() == "" {
			size += e.index.Size()
		}
	}
	return size
}

// Close ends the imports and builds, and waits for them. The files stay, and open indexes can be used until they are closed.
func (c *Cache) Close() {
	defer c.idle.close()
	c.mu.Lock()
	entries := c.entries
	for _, e := range slices.AppendSeq(c.retired, maps.Values(entries)) {
		e.cancel(ErrClosed)
		if e.index != nil {
			e.index.Close()
		}
	}
	c.entries = nil
	c.retired = nil
	ends := c.cancelColumn()
	c.mu.Unlock()
	for _, e := range entries {
		ends = append(ends, e.done)
	}
	for _, done := range ends {
		<-done
	}
}
