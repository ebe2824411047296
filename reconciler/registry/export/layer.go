package export

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Layer describes the features of a file.
type Layer struct {
	Name, Title, Description string
	// Properties are the columns, in their order.
	Properties []model.Property
	// Key is the property that holds the ids of the features, if each has its own. It is empty if there is none.
	Key string
	// IDs is the property that holds the ids of the features, also if several features can have the same. It is empty if the
	// ids are not a property.
	IDs string
	// GeometryType is the type of all geometries, such as Point. It is empty or Geometry if they have
	// several types.
	GeometryType string
	// SRID is the EPSG code of the coordinates; 0 stands for WGS 84. Files have longitude or easting first.
	SRID int
	// Compact promises that the features are valid JSON without white space, so that a writer need not check them.
	Compact bool
}

// Writer writes one file.
type Writer interface {
	// Add writes a feature, which is a GeoJSON Feature object.
	Add(ctx context.Context, feature []byte) error
	// Close completes the file.
	Close(ctx context.Context) error
}

var errNoFeature = errors.New("a source handed out what is no feature")

// feature is a decoded GeoJSON Feature object.
type feature struct {
	ID         json.RawMessage
	Geometry   json.RawMessage
	Properties map[string]json.RawMessage
}

func parse(text []byte) (feature, error) {
	var f feature
	if err := json.Unmarshal(text, &f); err != nil {
		return f, fmt.Errorf("%w: %w", errNoFeature, err)
	}
	return f, nil
}

// isNull reports whether a value is null or missing.
func isNull(value json.RawMessage) bool { return len(value) == 0 || value[0] == 'n' }

// textOf returns the content of a string, or the JSON of any other value.
func textOf(value json.RawMessage) string {
	if len(value) > 0 && value[0] == '"' {
		var s string
		if err := json.Unmarshal(value, &s); err == nil {
			return s
		}
	}
	return string(value)
}

// free returns a name that no property has. It ignores case, as databases do.
func (l Layer) free(wanted string) string {
	name := wanted
	for n := 2; slices.ContainsFunc(l.Properties, func(p model.Property) bool { return strings.EqualFold(p.Name, name) }); n++ {
		name = wanted + "_" + strconv.Itoa(n)
	}
	return name
}

func (l Layer) epsg() int { return geo.CRS{SRID: l.SRID}.EPSG() }
