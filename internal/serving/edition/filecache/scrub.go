package filecache

import (
	"context"
	"crypto/sha256"
	"errors"
	"io"
	"maps"
	"slices"
)

// scrubChunk is how much Scrub reads between two calls of pace.
const scrubChunk = 1 << 20

// Scrub verifies the cached files of an environment, or of all if that is "". It drops the damaged ones, which the next
// request builds again, and reports whether there was one. It calls pace with the size of each read.
func (c *Cache) Scrub(ctx context.Context, environment string, pace func(bytes int)) (found bool) {
	c.mu.Lock()
	entries := slices.Collect(maps.Values(c.entries))
	c.mu.Unlock()
	for _, e := range entries {
		if environment == "" || e.file.Key.Environment == environment {
			found = c.scrub(ctx, e, pace) || found
		}
	}
	return found
}

// scrub reads a file like a download, so that Erase can interrupt it.
func (c *Cache) scrub(ctx context.Context, e *entry, pace func(bytes int)) (damaged bool) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	reader := c.openCached(e, cancel)
	if reader == nil {
		return false
	}
	defer reader.Close()
	hash := sha256.New()
	var err error
	for err == nil && ctx.Err() == nil {
		var n int64
		n, err = io.CopyN(hash, reader.File, scrubChunk)
		pace(int(n))
	}
	if err == nil || (errors.Is(err, io.EOF) && [sha256.Size]byte(hash.Sum(nil)) == reader.Info.SHA256) {
		return false
	}
	for _, download := range c.discard(reader) {
		download.interrupt()
	}
	return true
}

// openCached returns nil unless the file is cached. That does not count as a use of the file.
func (c *Cache) openCached(e *entry, abort func()) *Reader {
	c.mu.Lock()
	defer c.mu.Unlock()
	if e.blob == nil {
		return nil
	}
	file, err := e.blob.open()
	if err != nil { // the next request notices that too
		return nil
	}
	reader := &Reader{File: file, cache: c, abort: abort, closed: make(chan struct{})}
	usedAt := e.blob.usedAt
	c.attach(reader, e)
	e.blob.usedAt = usedAt
	return reader
}

// discard drops the file of a reader, and returns all readers of that file.
func (c *Cache) discard(damaged *Reader) (readers []*Reader) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if damaged.entry.blob == damaged.blob {
		c.drop(damaged.entry)
	}
	for r := range c.readers {
		if r.blob == damaged.blob {
			readers = append(readers, r)
		}
	}
	return readers
}
