package index

import (
	"cmp"
	"context"
	"slices"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// binder turns a filter into conditions.
type binder struct {
	features *selection
	columns  *columnLease
	typeOf   func(property string) string
}

// bind returns the terms of a selection's filter.
func (x *Index) bind(ctx context.Context, layer *model.Layer, selected *selection, columns *columnLease) allOf {
	b := binder{features: selected, columns: columns, typeOf: func(name string) string { return x.typeOf(ctx, layer, name) }}
	return b.terms(selected.filter.Root)
}

// terms returns conditions that all hold exactly where the node is true. Ranges of one column are intersected.
func (b *binder) terms(node cql.Node) allOf {
	var terms allOf
	for _, term := range flatten[cql.All](node) {
		terms = append(terms, b.term(term)...)
	}
	return mergeRanges(terms, cql.Intersection)
}

// term is terms for a node that is no conjunction.
func (b *binder) term(node cql.Node) allOf {
	scan := newScan(node, b.features)
	if _, isAny := node.(cql.Any); isAny {
		return allOf{b.alternatives(node, scan)}
	}
	if spatial, isSpatial := node.(*cql.Intersects); isSpatial && !spatial.Not && b.features.transform == nil {
		return allOf{&intersectsCondition{area: spatial.Prepared(), features: b.features}}
	}
	name, propertyType, ok := cql.IndexedProperty(node)
	if !ok || b.features.ended() {
		return allOf{scan}
	}
	if propertyType == "" {
		propertyType = b.typeOf(name)
	}
	index := b.columns.get(Column{Name: name, Type: cql.KeyType(propertyType)})
	if index == nil {
		return allOf{scan}
	}
	ranges, exact := index.keys(b.features.data).Ranges(node)
	if exact {
		return allOf{&rangeCondition{index, ranges}}
	}
	return allOf{&rangeCondition{index, ranges}, scan}
}

// alternatives binds a disjunction. Ranges of one column are joined.
func (b *binder) alternatives(node cql.Node, scan *scanCondition) condition {
	var parts anyOf
	for _, part := range flatten[cql.Any](node) {
		terms := b.terms(part)
		switch len(terms) {
		case 0: // TRUE
			return scan
		case 1:
			parts = append(parts, terms[0])
		default:
			parts = append(parts, terms)
		}
	}
	parts = mergeRanges(parts, func(a, b []cql.Range) []cql.Range { return append(a, b...) })
	for _, part := range parts {
		if c, isRange := part.(*rangeCondition); isRange {
			c.ranges = cql.Union(c.ranges)
		}
	}
	if len(parts) == 1 {
		return parts[0]
	}
	return parts
}

// flatten returns the operands of nested conjunctions, or of nested disjunctions.
func flatten[List cql.All | cql.Any](node cql.Node) []cql.Node {
	list, isList := any(node).(List)
	if !isList {
		return []cql.Node{node}
	}
	var operands []cql.Node
	for _, operand := range list {
		operands = append(operands, flatten[List](operand)...)
	}
	return operands
}

// mergeRanges replaces the ranges of each column with one condition, and moves these to the front, because they are the
// cheapest to test.
func mergeRanges(conditions []condition, merge func(a, b []cql.Range) []cql.Range) []condition {
	var ranges []*rangeCondition
	var others []condition
	for _, c := range conditions {
		next, isRange := c.(*rangeCondition)
		if !isRange {
			others = append(others, c)
			continue
		}
		at := slices.IndexFunc(ranges, func(r *rangeCondition) bool { return r.index == next.index })
		if at < 0 {
			ranges = append(ranges, next)
			continue
		}
		ranges[at].ranges = merge(ranges[at].ranges, next.ranges)
	}
	slices.SortStableFunc(ranges, func(a, b *rangeCondition) int { return cmp.Compare(a.estimate(0), b.estimate(0)) })
	merged := conditions[:0]
	for _, r := range ranges {
		merged = append(merged, r)
	}
	return append(merged, others...)
}
