package registry

import (
	"context"
	"errors"
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// fixedFilter returns the filter that the configuration applies to every request to a layer, or nil if there is none.
// Without the filter, hidden rows would be public, so a filter that cannot be read makes the layer unavailable. The
// filter can also use columns that features do not show.
func (l *Layer) fixedFilter(ctx context.Context) (*cql.Filter, error) {
	if l.definition.Filter == "" {
		return nil, nil
	}
	description, err := l.Describe(ctx)
	if err != nil {
		return nil, err
	}
	properties := description.Filterable
	if len(properties) == 0 {
		properties = description.Properties
	}
	filter, err := parseFilter(l.definition.Filter, properties)
	if err != nil {
		return nil, fmt.Errorf("layer %q: %w: its filter cannot be read: %w", l.definition.ID, ErrUnavailable, err)
	}
	return filter, nil
}

func parseFilter(text string, properties []catalog.Property) (*cql.Filter, error) {
	return cql.ParseText(text, cql.Schema{Properties: properties, EPSG: WGS84})
}

// UnlistedInFilter returns the names in a layer's own filter that its list of properties lacks. A source lets the filter
// use these columns, and never shows them. There are none if the layer has no list.
func UnlistedInFilter(layer *catalog.Layer) []string {
	if layer.Filter == "" || len(layer.Properties) == 0 {
		return nil
	}
	names := slices.Compact(slices.Sorted(slices.Values(cql.PropertyNames(layer.Filter))))
	return slices.DeleteFunc(names, func(name string) bool {
		return slices.ContainsFunc(layer.Properties, func(p catalog.Property) bool { return p.Name == name })
	})
}

// CheckFilters checks the filters of layers without their data. It reports filters that are not valid CQL. It skips
// those with a column that the layer does not list, because only the data have its type.
func CheckFilters(model *catalog.Model) []catalog.Problem {
	var problems []catalog.Problem
	for s := range model.Services {
		for i := range model.Services[s].Layers {
			definition := &model.Services[s].Layers[i]
			if definition.Filter == "" || len(definition.Properties) == 0 || len(UnlistedInFilter(definition)) > 0 {
				continue
			}
			if _, err := parseFilter(definition.Filter, definition.Properties); err != nil {
				layer := Layer{definition: definition, index: layerIndex{s, i}}
				problems = append(problems, layer.problem(filterFinding(err)))
			}
		}
	}
	return problems
}

func filterFinding(err error) Finding {
	return Finding{Field: "query.autoFilter.cql", Code: CodeFilter, Message: fmt.Sprintf("the filter cannot be read: %v", err)}
}

// checkFilter reports a fixed filter that cannot be read. It returns an error if the source cannot be read.
func (l *Layer) checkFilter(ctx context.Context) ([]Finding, error) {
	_, err := l.fixedFilter(ctx)
	if wrong := (*cql.Error)(nil); errors.As(err, &wrong) {
		return []Finding{filterFinding(wrong)}, nil
	}
	return nil, err
}

// restrict returns a filter that is true where both are. The first one, such as a layer's own filter, must not have areas.
func restrict(fixed, where *cql.Filter) *cql.Filter {
	switch {
	case fixed == nil:
		return where
	case where == nil:
		return fixed
	}
	return &cql.Filter{Root: cql.All{fixed.Root, where.Root}, EPSG: where.EPSG}
}
