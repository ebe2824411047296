package registry

import (
	"context"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

// Loader is a Tiler that can read all features of a layer at once, so that many tiles are drawn from memory.
type Loader interface {
	// Load reads the features that the tile's query selects. It returns nil if the tile is better read alone: because it needs
	// few of the features, because all of them take more than limit bytes of memory or too long to read, or after an error. It
	// continues if the client goes away, because others may wait for the same features.
	Load(ctx context.Context, layer *model.Layer, t geo.Tile, limit int) Loaded
}

// Loaded holds all features of a layer as they were in one state. It does not change.
type Loaded interface {
	// Tile draws the same tile as the source does. It returns false if the source has to make it.
	Tile(t geo.Tile) (tile []byte, ok bool)
	// Size is how much memory the features take, in bytes.
	Size() int
}

// loadsAtOnce is how many layers may be read at the same time. Each may take that part of the memory.
const loadsAtOnce = 4

// maxLoads limits the number of loads that are remembered. Many hold no features.
const maxLoads = 1000

// featureCache holds the features of the layers whose tiles were asked for most recently.
type featureCache struct {
	limit int // bytes

	mu          sync.Mutex
	all         *lru.Cache[loadKey, *load]
	activeLoads int
}

type loadKey struct {
	layer  layerKey
	filter string
}

// load is one attempt to read a layer.
type load struct {
	state  string
	done   chan struct{} // closed at its end; nil if a tile was read alone in this state, because the data change often
	loaded Loaded        // nil if tiles are read alone
	tiles  int           // that were drawn from it
}

func newFeatureCache(limit int) *featureCache {
	return &featureCache{limit: limit, all: lru.New[loadKey, *load](maxLoads, limit)}
}

// tile draws a tile from the features of its layer in a state. It returns false if the source has to make the tile.
//
// Normally the first request loads the features, and concurrent requests wait for it. Loading is deferred to the second
// request if it may be wasted: for a new filter, or if the data changed before the previous load served two tiles.
func (ls *featureCache) tile(ctx context.Context, source Source, l *Layer, state string, t geo.Tile) (tile []byte, drawn bool, err error) {
	loader, ok := source.(Loader)
	if !ok {
		return nil, false, nil
	}
	key := loadKey{l.cacheKey(), t.Query.Where.Key()}
	ls.mu.Lock()
	known, found := ls.all.Get(key)
	same := found && known.state == state
	switch {
	case same && known.done != nil:
		known.tiles++
		ls.mu.Unlock()
		admission.EndTurn(ctx)
		select {
		case <-known.done:
		case <-ctx.Done():
			return nil, false, ctx.Err()
		}
	case found && !same && known.tiles < 2, !found && key.filter != "":
		ls.all.Add(key, &load{state: state}, 0)
		ls.mu.Unlock()
		return nil, false, nil
	case ls.activeLoads == loadsAtOnce:
		ls.mu.Unlock()
		return nil, false, nil
	default:
		known = ls.begin(key, state)
		ls.mu.Unlock()
		ls.read(ctx, loader, l, key, known, t)
	}
	if known.loaded == nil {
		return nil, false, nil
	}
	err = admission.Compute(ctx, func() error {
		tile, drawn = known.loaded.Tile(t)
		return nil
	})
	if drawn && known.state != state {
		t.ReadAt(known.state)
	}
	return tile, drawn, err
}

// begin makes room for the features of one more layer. The caller holds the lock, and then calls read.
func (ls *featureCache) begin(key loadKey, state string) *load {
	mine := &load{state: state, done: make(chan struct{}), tiles: 1}
	ls.all.Add(key, mine, 0)
	ls.all.Reserve(ls.limit / loadsAtOnce)
	ls.activeLoads++
	return mine
}

// read reads a layer, and keeps its features if no newer load has begun.
func (ls *featureCache) read(ctx context.Context, loader Loader, l *Layer, key loadKey, mine *load, t geo.Tile) {
	defer close(mine.done)
	inState := true
	t.ReadAt = func(state string) { inState = state == mine.state }
	loaded := loader.Load(ctx, l.shaped(), t, ls.limit/loadsAtOnce)
	ls.mu.Lock()
	defer ls.mu.Unlock()
	if !inState {
		mine.state = "" // another server answered, or the data changed: only the requests that wait use these features
	}
	ls.activeLoads--
	ls.all.Reserve(-(ls.limit / loadsAtOnce))
	current, _ := ls.all.Get(key)
	switch {
	case loaded == nil && current == mine:
		ls.all.Remove(key)
	case loaded != nil:
		mine.loaded = loaded
		if current == mine {
			ls.all.Add(key, mine, loaded.Size())
		}
	}
}

const (
	// prepareTime is how long the features of the layers of one source may be read before anybody asks for a tile.
	prepareTime = 2 * time.Second
	// prepareLayers is how many layers of a source that can be.
	prepareLayers = 20
)

// prepare reads the features of layers that are now served, one after the other, because people look at the map after a
// deployment. It uses half of the memory at most. It skips layers whose data can change without notice.
func (ls *featureCache) prepare(ctx context.Context, source Source, layers []*Layer) {
	loader, ok := source.(Loader)
	if !ok {
		return
	}
	ctx, cancel := context.WithTimeout(ctx, prepareTime)
	defer cancel()
	for _, l := range layers[:min(prepareLayers, len(layers))] {
		state, err := stateOf(ctx, source, l.definition)
		if err != nil || state == "" {
			continue
		}
		if _, err := l.openShaped(ctx); err != nil {
			continue
		}
		where, err := l.fixedFilter(ctx)
		if err != nil {
			continue
		}
		world := geo.Tile{Limit: geo.TileFeatures, Query: geo.Query{Where: where}}
		key := loadKey{l.cacheKey(), world.Query.Where.Key()}
		ls.mu.Lock()
		if _, found := ls.all.Get(key); found || ls.all.Bytes()+ls.limit/loadsAtOnce > ls.limit/2 {
			ls.mu.Unlock()
			continue
		}
		mine := ls.begin(key, state)
		mine.tiles = 2 // if the data change before the first tile, they are read again
		ls.mu.Unlock()
		ls.read(ctx, loader, l, key, mine, world)
	}
}

// forget frees the features of obsolete layers.
func (ls *featureCache) forget(obsolete func(layerKey) bool) {
	ls.mu.Lock()
	defer ls.mu.Unlock()
	ls.all.RemoveFunc(func(key loadKey) bool { return obsolete(key.layer) })
}
