package index

import (
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Predicate returns a function, for one goroutine, that tells whether a condition in CQL2 text is true for a feature. The
// condition can use every column of the file, with the type that the layer lists for it. The geometry is in longitude and
// latitude, and is called "geometry" or as the layer's geometryColumn says.
func (x *Index) Predicate(ctx context.Context, layer *model.Layer, text string) (func(feature int) bool, error) {
	where, err := cql.ParseCheck(text, slices.Concat(layer.Properties, x.Columns()), layer.GeometryColumn)
	if err != nil {
		return nil, err
	}
	selected, err := x.selection(ctx, where)
	if err != nil {
		return nil, err
	}
	return selected.holds, nil
}
