package ogc

import (
	"fmt"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/spelling"
)

// shownParameter is the parameter with the properties that features are to have. ldproxy and pg_featureserv call it the same.
const shownParameter = "properties"

// shown reads the names of the properties that features are to have. An empty text stands for none of them, and without the
// parameter the result is nil, for all. A name that is no property is refused, unless it is a value of the layer's own property
// with the name of the parameter: then it selects features, as it did before the parameter had its own meaning.
func shown(p params, layer *model.Layer, q *geo.Query) (map[string]bool, error) {
	text, given := p.lookup(shownParameter)
	if !given {
		return nil, nil
	}
	columns := map[string]bool{}
	if text == "" {
		return columns, nil
	}
	var names []string
	for _, property := range layer.Properties {
		names = append(names, property.Name)
	}
	for name := range strings.SplitSeq(text, ",") {
		if !slices.Contains(names, name) {
			if byValue(q, shownParameter, text, layer) {
				return nil, nil
			}
			return nil, fmt.Errorf("%w: %s names %q, which is none of the collection's properties%s", errParameter, shownParameter, name, spelling.Suggest(name, names))
		}
		columns[name] = true
	}
	return columns, nil
}
