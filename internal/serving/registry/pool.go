package registry

import (
	"context"
	"crypto/sha256"
	"sync"
)

// pool shares open sources between catalogs that use the same connection. It closes a source when the last one
// has released it.
type pool struct {
	mu   sync.Mutex
	open map[poolKey]*pooled
}

// poolKey identifies a source. It holds a hash of the connection string, so that secrets are not kept.
type poolKey struct {
	driver     string
	connection [sha256.Size]byte
}

// pooled is one source with the number of its holders. token is a lock for opening it. It is a channel, so that
// each caller can stop waiting when its own context ends.
type pooled struct {
	key     poolKey
	holders int // guarded by pool.mu
	token   chan struct{}
	source  Source // nil until opened; guarded by token until then
	// scans limits the queries that read whole tables.
	scans lanes
}

func newPool() *pool { return &pool{open: make(map[poolKey]*pooled)} }

// acquire returns the source, and opens it with open if it is not open yet. After each success the caller must
// call release once.
func (p *pool) acquire(ctx context.Context, driver, connection string, open func() (Source, error)) (*pooled, error) {
	entry := p.hold(poolKey{driver: driver, connection: sha256.Sum256([]byte(connection))})
	err := entry.ensure(ctx, open)
	if err != nil {
		// This holder has opened nothing, but another one may still be opening the source.
		_ = p.release(entry)
		return nil, err
	}
	return entry, nil
}

func (p *pool) hold(key poolKey) *pooled {
	p.mu.Lock()
	defer p.mu.Unlock()
	entry := p.open[key]
	if entry == nil {
		entry = &pooled{key: key, token: make(chan struct{}, 1), scans: newLanes(1)}
		p.open[key] = entry
	}
	entry.holders++
	return entry
}

func (e *pooled) ensure(ctx context.Context, open func() (Source, error)) error {
	select {
	case e.token <- struct{}{}:
		defer func() { <-e.token }()
	case <-ctx.Done():
		return ctx.Err()
	}
	if e.source != nil {
		return nil
	}
	source, err := open()
	if err != nil {
		return err
	}
	e.source = source
	return nil
}

// release removes a holder, and closes the source if it was the last one.
func (p *pool) release(entry *pooled) error {
	p.mu.Lock()
	entry.holders--
	last := entry.holders == 0
	if last {
		delete(p.open, entry.key)
	}
	p.mu.Unlock()
	if !last || entry.source == nil {
		return nil
	}
	return entry.source.Close()
}
