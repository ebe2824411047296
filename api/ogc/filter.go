package ogc

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// The languages of the parameter filter.
const (
	langText = "cql2-text"
	langJSON = "cql2-json"
)

// errFilterTime is the cause when a request is stopped because it took longer than Config.FilterTime.
var errFilterTime = errors.New("the filter took too long")

// where reads the parameters filter, filter-lang and filter-crs into a query.
func where(p params, layer *model.Layer, q *geo.Query) error {
	in, err := systemParameter(p, "filter-crs", layer)
	if err != nil {
		return err
	}
	language, given := p.lookup("filter-lang")
	if given && language != langText && language != langJSON {
		return badParameter("filter-lang", langText+" or "+langJSON)
	}
	text, given := p.lookup("filter")
	if !given {
		return nil
	}
	schema := cql.Schema{
		Properties: layer.Properties, Geometry: geometryName(layer), EPSG: in.crs.EPSG(), Degrees: isGeographic(in.crs.EPSG()), NorthFirst: in.crs.NorthFirst,
		LooseTimes: true,
	}
	parse := cql.ParseText
	if language == langJSON {
		parse = cql.ParseJSON
	}
	filter, err := parse(text, schema)
	if err == nil {
		parameters := q.Where
		q.Where = filter
		if parameters != nil {
			also(q, parameters.Root)
		}
		return nil
	}
	if byValue(q, "filter", text, layer) {
		return nil
	}
	if language != langJSON && strings.HasPrefix(strings.TrimSpace(text), "{") {
		return badParameter("filter", "in CQL2 text; for one in JSON add filter-lang="+langJSON)
	}
	return fmt.Errorf("%w: filter, %w", errParameter, err)
}

// byValue treats a parameter such as filter as a comparison with the property of the same name, and reports whether there is
// such a property and the text is a value of its type. Requests from before the parameter had its own meaning still work in
// this way.
func byValue(q *geo.Query, name, text string, layer *model.Layer) bool {
	i := slices.IndexFunc(layer.Properties, func(p model.Property) bool { return p.Name == name && p.Type != "json" })
	if i < 0 {
		return false
	}
	condition, must := equality(layer.Properties[i], text)
	if must == "" {
		also(q, condition)
	}
	return must == ""
}
