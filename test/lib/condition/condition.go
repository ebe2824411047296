// Package condition writes filters for the tests of data sources.
package condition

import (
	"time"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// Where returns a filter that is true if all of the conditions are.
func Where(all ...cql.Node) *cql.Filter { return &cql.Filter{Root: cql.All(all), EPSG: 4326} }

// Equal returns the condition that a property has a value, whose type is also that of the property.
func Equal(property string, value any) cql.Node {
	kind := "string"
	switch value.(type) {
	case int64, float64:
		kind = "number"
	case bool:
		kind = "boolean"
	case time.Time:
		kind = "datetime"
	}
	return &cql.Comparison{Property: property, Type: kind, Operator: cql.Equal, Value: value}
}
