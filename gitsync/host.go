package gitsync

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync"
	"time"
)

// host gives a job access to the calling process, for the current request.
type host interface {
	// choose calls the request's Selector.
	choose(files []File) (Selection, error)
	// stored returns those of the contents with these ids (see fileTree.contentID) that the request's DataStore has. It is never nil.
	stored(ids []string) (map[string]storedBlob, error)
	// cached queries the request's ReadCache.
	cached(query cacheQuery) (cacheResult, error)
	// putBlob writes a blob to the DataStore, and returns its SHA-256.
	putBlob(id string, size int64, content io.Reader) (string, error)
	// progress says that the job advances, and how many more bytes it has unpacked.
	progress(bytes int64)
}

// storedBlob identifies a blob in a DataStore.
type storedBlob struct {
	SHA256 string
	Size   int64
}

// maxKnownBlobs bounds the Git ids that a Mirror remembers.
const maxKnownBlobs = 100_000

// knownBlobs has the contents that were stored before, by their Git ids. It is safe for concurrent use, and remembers
// nothing if it is nil.
type knownBlobs struct {
	mu   sync.Mutex
	byID map[string]storedBlob
}

func (k *knownBlobs) get(id string) (storedBlob, bool) {
	if k == nil {
		return storedBlob{}, false
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	blob, ok := k.byID[id]
	return blob, ok
}

func (k *knownBlobs) add(id string, blob storedBlob) {
	if k == nil {
		return
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	if k.byID == nil || len(k.byID) >= maxKnownBlobs {
		k.byID = map[string]storedBlob{}
	}
	k.byID[id] = blob
}

// caller receives a job's results in the process that started it.
type caller struct {
	requests []Request
	results  func(i int, result *Result, err error)
	known    *knownBlobs
	// caches has the requests with a cache, by their positions.
	caches map[int]*cachedRead
	// watchdog is nil if the job has no limit of time.
	watchdog *watchdog
	next     int
	// unpacked counts the bytes of the present download or file. storing is the size of that file, or 0.
	unpacked, storing int64
}

// useCaches tells the tasks of a job what the caches of their requests have.
func (c *caller) useCaches(j job) {
	c.caches = map[int]*cachedRead{}
	for i, request := range c.requests {
		if cache := newCachedRead(request, j.Limits); cache != nil {
			cache.describe(&j.Requests[i])
			c.caches[i] = cache
		}
	}
}

func (c *caller) cached(query cacheQuery) (cacheResult, error) {
	cache := c.caches[c.next]
	if cache == nil {
		return cacheResult{}, errUnexpectedFrame
	}
	return cache.query(query)
}

func (c *caller) ready() error {
	c.progress(0)
	return nil
}

func (c *caller) deliver(result *Result, err error) error {
	c.watchdog.pause() // the caller's time does not count
	if err == nil {
		err = c.caches[c.next].complete(result)
	}
	c.results(c.next, result, err)
	c.next++
	c.watchdog.restart()
	return nil
}

// failRest fails all requests that have no result yet.
func (c *caller) failRest(err error) {
	for ; c.next < len(c.requests); c.next++ {
		c.results(c.next, nil, err)
	}
}

func (c *caller) progress(bytes int64) {
	c.watchdog.extend()
	c.unpacked += bytes
	if c.storing > 0 {
		c.unpacked = min(c.unpacked, c.storing) // the base of a delta is unpacked too
	}
	if c.next < len(c.requests) && c.requests[c.next].Progress != nil {
		c.requests[c.next].Progress.Fetched(c.unpacked, c.storing)
	}
}

func (c *caller) choose(files []File) (Selection, error) {
	request := c.requests[c.next]
	cache := c.caches[c.next]
	if err := cache.fill(files); err != nil {
		return Selection{}, err
	}
	selected := request.Selector.Select(request.Environment, files)
	if cache != nil {
		cache.next.patterns = strings.Join(selected.Data, "\n")
	}
	return selected, nil
}

func (c *caller) stored(ids []string) (map[string]storedBlob, error) {
	has := c.requests[c.next].Store.Has
	if cache := c.caches[c.next]; cache != nil {
		has = cache.storeHas()
	}
	found := make(map[string]storedBlob, min(len(ids), maxKnownBlobs))
	for _, id := range ids {
		if blob, ok := c.known.get(id); ok && has(blob.SHA256) {
			found[id] = blob
		}
	}
	return found, nil
}

func (c *caller) putBlob(id string, size int64, content io.Reader) (string, error) {
	c.unpacked = 0
	c.storing = size
	defer func() {
		c.unpacked = 0
		c.storing = 0
	}()
	hash, err := c.requests[c.next].Store.Put(size, content)
	// A blob can only be verified at its end, and a corrupt one must not be blamed on the store.
	if _, err := io.Copy(io.Discard, content); err != nil {
		return "", err
	}
	if err != nil {
		return "", fmt.Errorf("%w: a data file: %w", ErrStorage, err)
	}
	c.known.add(id, storedBlob{SHA256: hash, Size: size})
	c.progress(0)
	return hash, nil
}

const (
	// progressBytes is how much a job has to unpack within FetchTimeout to count as making progress.
	progressBytes = 1 * mib
	// maxTimeouts limits one request of a job that keeps making progress, in multiples of FetchTimeout.
	maxTimeouts = 30
)

// watchdog ends a job that makes no progress, or takes too long. Its methods do nothing on nil.
type watchdog struct {
	timer    *time.Timer
	timeout  time.Duration
	deadline time.Time
}

// watch returns a context whose cause is ErrTimeout once the job's time is over.
func (c *caller) watch(ctx context.Context, timeout time.Duration) (watched context.Context, stop func()) {
	watched, cancel := context.WithCancelCause(ctx)
	c.watchdog = &watchdog{timeout: timeout, timer: time.AfterFunc(timeout, func() {
		cancel(fmt.Errorf("%w: GitOps.Limits.FetchTimeout allows %s without progress, and %s in all", ErrTimeout, timeout, maxTimeouts*timeout))
	})}
	c.watchdog.restart()
	return watched, func() {
		c.watchdog.pause()
		c.watchdog = nil
		cancel(nil)
	}
}

func (w *watchdog) extend() {
	if w != nil {
		w.timer.Reset(min(w.timeout, time.Until(w.deadline)))
	}
}

func (w *watchdog) pause() {
	if w != nil {
		w.timer.Stop()
	}
}

func (w *watchdog) restart() {
	if w != nil {
		w.deadline = time.Now().Add(maxTimeouts * w.timeout)
		w.extend()
	}
}

// timeoutError turns a deadline of ours into ErrTimeout and keeps a cancellation as it is.
func timeoutError(ctx context.Context, err error) error {
	switch {
	case err == nil || ctx.Err() == nil || errors.Is(err, ErrTimeout):
		return err
	case errors.Is(context.Cause(ctx), ErrTimeout):
		return context.Cause(ctx)
	case errors.Is(ctx.Err(), context.DeadlineExceeded):
		return ErrTimeout
	default:
		return ctx.Err()
	}
}
