package cql

import "slices"

// PropertyNames returns the properties in a filter in CQL2 text, as often as it names them. It needs no schema, and does not
// check the filter.
func PropertyNames(text string) (names []string) {
	keywords := []string{"AND", "OR", "NOT", "IS", "NULL", "LIKE", "BETWEEN", "IN", "TRUE", "FALSE"}
	p := &textParser{builder: &builder{text: text}}
	for p.advance() == nil && p.token.kind != tokenEnd {
		t := p.token
		unquotedName := t.kind == tokenWord && !p.isCall() && !slices.ContainsFunc(keywords, t.isWord)
		if t.kind == tokenName || unquotedName {
			names = append(names, t.text)
		}
	}
	return names
}
