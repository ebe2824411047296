package registry

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Warmer is a Driver whose sources need time to get ready for requests.
type Warmer interface {
	// Warm prepares a source of this driver, so that it answers the first requests to the layers as fast as later ones.
	// Errors are ignored here, because requests meet them again.
	Warm(ctx context.Context, source Source, layers []*model.Layer)
}

const (
	// warmLimit is how long the preparation of one source may take.
	warmLimit = 30 * time.Second
	// warmSources is how many sources are prepared at the same time.
	warmSources = 4
)

// warm prepares the sources of a catalog that is now served. It runs in the background, and stops when the catalog is
// replaced.
func (c *Catalog) warm() {
	layers := make(map[*binding][]*Layer)
	for _, l := range c.layers {
		isWarm := l.unchecked && !l.binding.spec.IsDatabase() && l.binding.open.Load() != nil
		if _, ok := l.binding.driver.(Warmer); ok && !isWarm {
			layers[l.binding] = append(layers[l.binding], l)
		}
	}
	if len(layers) == 0 || !c.Acquire() {
		return
	}
	defer c.Release()
	var tasks []func(context.Context)
	for _, b := range c.bindings {
		if len(layers[b]) > 0 {
			tasks = append(tasks, func(ctx context.Context) { b.warm(ctx, layers[b]) })
		}
	}
	c.background(context.Background(), warmSources, tasks) //nolint:forbidigo // it ends with the catalog, not with a caller
}

func (b *binding) warm(ctx context.Context, layers []*Layer) {
	ctx, cancel := context.WithTimeout(ctx, warmLimit)
	defer cancel()
	if ctx.Err() != nil {
		return
	}
	open, err := b.source(ctx)
	if err != nil {
		return
	}
	definitions := make([]*model.Layer, len(layers))
	for i, l := range layers {
		definitions[i] = l.shaped()
	}
	b.driver.(Warmer).Warm(ctx, open.entry.source, definitions)
	b.registry.tiles.loaded.prepare(ctx, open.entry.source, layers)
}

// ReadOne reads one feature of each layer. That is enough preparation for sources that only open or read files.
func ReadOne(ctx context.Context, source Source, layers []*model.Layer) {
	for _, layer := range layers {
		if ctx.Err() != nil {
			return
		}
		// Errors are ignored, because requests meet them again.
		_, _ = source.Query(ctx, layer, geo.Query{Limit: 1}, func([]byte) error { return nil })
	}
}
