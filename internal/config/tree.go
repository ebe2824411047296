package config

import (
	"slices"
	"strconv"
	"strings"
)

type nodeKind int

const (
	null nodeKind = iota
	text
	number
	boolean
	array
	object
)

// node is a JSON value with the place where it was written.
type node struct {
	kind   nodeKind
	value  string   // of text, number and boolean
	fields []*field // an object's fields are in the order of the file; those of an array are named "0", "1", …
	source string   // "file:line:column" or "environment variable NAME"
	// pieces is set for an object that was not written as a whole, but with keys such as "GitOps:Watcher".
	pieces bool
}

type field struct {
	name  string
	value *node
}

// fields returns the fields of the value, or none for nil.
func (f *field) fields() []*field {
	if f == nil {
		return nil
	}
	return f.value.fields
}

// child finds a field regardless of case, as .NET does.
func (n *node) child(name string) *field {
	if n == nil {
		return nil
	}
	for _, f := range n.fields {
		if strings.EqualFold(f.name, name) {
			return f
		}
	}
	return nil
}

// set stores value at path below n. It creates objects that are missing on the
// way, and replaces scalars there. If overwrite is false and the path already
// has a value, it changes nothing and returns false.
func (n *node) set(path []string, value *node, overwrite bool) bool {
	if n.kind != object && n.kind != array {
		if !overwrite {
			return false
		}
		*n = node{kind: object, source: value.source}
	}
	found := n.child(path[0])
	if found == nil {
		found = &field{name: path[0]}
		n.fields = append(n.fields, found)
		if len(path) > 1 {
			found.value = &node{kind: object, source: value.source, pieces: true}
		}
	} else if len(path) == 1 && !overwrite {
		return false
	}
	if len(path) > 1 {
		return found.value.set(path[1:], value, overwrite)
	}
	found.value = value
	return true
}

// merge is like set without overwriting, but joins a section that is written in several pieces. It returns false if a
// value or a whole section is there twice.
func (n *node) merge(path []string, value *node) bool {
	at := n
	for _, name := range path {
		found := at.child(name)
		if found == nil {
			return n.set(path, value, false)
		}
		at = found.value
	}
	if at.kind != object || value.kind != object || (!at.pieces && len(path) == 1) {
		return false
	}
	at.pieces = false
	whole := true
	for _, f := range value.fields {
		whole = at.merge([]string{f.name}, f.value) && whole
	}
	return whole
}

// items returns the elements of an array, or of an object whose names are all
// indexes, in the order of the indexes. It skips missing indexes, as .NET does.
func (n *node) items() ([]*node, bool) {
	type item struct {
		index int
		value *node
	}
	if n.kind != array && n.kind != object {
		return nil, false
	}
	found := make([]item, 0, len(n.fields))
	for _, f := range n.fields {
		index, err := strconv.Atoi(f.name)
		if err != nil || index < 0 {
			return nil, false
		}
		found = append(found, item{index, f.value})
	}
	slices.SortStableFunc(found, func(a, b item) int { return a.index - b.index })
	values := make([]*node, len(found))
	for i, f := range found {
		values[i] = f.value
	}
	return values, true
}

// quoted returns the value as the operator wrote it, for messages.
func (n *node) quoted() string {
	switch n.kind {
	case text:
		return strconv.Quote(n.value)
	case number, boolean:
		return n.value
	case array:
		return "a list"
	case object:
		return "a section"
	default:
		return "null"
	}
}

// names returns the names of the fields in order, or nothing if n is nil.
func (n *node) names() []string {
	if n == nil {
		return nil
	}
	names := make([]string, len(n.fields))
	for i, f := range n.fields {
		names[i] = f.name
	}
	return names
}
