package gitsync

import (
	"context"
	"errors"
	"fmt"
	"io"
	"time"
)

// host is what a job needs of the process that asked for it, about the request that is being answered.
type host interface {
	// choose asks the request's Selector.
	choose(files []File) (Selection, error)
	// stored returns those of the contents with these Git ids that the request's DataStore has. It is never nil.
	stored(ids []string) (map[string]storedBlob, error)
	// put gives a content to the DataStore, and returns its SHA-256.
	put(id string, size int64, content io.Reader) (string, error)
	// progress says that the job gets on.
	progress()
}

// storedBlob is a content in a DataStore.
type storedBlob struct {
	SHA256 string
	Size   int64
}

// maxKnownBlobs bounds the Git ids that a Mirror remembers.
const maxKnownBlobs = 100_000

// caller is the receiver of a job in the process that asked for it.
type caller struct {
	requests []Request
	answers  func(i int, reading *Reading, err error)
	// known has the contents that were stored before, by their Git ids.
	known map[string]storedBlob
	// watchdog is nil if the job has no limit of time.
	watchdog *watchdog
	next     int
}

func (c *caller) ready() error {
	c.progress()
	return nil
}

func (c *caller) answer(reading *Reading, err error) error {
	c.watchdog.pause() // the caller's time does not count
	c.answers(c.next, reading, err)
	c.next++
	c.watchdog.restart()
	return nil
}

// failRest answers all requests that have no answer yet.
func (c *caller) failRest(err error) {
	for ; c.next < len(c.requests); c.next++ {
		c.answers(c.next, nil, err)
	}
}

func (c *caller) progress() { c.watchdog.extend() }

func (c *caller) choose(files []File) (Selection, error) {
	request := c.requests[c.next]
	return request.Selector.Select(request.Environment, files), nil
}

func (c *caller) stored(ids []string) (map[string]storedBlob, error) {
	found := map[string]storedBlob{}
	for _, id := range ids {
		if blob, ok := c.known[id]; ok && c.requests[c.next].Store.Has(blob.SHA256) {
			found[id] = blob
		}
	}
	return found, nil
}

func (c *caller) put(id string, size int64, content io.Reader) (string, error) {
	hash, err := c.requests[c.next].Store.Put(size, content)
	// Only its end shows whether a content is sound, and a fault of the content is not the store's.
	if _, err := io.Copy(io.Discard, content); err != nil {
		return "", err
	}
	if err != nil {
		return "", fmt.Errorf("%w: a data file: %w", ErrStorage, err)
	}
	if len(c.known) >= maxKnownBlobs {
		clear(c.known)
	}
	if c.known != nil {
		c.known[id] = storedBlob{SHA256: hash, Size: size}
	}
	c.progress()
	return hash, nil
}

const (
	// progressBytes is how much a job has to unpack within FetchTimeout to count as making progress.
	progressBytes = 1 * mib
	// maxTimeouts is how many times FetchTimeout a job that makes progress may take for one answer.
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
