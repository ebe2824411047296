package registry

import (
	"context"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Describer is a Source that knows what a layer's features look like. Every source of this module is one. For other
// sources the registry knows only the properties that the layer declares.
type Describer interface {
	// Describe returns what the features of a layer look like now. The result is shared, so do not change it.
	Describe(ctx context.Context, layer *model.Layer) (*geo.Description, error)
}

// Describe returns what the layer's features look like. It fails like Query.
func (l *Layer) Describe(ctx context.Context) (*geo.Description, error) {
	open, err := l.openShaped(ctx)
	if err != nil {
		return nil, err
	}
	describer, ok := open.entry.source.(Describer)
	if !ok {
		return &geo.Description{Properties: l.definition.Properties}, nil
	}
	description, err := describer.Describe(ctx, l.shaped())
	if err != nil {
		return nil, l.binding.fail(open, err)
	}
	return description, nil
}
