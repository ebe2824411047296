package registry

import (
	"context"
	"sync"

	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// tileFlights lets simultaneous requests for a tile share one drawing. Unlike with package singleflight, the drawing runs in
// the request that began it, which holds the catalog, and another request takes over if that one is cancelled.
type tileFlights struct {
	mu      sync.Mutex
	running map[tileKey]*tileFlight
}

type tileFlight struct {
	done chan struct{}

	// These are set before done is closed.
	tile     EncodedTile
	err      error
	finished bool // it was not abandoned
}

// do returns the result of the flight with this key, and calls draw if there is none.
func (fs *tileFlights) do(ctx context.Context, key tileKey, draw func() (EncodedTile, error)) (EncodedTile, error) {
	f, leads := fs.join(key)
	for ; !leads; f, leads = fs.join(key) {
		admission.EndTurn(ctx)
		select {
		case <-f.done:
		case <-ctx.Done():
			return EncodedTile{}, ctx.Err()
		}
		if f.finished {
			return f.tile, f.err
		}
	}
	defer fs.end(key)
	f.tile, f.err = draw()
	f.finished = f.err == nil || ctx.Err() == nil
	return f.tile, f.err
}

func (fs *tileFlights) join(key tileKey) (f *tileFlight, leads bool) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	if running := fs.running[key]; running != nil {
		return running, false
	}
	f = &tileFlight{done: make(chan struct{})}
	fs.running[key] = f
	return f, true
}

func (fs *tileFlights) end(key tileKey) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	close(fs.running[key].done)
	delete(fs.running, key)
}
