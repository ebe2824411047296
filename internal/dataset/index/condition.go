package index

import (
	"cmp"
	"slices"
	"sort"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// condition is a part of a query, bound to the indexes that can answer it.
type condition interface {
	// holds tests one feature.
	holds(feature int) bool
	// estimate returns about how many features collect adds. It may stop counting at limit.
	estimate(limit int) int
	// collect adds all features for which the condition holds to a set. It reports whether it added no others.
	collect(into *featureSet) (exact bool)
}

// rangeCondition holds for the features with some ranks in a column index.
type rangeCondition struct {
	index  *columnIndex
	ranges []cql.Range
}

func (c *rangeCondition) holds(feature int) bool {
	rank, ranges := int(c.index.ranks[feature]), c.ranges
	if len(ranges) > 1 {
		ranges = ranges[sort.Search(len(ranges), func(i int) bool { return ranges[i].To > rank }):]
	}
	return len(ranges) > 0 && ranges[0].From <= rank && rank < ranges[0].To
}

// estimate is exact.
func (c *rangeCondition) estimate(int) (count int) {
	for _, r := range c.ranges {
		count += len(c.index.features(r))
	}
	return count
}

func (c *rangeCondition) collect(into *featureSet) bool {
	for _, r := range c.ranges {
		for _, feature := range c.index.features(r) {
			into.add(feature)
		}
	}
	return true
}

// scanCondition has no index, and reads each feature.
type scanCondition struct {
	node     cql.Node
	features *selection

	// text decides about the value of property without copying it. It is nil unless the node tests a string.
	property string
	text     func([]byte) bool
}

func newScan(node cql.Node, features *selection) *scanCondition {
	c := &scanCondition{node: node, features: features}
	c.property, c.text = cql.StringTest(node)
	return c
}

func isScan(c condition) bool {
	_, is := c.(*scanCondition)
	return is
}

func (c *scanCondition) holds(feature int) bool {
	if c.text != nil {
		value := rawjson.Member(c.features.data.Properties(feature), c.property)
		return rawjson.IsString(value) && c.text(rawjson.Text(value))
	}
	c.features.index = feature
	return c.node.Holds(c.features)
}

func (c *scanCondition) estimate(int) int { return c.features.data.Len() }

func (c *scanCondition) collect(into *featureSet) bool {
	into.fill()
	return false
}

// allOf is a conjunction. Its cheaper tests come first.
type allOf []condition

func (a allOf) holds(feature int) bool {
	for _, c := range a {
		if !c.holds(feature) {
			return false
		}
	}
	return true
}

// split returns the ranges, which come first, and the other terms.
func (a allOf) split() (ranges, others allOf) {
	for i, c := range a {
		if _, isRange := c.(*rangeCondition); !isRange {
			return a[:i], a[i:]
		}
	}
	return a, nil
}

// mostSelective returns the position of the term with the fewest candidates, and their number.
func (a allOf) mostSelective(limit int) (at, candidates int) {
	for i, c := range a {
		if count := c.estimate(limit); count < limit {
			at, limit = i, count
		}
	}
	return at, limit
}

func (a allOf) estimate(limit int) int {
	_, candidates := a.mostSelective(limit)
	return candidates
}

func (a allOf) collect(into *featureSet) bool {
	at, _ := a.mostSelective(into.size)
	a[at].collect(into)
	return false
}

// anyOf is a disjunction. Its cheaper tests come first.
type anyOf []condition

func (a anyOf) holds(feature int) bool {
	for _, c := range a {
		if c.holds(feature) {
			return true
		}
	}
	return false
}

func (a anyOf) estimate(limit int) (count int) {
	for _, c := range a {
		count += c.estimate(limit)
	}
	return count
}

func (a anyOf) collect(into *featureSet) bool {
	if a.estimate(into.size) >= into.size { // so the work is bounded, however many terms there are
		into.fill()
		return false
	}
	exact := true
	for _, c := range a {
		exact = c.collect(into) && exact
	}
	return exact
}

// binder turns a filter into conditions.
type binder struct {
	features *selection
	columns  *columnLease
	layer    *catalog.Layer
}

// terms returns conditions that all hold exactly where the node is true. Ranges of one column are intersected.
func (b *binder) terms(node cql.Node) allOf {
	var terms allOf
	for _, term := range flatten[cql.All](node) {
		terms = append(terms, b.bind(term)...)
	}
	return mergeRanges(terms, cql.Intersection)
}

// bind is terms for a node that is no conjunction.
func (b *binder) bind(node cql.Node) allOf {
	scan := newScan(node, b.features)
	if _, isAny := node.(cql.Any); isAny {
		return allOf{b.alternatives(node, scan)}
	}
	name, propertyType, ok := cql.IndexedProperty(node)
	if !ok || b.features.ended() {
		return allOf{scan}
	}
	if propertyType == "" {
		propertyType = b.features.data.typeOf(b.layer, name)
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
