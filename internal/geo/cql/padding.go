package cql

import (
	"slices"
	"strings"
)

// TrimPadding returns the filter without trailing spaces in the strings that are compared with some properties. That is how
// SQL compares a char(n) column, whose values features show without their padding. Patterns keep their spaces.
func (f *Filter) TrimPadding(padded []string) *Filter {
	if len(padded) == 0 {
		return f
	}
	trim := func(node Node) Node {
		switch n := node.(type) {
		case *Comparison:
			if slices.Contains(padded, n.Property) {
				return &Comparison{n.Property, n.Type, n.Operator, withoutPadding(n.Value)}
			}
		case *Among:
			if slices.Contains(padded, n.Property) {
				return n.withoutPadding()
			}
		}
		return node
	}
	return &Filter{Root: mapLeaves(f.Root, trim), EPSG: f.EPSG}
}

func (a *Among) withoutPadding() *Among {
	trimmed := &Among{Property: a.Property, Type: a.Type, Not: a.Not, keys: make(map[any]bool, len(a.Values))}
	for _, value := range a.Values {
		value = withoutPadding(value)
		trimmed.Values = append(trimmed.Values, value)
		trimmed.keys[keyOf(value, a.Type)] = true
	}
	return trimmed
}

func withoutPadding(value any) any {
	if text, isText := value.(string); isText {
		return strings.TrimRight(text, " ")
	}
	return value
}
