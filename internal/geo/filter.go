package geo

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// UnlistedInFilter returns the names in a layer's own filter that its list of properties lacks. A source lets the filter
// use these columns, and never shows them. There are none if the layer shows every column.
func UnlistedInFilter(layer *model.Layer) []string {
	if layer.Filter == "" || layer.ShowsAllColumns() {
		return nil
	}
	names := slices.Compact(slices.Sorted(slices.Values(cql.PropertyNames(layer.Filter))))
	return slices.DeleteFunc(names, layer.ShowsColumn)
}

// Restrict returns a filter that is true where both are. The first one, such as a layer's own filter, must not have areas.
func Restrict(fixed, where *cql.Filter) *cql.Filter {
	switch {
	case fixed == nil:
		return where
	case where == nil:
		return fixed
	}
	return &cql.Filter{Root: cql.All{fixed.Root, where.Root}, EPSG: where.EPSG}
}
