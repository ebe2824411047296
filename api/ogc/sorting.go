package ogc

import (
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

const (
	// relSortables is the relation of the link from a collection to its sortables (OGC 23-058r1, 12).
	relSortables = "http://www.opengis.net/def/rel/ogc/1.0/sortables"
	// sortParameter is the parameter with the properties to sort by (OGC 24-030, 7).
	sortParameter = "sortby"
	// maxSortKeys is how many properties a request can sort by.
	maxSortKeys = 8
)

// sortable returns the properties that a request can sort by. Names with a comma are excluded, because commas separate
// the names in the parameter.
func sortable(layer *model.Layer) []model.Property {
	return slices.DeleteFunc(slices.Clone(layer.Properties), func(p model.Property) bool {
		return p.Type == "json" || strings.Contains(p.Name, ",")
	})
}

// parseSort reads property names, separated by commas. A - before a name means descending; + or no sign means ascending. A
// plus that is not escaped in the URL arrives as a space.
func parseSort(text string, layer *model.Layer) ([]geo.Sort, error) {
	var keys []geo.Sort
	properties := sortable(layer)
	for name := range strings.SplitSeq(text, ",") {
		key := geo.Sort{Property: name}
		if name != "" && strings.ContainsAny(name[:1], "+- ") {
			key = geo.Sort{Property: name[1:], Descending: name[0] == '-'}
		}
		if !slices.ContainsFunc(properties, func(p model.Property) bool { return p.Name == key.Property }) {
			var names []string
			for _, p := range properties {
				names = append(names, p.Name)
			}
			return nil, fmt.Errorf("%w: %s names %q, which is not one of the collection's sortables%s", errParameter, sortParameter, key.Property,
				spelling.Suggest(key.Property, names))
		}
		if slices.ContainsFunc(keys, func(k geo.Sort) bool { return k.Property == key.Property }) {
			return nil, badParameter(sortParameter, "different properties")
		}
		keys = append(keys, key)
		if len(keys) > maxSortKeys {
			return nil, badParameter(sortParameter, fmt.Sprintf("%d properties at most", maxSortKeys))
		}
	}
	return keys, nil
}

// sorted reads the parameter sortby into a query.
func sorted(p params, layer *model.Layer, q *geo.Query) error {
	text, given := p.lookup(sortParameter)
	if !given {
		return nil
	}
	var err error
	q.Sort, err = parseSort(text, layer)
	if err != nil && byValue(q, sortParameter, text, layer) {
		return nil
	}
	return err
}

// sortables answers with the properties that a collection can be sorted by.
func (x *exchange) sortables(ctx context.Context, layer *registry.Layer) {
	x.propertiesDocument(ctx, layer, sortablesDocument)
}

func sortablesDocument(base string, layer *model.Layer) object {
	return propertiesSchema(base, layer, "sortables", sortable(layer))
}
