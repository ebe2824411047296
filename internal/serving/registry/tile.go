package registry

import (
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Tiler is a Source that makes vector tiles. Every source of this module is one.
type Tiler interface {
	// Tile returns a tile in version 2 of Mapbox's format, with one layer, or nothing if the tile has no features.
	Tile(ctx context.Context, layer *model.Layer, t geo.Tile) ([]byte, error)
}

// Tile returns a vector tile of the layer, without the features that its own filter hides; see Tiler. It fails like
// Query. Do not change the tile, because it may be kept for other requests.
func (l *Layer) Tile(ctx context.Context, t geo.Tile) ([]byte, error) {
	tile, err := l.EncodedTile(ctx, t)
	return tile.Plain, err
}

// EncodedTile is a vector tile as it is sent. Do not change its bytes.
type EncodedTile struct {
	Plain []byte // empty if the tile has no features
	Gzip  []byte // nil if the tile is small, or is not cached
	// Omitted names the properties that did not fit into the tile.
	Omitted []string
}

// EncodedTile is like Tile, but also returns the compressed form that the cache holds.
func (l *Layer) EncodedTile(ctx context.Context, t geo.Tile) (EncodedTile, error) {
	open, err := l.prepareTile(ctx, &t)
	if err != nil {
		return EncodedTile{}, err
	}
	tiler, ok := open.entry.source.(Tiler)
	if !ok {
		return EncodedTile{}, fmt.Errorf("%w: data source %q makes no tiles", geo.ErrUnavailable, l.binding.spec.ID)
	}
	draw := func(t geo.Tile) ([]byte, error) { return tiler.Tile(ctx, l.shaped(), t) }
	tile, err := l.binding.registry.tiles.tile(ctx, open.entry.source, l, t, draw)
	if err != nil {
		return EncodedTile{}, l.binding.fail(open, err)
	}
	return tile, nil
}

// CachedTile returns the tile of a file if it is in the cache. It always returns false for a database server, whose state
// costs a query.
func (l *Layer) CachedTile(ctx context.Context, t geo.Tile) (EncodedTile, bool) {
	if l.Remote() {
		return EncodedTile{}, false
	}
	open, err := l.prepareTile(ctx, &t)
	if err != nil {
		return EncodedTile{}, false
	}
	state, err := stateOf(ctx, open.entry.source, l.definition)
	if err != nil {
		return EncodedTile{}, false
	}
	return l.binding.registry.tiles.tiles.Get(keyOf(l, state, t))
}

// prepareTile opens the layer's source, and adds the layer's filter to a tile.
func (l *Layer) prepareTile(ctx context.Context, t *geo.Tile) (*opened, error) {
	open, err := l.openShaped(ctx)
	if err != nil {
		return nil, err
	}
	fixed, err := l.fixedFilter(ctx)
	if err != nil {
		return nil, err
	}
	t.Query.Where = geo.Restrict(fixed, t.Query.Where)
	return open, nil
}
