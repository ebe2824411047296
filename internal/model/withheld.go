package model

import (
	"net/url"
	"slices"
	"strings"
)

// keyColumn starts the restriction that leaves one column out of a layer. Nodes derive it from the state, which never stores it.
const keyColumn = "column "

// WithheldColumn returns the restriction that leaves a column out of a layer. While the layer shows it, the layer is private.
func WithheldColumn(layerID, column string) string {
	return keyColumn + Fold(layerID) + "/" + url.PathEscape(column) + " "
}

// IsWithheldColumn reports whether a restriction is a result of WithheldColumn.
func IsWithheldColumn(restriction string) bool { return strings.HasPrefix(restriction, keyColumn) }

// WithheldColumns has the sorted columns that are left out, by the lower-case id of their layer.
type WithheldColumns map[string][]string

// WithheldIn returns the columns that some restrictions leave out, or nil.
func WithheldIn(restrictions []string) (withheld WithheldColumns) {
	for _, restriction := range restrictions {
		name, found := strings.CutPrefix(restriction, keyColumn)
		if !found {
			continue
		}
		layer, escaped, _ := strings.Cut(strings.TrimSuffix(name, " "), "/")
		column, _ := url.PathUnescape(escaped) // WithheldColumn has escaped it
		if withheld == nil {
			withheld = WithheldColumns{}
		}
		withheld[layer] = append(withheld[layer], column)
	}
	for layer, columns := range withheld {
		withheld[layer] = slices.Compact(slices.Sorted(slices.Values(columns)))
	}
	return withheld
}

// Apply returns a layer without its withheld columns. If it cannot do without them, it is returned unchanged.
func (w WithheldColumns) Apply(l *Layer) *Layer {
	columns := w[Fold(l.ID)]
	if len(columns) == 0 || !l.CanOmit(columns) {
		return l
	}
	reduced := *l
	reduced.Withheld = columns
	reduced.Properties = slices.DeleteFunc(slices.Clone(l.Properties), func(p Property) bool { return slices.Contains(columns, p.Name) })
	return &reduced
}

// Violates reports whether a layer shows a column that is to be withheld.
func (w WithheldColumns) Violates(l *Layer) bool {
	return slices.ContainsFunc(w[Fold(l.ID)], func(column string) bool { return l.ShowsColumn(column) || column == l.IDColumn })
}

// CanOmit reports whether a layer can be served without some columns. It needs its id and time columns, and an empty list of
// properties would stand for all columns.
func (l *Layer) CanOmit(columns []string) bool {
	isOmitted := func(name string) bool { return slices.Contains(columns, name) }
	omitsAll := len(l.Properties) > 0 && !slices.ContainsFunc(l.Properties, func(p Property) bool { return !isOmitted(p.Name) })
	omitsTime := l.Time != nil && slices.ContainsFunc(l.Time.Columns(), isOmitted)
	return !omitsAll && !omitsTime && !isOmitted(l.IDColumn)
}
