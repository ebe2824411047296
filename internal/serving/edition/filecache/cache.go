// Package filecache caches whole-layer downloads, such as GeoPackages, on a node's disk. Each file holds one edition: one
// state of the layer's features. An edition ends when the node no longer serves that state.
//
// A file is built when it is first requested, and concurrent requests share that build. The file is deleted when its
// edition ends, or evicted when other files need the space. Until the edition ends, the cache remembers the file's
// checksum, or the reason why the file cannot be built. Nothing survives a restart: the next request builds the same
// bytes again.
package filecache

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"math"
	"os"
	"path/filepath"
	"sync"
	"time"
)

var (
	// ErrEnded means that a file's edition ended before the file was ready.
	ErrEnded = errors.New("the edition has ended")
	// ErrNoRoom means that a file does not fit on the disk, or within Config.Budget.
	ErrNoRoom = errors.New("no room for the file")
	// errStopped means that the node is stopping, and builds no more files.
	errStopped = errors.New("the node is stopping")
)

// defaultBudget has room for one layer's GeoPackage and GeoParquet file, each at the default size limit of 2 GiB.
const defaultBudget = 4 << 30

// Config holds the settings of a Cache.
type Config struct {
	// Directory holds the cached files, and must not be used for anything else. It is created when it is needed.
	Directory string
	// Budget limits the size of all finished files, in bytes. Default 4 GiB.
	Budget int64
	// Available returns the free disk space in bytes. The cache evicts files until its total size is no larger than the
	// free space. If Available is nil, only Budget limits the cache.
	Available func() int64
}

// Key identifies a file. Two files with the same Key have the same bytes.
type Key struct {
	Environment, Layer, Edition, Format string
	// Variant identifies any other input that the file's bytes depend on, such as the layer's description.
	Variant string
}

// File tells the cache how to build a file. The cache keeps a reference to Write and Current until the edition ends.
type File struct {
	Key Key
	// Write creates the file at `path`. It returns ErrEnded if the node no longer serves the file that Key identifies.
	Write func(ctx context.Context, path string) error
	// Current reports whether the node still serves the file that Key identifies, and can still read the layer's data.
	Current func(ctx context.Context) bool
}

// Info describes the bytes of a file.
type Info struct {
	SHA256 [sha256.Size]byte
	Size   int64
}

// Cache builds and keeps files. Its methods may be called concurrently.
type Cache struct {
	config  Config
	workers sync.WaitGroup
	// `deleting` is locked for the whole of emptyTrash, so that Erase cannot return while another goroutine is still
	// deleting files.
	deleting sync.Mutex

	mu      sync.Mutex
	entries map[Key]*entry
	builds  map[*build]struct{}
	readers map[*Reader]struct{}
	used    int64 // bytes of all blobs that are cached or open
	trash   []string
	stopped bool
}

// entry is the cache's state for one Key. Cache.mu protects its fields.
type entry struct {
	file File
	info Info // zero until the file has been built once
	blob *blob
	// build is the running build, or nil.
	build *build
	// `failure` is the error of the last build. The build may be retried after retryAt, or never if retryAt is zero.
	failure error
	retryAt time.Time
	ended   bool
}

// blob is a finished file on disk. A blob that has been dropped from the cache still counts towards Cache.used until its
// last reader is closed.
type blob struct {
	path    string
	size    int64
	usedAt  time.Time
	readers int
	dropped bool
}

// New returns a cache, and deletes the files that an earlier process has left.
func New(config Config) *Cache {
	config.Budget = cmp.Or(config.Budget, defaultBudget)
	if config.Available == nil {
		config.Available = func() int64 { return math.MaxInt64 }
	}
	c := &Cache{
		config: config, entries: map[Key]*entry{}, builds: map[*build]struct{}{}, readers: map[*Reader]struct{}{},
	}
	left, _ := os.ReadDir(config.Directory) // the directory may not exist yet
	for _, file := range left {
		c.trash = append(c.trash, filepath.Join(config.Directory, file.Name()))
	}
	_ = c.emptyTrash() // each sweep retries, and Erase reports the error
	return c
}

// Budget returns the limit for all files, in bytes.
func (c *Cache) Budget() int64 { return c.config.Budget }

// Stat returns the checksum and size of a file. It builds the file only if they are not known yet.
func (c *Cache) Stat(ctx context.Context, file File) (info Info, err error) {
	err = c.await(ctx, file, func(e *entry) bool {
		info = e.info
		return info != Info{}
	})
	return info, err
}

// Open opens a file, and builds it first if necessary. The caller must close the Reader. While the Reader is open, Erase
// may call `abort` to interrupt the download. `abort` must make the caller close the Reader soon, and must not block.
func (c *Cache) Open(ctx context.Context, file File, abort func()) (*Reader, error) {
	reader := &Reader{cache: c, abort: abort, closed: make(chan struct{})}
	var openErr error
	err := c.await(ctx, file, func(e *entry) bool {
		if e.blob == nil {
			return false
		}
		reader.File, openErr = e.blob.open()
		if errors.Is(openErr, errLost) {
			c.drop(e)
			return false
		}
		if openErr == nil {
			c.attach(reader, e)
		}
		return true
	})
	if err != nil {
		return nil, err
	}
	if openErr != nil {
		return nil, openErr
	}
	return reader, nil
}

// maxBuilds limits how many builds one call of await waits for. One build may not be enough, because other requests can
// evict the finished file before this call has opened it.
const maxBuilds = 3

// await builds a file, repeatedly if necessary, until `ready` returns true for its entry. It calls `ready` with c.mu held.
func (c *Cache) await(ctx context.Context, file File, ready func(*entry) bool) error {
	for builds := 0; ; builds++ {
		running, err := c.join(ctx, file, ready, builds < maxBuilds)
		if running == nil {
			return err
		}
		select {
		case <-running.done:
		case <-ctx.Done():
			return ctx.Err()
		}
		if running.err != nil {
			return running.err
		}
	}
}

// join returns the build to wait for, and starts one if necessary. It returns a nil build if `ready` returns true for
// the file's entry, or if there is an error.
func (c *Cache) join(ctx context.Context, file File, ready func(*entry) bool, mayBuild bool) (*build, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.entries[file.Key]
	if e == nil {
		e = &entry{file: file}
		c.entries[file.Key] = e
	}
	switch {
	case ready(e):
		return nil, nil
	case !mayBuild:
		return nil, ErrNoRoom
	case e.build != nil:
		return e.build, nil
	case e.failure != nil && (e.retryAt.IsZero() || time.Now().Before(e.retryAt)):
		return nil, e.failure
	case c.stopped:
		return nil, errStopped
	}
	return c.start(ctx, e), nil
}
