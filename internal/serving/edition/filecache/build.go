package filecache

import (
	"context"
	"crypto/rand"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/export"
)

// After a build fails for a reason that may be temporary, the cache backs off: it returns the same error without building
// again, so that repeated requests cannot keep a node busy. The backoff lasts backoffFactor times as long as the failed
// build took, and at least minBackoff.
const (
	minBackoff    = 2 * time.Second
	backoffFactor = 10
)

// build is one attempt to make a file.
type build struct {
	entry  *entry
	cancel context.CancelCauseFunc
	// err is set before done is closed.
	done chan struct{}
	err  error
}

// start begins a build. The build continues if the client that triggered it disconnects, because the file is likely to be
// requested again. The caller holds c.mu.
func (c *Cache) start(ctx context.Context, e *entry) *build {
	ctx, cancel := context.WithCancelCause(context.WithoutCancel(ctx))
	b := &build{entry: e, cancel: cancel, done: make(chan struct{})}
	e.build = b
	c.builds[b] = struct{}{}
	c.workers.Go(func() {
		defer cancel(nil)
		path := filepath.Join(c.config.Directory, rand.Text()+"."+e.file.Key.Format)
		begun := time.Now()
		info, err := c.write(ctx, e.file, path)
		if ctx.Err() != nil {
			err = context.Cause(ctx)
		}
		b.err = c.finish(e, path, info, err, time.Since(begun))
		_ = c.emptyTrash() // each sweep retries, and Erase reports the error

		c.mu.Lock()
		defer c.mu.Unlock()
		e.build = nil
		delete(c.builds, b)
		close(b.done)
	})
	return b
}

// write creates the file at path, and then reads it back to compute its checksum. The checksum cannot be computed while writing,
// because a GeoPackage is not written sequentially.
func (c *Cache) write(ctx context.Context, file File, path string) (info Info, err error) {
	defer func() {
		if cause := recover(); cause != nil { // as in an HTTP handler, a panic must not crash the node
			err = fmt.Errorf("building the file panicked: %v", cause)
		}
	}()
	if err := os.MkdirAll(c.config.Directory, 0o700); err != nil {
		return Info{}, err
	}
	if err := file.Write(ctx, path); err != nil {
		return Info{}, err
	}
	written, err := os.Open(path)
	if err != nil {
		return Info{}, err
	}
	defer func() { _ = written.Close() }() // it is only read
	hash := sha256.New()
	info.Size, err = io.Copy(hash, written)
	hash.Sum(info.SHA256[:0])
	return info, errors.Join(err, written.Chmod(0o600))
}

// finish adds the file that a build wrote to the cache, or records why the build failed.
func (c *Cache) finish(e *entry, path string, info Info, err error, took time.Duration) error {
	available := c.config.Available()
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.ended {
		err = ErrEnded
	}
	if err == nil {
		e.info = info
		c.used += info.Size
		if c.canFit(available) {
			c.evict(available)
		} else {
			c.used -= info.Size
			err = ErrNoRoom
		}
	}
	if err != nil {
		c.trash = append(c.trash, path)
		e.remember(err, took)
		return err
	}
	e.blob = &blob{path: path, size: info.Size, usedAt: time.Now()}
	e.failure = nil
	return nil
}

// remember records the failure of a build.
func (e *entry) remember(err error, took time.Duration) {
	switch {
	case errors.Is(err, admission.ErrBusy), errors.Is(err, ErrEnded):
		// Not a problem with the file, so the next request may retry at once.
		e.failure = nil
	case errors.Is(err, export.ErrTooLarge), errors.Is(err, export.ErrColumns): // permanent: the same features would fail again
		e.failure = err
		e.retryAt = time.Time{}
	default:
		e.failure = err
		e.retryAt = time.Now().Add(max(minBackoff, backoffFactor*took))
	}
}
