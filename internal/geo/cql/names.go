package cql

import "github.com/honua-io/honua-gitops/internal/syntax/cqltext"

// PropertyNames returns the properties in a filter in CQL2 text, as often as it names them. It needs no schema, and does not
// check the filter.
func PropertyNames(text string) (names []string) {
	tokens, _ := cqltext.Tokens(text)
	for _, t := range tokens {
		if t.IsProperty(text) {
			names = append(names, t.Text)
		}
	}
	return names
}
