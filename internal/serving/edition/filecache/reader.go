package filecache

import (
	"errors"
	"io/fs"
	"os"
	"sync"
	"time"
)

// errLost means that somebody has deleted or truncated a cached file.
var errLost = errors.New("the file is gone")

// Reader is a cached file that is open for a download. It stays readable after the file's edition has ended.
type Reader struct {
	File *os.File
	Info Info

	cache  *Cache
	entry  *entry
	blob   *blob
	closed chan struct{}

	mu    sync.Mutex
	abort func() // nil once the reader is closed
}

func (b *blob) open() (*os.File, error) {
	file, err := os.Open(b.path)
	if errors.Is(err, fs.ErrNotExist) {
		return nil, errLost
	}
	if err != nil {
		return nil, err
	}
	if info, err := file.Stat(); err != nil || info.Size() != b.size {
		return nil, errors.Join(errLost, err, file.Close())
	}
	return file, nil
}

// attach registers r as a reader of e's cached file. The caller holds c.mu.
func (c *Cache) attach(r *Reader, e *entry) {
	r.Info = e.info
	r.entry = e
	r.blob = e.blob
	r.blob.readers++
	r.blob.usedAt = time.Now()
	c.readers[r] = struct{}{}
}

// Close closes the file. Call it once.
func (r *Reader) Close() {
	r.mu.Lock()
	r.abort = nil
	r.mu.Unlock()
	_ = r.File.Close() // it was only read

	c := r.cache
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.readers, r)
	r.blob.readers--
	if r.blob.dropped && r.blob.readers == 0 {
		c.used -= r.blob.size
	}
	close(r.closed)
}

// interrupt calls the `abort` function that was passed to Cache.Open, unless the reader is already closed.
func (r *Reader) interrupt() {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.abort != nil {
		r.abort()
	}
}
