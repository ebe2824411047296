package registry

import (
	"bytes"
	"context"
	"fmt"
	"sync"

	"github.com/klauspost/compress/gzip"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/platform/lru"
)

// Dated is a Source that can find out more about the state of its data than Version says.
type Dated interface {
	// State names the present state of the data that a layer shows. As long as it is the same, so are the layer's tiles. It is
	// empty if the data can change without notice.
	State(ctx context.Context, layer *model.Layer) (string, error)
}

func stateOf(ctx context.Context, source Source, layer *model.Layer) (string, error) {
	if dated, ok := source.(Dated); ok {
		return dated.State(ctx, layer)
	}
	return source.Version(ctx)
}

// tileCache holds the tiles that were asked for most recently.
type tileCache struct {
	tiles       *lru.Cache[tileKey, EncodedTile]
	loaded      *featureCache
	compressors sync.Pool // of *gzip.Writer
	flights     tileFlights
}

// tileKey names everything on which a tile depends.
type tileKey struct {
	layer               layerKey
	state               string
	matrix, row, column int
	rest                string // limit, name, columns and filter
}

func keyOf(l *Layer, state string, t geo.Tile) tileKey {
	rest := fmt.Sprintf("%d %q %#v %s", t.Limit, t.Name, t.Columns, t.Query.Where.Key())
	return tileKey{l.cacheKey(), state, t.Matrix, t.Row, t.Column, rest}
}

// tileOverhead is roughly how much memory a tile takes besides its bytes.
const tileOverhead = 512

func newTileCache(limit int) *tileCache {
	return &tileCache{
		tiles: lru.New[tileKey, EncodedTile](limit/tileOverhead, limit), loaded: newFeatureCache(2 * limit),
		flights: tileFlights{running: map[tileKey]*tileFlight{}},
	}
}

// tile returns a tile from the cache, or renders it. Callers must not modify the result.
//
// Requests for a tile that is being drawn share the result. For a database they do so whatever its state is, because that
// changes with each write to any table. Their tile is then at most one scan older than their request.
func (k *tileCache) tile(ctx context.Context, source Source, l *Layer, t geo.Tile, draw drawFunc) (EncodedTile, error) {
	var fileState string // a file's state is in the ETag, so its tile must not be older
	if !l.Remote() {
		var err error
		fileState, err = stateOf(ctx, source, l.definition)
		if err != nil {
			return EncodedTile{}, err
		}
	}
	return k.flights.do(ctx, keyOf(l, fileState, t), func() (EncodedTile, error) { return k.getOrDraw(ctx, source, l, t, draw) })
}

type drawFunc func(geo.Tile) ([]byte, error)

// getOrDraw caches a tile that it draws, unless the data have changed meanwhile.
func (k *tileCache) getOrDraw(ctx context.Context, source Source, l *Layer, t geo.Tile, draw drawFunc) (EncodedTile, error) {
	state, err := stateOf(ctx, source, l.definition)
	if err != nil {
		return EncodedTile{}, err
	}
	key := keyOf(l, state, t)
	tile, found := k.tiles.Get(key)
	if found {
		return tile, nil
	}
	t.Omitted = func(columns []string) { tile.Omitted = columns }
	if state == "" {
		plain, err := draw(t)
		tile.Plain = plain
		return tile, err
	}
	var after string
	reported := false
	t.ReadAt = func(state string) {
		after = state
		reported = true
	}
	plain, drawn, err := k.loaded.tile(ctx, source, l, state, t)
	if !drawn && err == nil {
		plain, err = draw(t)
	}
	if err != nil {
		return EncodedTile{}, err
	}
	if !reported {
		after, _ = stateOf(ctx, source, l.definition) // empty after an error
	}
	tile.Plain = plain
	if after == state {
		_ = admission.Compute(ctx, func() error { // without a slot, the tile is served but not cached
			tile.Gzip = k.compress(plain)
			k.add(key, tile)
			return nil
		})
	}
	return tile, nil
}

func (k *tileCache) add(key tileKey, tile EncodedTile) {
	k.tiles.Add(key, tile, len(key.state)+len(key.rest)+len(tile.Plain)+len(tile.Gzip)+tileOverhead)
}

// compress returns a tile as gzip, or nil if it fits into one network packet anyway.
func (k *tileCache) compress(plain []byte) []byte {
	const packetBytes = 1400
	if len(plain) < packetBytes {
		return nil
	}
	compressor, ok := k.compressors.Get().(*gzip.Writer)
	if !ok {
		compressor, _ = gzip.NewWriterLevel(nil, gzip.BestSpeed) // the level is valid
	}
	defer k.compressors.Put(compressor)
	out := bytes.NewBuffer(make([]byte, 0, len(plain)/2))
	compressor.Reset(out)
	// Writing to memory cannot fail.
	_, _ = compressor.Write(plain)
	_ = compressor.Close()
	return bytes.Clone(out.Bytes())
}

// forget frees the tiles and features of obsolete layers.
func (k *tileCache) forget(obsolete func(layerKey) bool) {
	k.loaded.forget(obsolete)
	k.tiles.RemoveFunc(func(key tileKey) bool { return obsolete(key.layer) })
}
