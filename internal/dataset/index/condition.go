package index

import (
	"sort"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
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
	rank := int(c.index.ranks[feature])
	ranges := c.ranges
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
	position int // of property in the row of features, or -1
}

func newScan(node cql.Node, features *selection) *scanCondition {
	c := &scanCondition{node: node, features: features}
	c.property, c.text = cql.StringTest(node)
	c.position = features.row.picked.Index(c.property)
	return c
}

func isScan(c condition) bool {
	_, is := c.(*scanCondition)
	return is
}

func (c *scanCondition) holds(feature int) bool {
	if c.text != nil {
		value := c.features.row.valueAt(feature, c.position, c.property)
		return rawjson.IsString(value) && c.text(rawjson.Text(value))
	}
	c.features.index = feature
	return !c.features.ended() && c.node.Holds(c.features) // one large geometry can take long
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
			at = i
			limit = count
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
