package ogc

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/instant"
	"github.com/honua-io/honua-gitops/internal/model"
)

// errParameter is returned for a parameter with an invalid value; the text names the parameter and says what it must
// be.
var errParameter = errors.New("invalid parameter")

func badParameter(name, must string) error {
	return fmt.Errorf("%w: %s must be %s", errParameter, name, must)
}

// cursorParameter names the feature from which a page continues. It occurs in links to other pages; clients must not
// interpret its value.
const cursorParameter = "page-cursor"

// reserved returns the parameters of items that have their own meaning. A property with one of these names cannot be
// filtered by a parameter of its name.
func reserved() []string {
	return []string{"f", "limit", "offset", cursorParameter, pageVersionParameter, "bbox", "datetime", "crs", "bbox-crs",
		"filter", "filter-lang", "filter-crs", sortParameter, shownParameter, skipGeometryParameter}
}

// filterable returns the properties that a request can filter by with a parameter of the same name.
func filterable(layer *model.Layer) []model.Property {
	var properties []model.Property
	for _, p := range layer.Properties {
		if isFilterable(p) {
			properties = append(properties, p)
		}
	}
	return properties
}

func isFilterable(p model.Property) bool { return p.Type != "json" && !isReserved(p.Name) }

// itemParams returns all parameters that a request for a layer's items may have.
func itemParams(layer *model.Layer) []string {
	names := reserved()
	for _, p := range filterable(layer) {
		names = append(names, p.Name)
	}
	return names
}

func isReserved(name string) bool {
	return slices.Contains(reserved(), name)
}

// itemQuery reads the parameters of an items request. Its errors wrap errParameter.
func itemQuery(p params, layer *model.Layer, settings model.OgcSettings) (geo.Query, error) {
	q := geo.Query{Limit: settings.DefaultLimit}
	if len(p.written) == 0 {
		return q, nil
	}
	var err error
	if text, given := p.lookup("limit"); given {
		q.Limit, err = count(text)
		if err != nil || q.Limit < 1 {
			return q, badParameter("limit", "an integer of at least 1")
		}
		q.Limit = min(q.Limit, settings.MaxLimit)
	}
	if text, given := p.lookup("offset"); given {
		q.Offset, err = count(text)
		if err != nil {
			return q, badParameter("offset", "an integer of at least 0")
		}
	}
	if text, given := p.lookup(cursorParameter); given {
		if q.Offset > 0 {
			return q, badParameter(cursorParameter, "without an offset")
		}
		q.From, err = geo.ParseCursor(text)
		if err != nil {
			return q, err
		}
	}
	q.CRS, q.BBox, err = parseCRSAndBBox(p, layer)
	if err != nil {
		return q, err
	}
	if text, given := p.lookup("datetime"); given {
		interval, err := parseInterval(text)
		if err != nil {
			return q, err
		}
		if choices := geo.TimeChoices(layer, layer.Properties); layer.ExplicitTimes && len(choices) > 0 {
			return q, fmt.Errorf("%w: datetime cannot be used, because the collection does not say which of %s is its time; "+
				"select by one of them with filter", errParameter, strings.Join(choices, ", "))
		}
		also(&q, during(interval, geo.TimeColumns(layer, layer.Properties))...)
	}
	filters, err := parseFilters(p, layer)
	if err != nil {
		return q, err
	}
	also(&q, filters...)
	if err := sorted(p, layer, &q); err != nil {
		return q, err
	}
	return q, where(p, layer, &q)
}

// also adds conditions without areas to a query.
func also(q *geo.Query, conditions ...cql.Node) {
	switch {
	case len(conditions) == 0:
	case q.Where == nil:
		q.Where = &cql.Filter{Root: cql.All(conditions), EPSG: geo.WGS84}
	default:
		q.Where = &cql.Filter{Root: append(cql.All{q.Where.Root}, conditions...), EPSG: q.Where.EPSG}
	}
}

// parseCRSAndBBox reads the CRS of the response, and the bounding box to search, which may be in another CRS.
func parseCRSAndBBox(p params, layer *model.Layer) (geo.CRS, *geo.BBox, error) {
	answer, err := systemParameter(p, "crs", layer)
	if err != nil {
		return geo.CRS{}, nil, err
	}
	in, err := systemParameter(p, "bbox-crs", layer)
	if err != nil {
		return geo.CRS{}, nil, err
	}
	text, given := p.lookup("bbox")
	if !given {
		return answer.crs, nil, nil
	}
	box, err := parseBBox(text, in)
	return answer.crs, box, err
}

// count reads a number without a sign. A number of more than nine digits becomes math.MaxInt32.
func count(text string) (int, error) {
	for _, c := range text {
		if c < '0' || c > '9' {
			return 0, errParameter
		}
	}
	if trimmed := strings.TrimLeft(text, "0"); len(trimmed) > 9 {
		return math.MaxInt32, nil
	}
	return strconv.Atoi(text)
}

// parseFilters reads the parameters that have the name of a property.
func parseFilters(p params, layer *model.Layer) ([]cql.Node, error) {
	var filters []cql.Node
	for _, property := range layer.Properties {
		text, given := p.lookup(property.Name)
		if !given || !isFilterable(property) {
			continue
		}
		filter, must := equality(property, text)
		if must != "" {
			return nil, badParameter(strconv.Quote(property.Name), must)
		}
		filters = append(filters, filter)
	}
	return filters, nil
}

// equality returns the condition that a property equals a value. For a text that is no value of the property's type, must
// says what is expected; otherwise must is empty.
func equality(property model.Property, text string) (condition cql.Node, must string) {
	value, must := filterValue(property.Type, text)
	if at, isTime := value.(time.Time); isTime && !at.Equal(at.Truncate(time.Microsecond)) {
		return cql.Any{}, must // no database has a time that is more precise than microseconds
	}
	return &cql.Comparison{Property: property.Name, Type: property.Type, Operator: cql.Equal, Value: value}, must
}

func filterValue(propertyType, text string) (value any, must string) {
	valid := true
	switch propertyType {
	case "integer":
		value, valid = cql.ParseNumber(text)
		valid = valid && strings.Trim(strings.TrimLeft(text, "+-"), "0123456789") == ""
		must = "an integer"
	case "number":
		value, valid = cql.ParseNumber(text)
		must = "a number"
	case "boolean":
		// ogr2ogr and QGIS send 1 and 0 for true and false.
		value = text == "true" || text == "1"
		valid = slices.Contains([]string{"true", "false", "1", "0"}, text)
		must = "true or false, 1 or 0"
	case "date":
		day, err := time.Parse(time.DateOnly, text)
		value = day
		valid = err == nil
		must = "a date like 2026-01-31"
	case "datetime":
		at, _, ok := instant.Parse(text)
		value = at.UTC()
		valid = ok
		must = "a date and time like 2026-01-31T12:00:00Z"
	case "time":
		_, err := time.Parse(time.TimeOnly, text)
		value = text
		valid = err == nil
		must = "a time like 12:00:00"
	case "uuid":
		value = strings.ToLower(text)
		valid = geo.IsUUID(text)
		must = "a UUID"
	default:
		value = text
	}
	if valid {
		must = ""
	}
	return value, must
}
