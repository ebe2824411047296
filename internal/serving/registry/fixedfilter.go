package registry

import (
	"context"
	"errors"
	"fmt"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
)

// fixedFilter returns the filter that the configuration applies to every request to a layer, or nil if there is none.
// Without the filter, hidden rows would be public, so a filter that cannot be read makes the layer unavailable. The
// filter can also use columns that features do not show.
func (l *Layer) fixedFilter(ctx context.Context) (*cql.Filter, error) {
	if l.definition.Filter == "" {
		return nil, nil
	}
	if cached := l.filter.Load(); cached != nil {
		return cached, nil
	}
	description, err := l.Describe(ctx)
	if err != nil {
		return nil, err
	}
	if description.Empty {
		return parseFilter("FALSE", nil)
	}
	properties := description.Filterable
	if len(properties) == 0 {
		properties = description.Properties
	}
	filter, err := parseFilter(l.definition.Filter, properties)
	if err != nil {
		return nil, fmt.Errorf("layer %q: %w: its filter cannot be read: %w", l.definition.ID, geo.ErrUnavailable, err)
	}
	if l.Committed() {
		l.filter.Store(filter)
	}
	return filter, nil
}

func parseFilter(text string, properties []model.Property) (*cql.Filter, error) {
	return cql.ParseText(text, cql.Schema{Properties: properties, EPSG: geo.WGS84})
}

// CheckFilters checks the filters of layers without their data. It reports filters that are not valid CQL. It skips
// those with a column that the layer does not list, because only the data have its type. It also warns of each CRS that a
// layer cannot convert to and filter by.
func CheckFilters(m *model.Model) []model.Problem {
	var problems []model.Problem
	for s := range m.Services {
		for i := range m.Services[s].Layers {
			definition := &m.Services[s].Layers[i]
			_, refused := projection.AdditionalCRS(definition)
			for _, finding := range refused {
				problems = append(problems, geo.ProblemAt(finding, definition, s, i))
			}
			if definition.Filter == "" || len(definition.Properties) == 0 || len(geo.UnlistedInFilter(definition)) > 0 {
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

func filterFinding(err error) geo.Finding {
	return geo.Finding{Field: "query.autoFilter.cql", Code: geo.CodeFilter, Message: fmt.Sprintf("the filter cannot be read: %v", err)}
}

// checkFilter reports a fixed filter that cannot be read. It returns an error if the source cannot be read.
func (l *Layer) checkFilter(ctx context.Context) ([]geo.Finding, error) {
	_, err := l.fixedFilter(ctx)
	if wrong, ok := errors.AsType[*cql.Error](err); ok {
		return []geo.Finding{filterFinding(wrong)}, nil
	}
	return nil, err
}
