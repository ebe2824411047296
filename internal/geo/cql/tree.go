package cql

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/paulmach/orb"
	"github.com/paulmach/orb/project"

	"github.com/honua-io/honua-gitops/internal/geo/planar"
)

// Filter is a condition by which features are selected.
type Filter struct {
	Root Node
	EPSG int // code of the areas' system; easting or longitude comes first
}

// Node is a condition: All, Any, *Comparison, *FoldedComparison, *Among, *Match, *Presence, *During or *Intersects.
type Node interface {
	// Holds reports whether the condition is true for a feature. It returns false if the condition is unknown.
	Holds(f Feature) bool
	// negate returns a condition that is true if this one is false. If this one is unknown, so is the result.
	negate() Node
	// bound returns a box outside which the condition is true for no feature, or false if there is no such box.
	bound() (orb.Bound, bool)
	// property returns the name of the property that the condition itself tests, or "".
	property() string
	// writeKey adds a text that no other condition has.
	writeKey(b *strings.Builder)
}

// Operator compares a property with a value.
type Operator string

// The operators.
const (
	Equal          Operator = "="
	NotEqual       Operator = "<>"
	Less           Operator = "<"
	Greater        Operator = ">"
	LessOrEqual    Operator = "<="
	GreaterOrEqual Operator = ">="
)

func (o Operator) negate() Operator {
	switch o {
	case Equal:
		return NotEqual
	case NotEqual:
		return Equal
	case Less:
		return GreaterOrEqual
	case GreaterOrEqual:
		return Less
	case Greater:
		return LessOrEqual
	}
	return Greater
}

// mirrored returns the operator for a comparison with exchanged sides.
func (o Operator) mirrored() Operator {
	switch o {
	case Less:
		return Greater
	case Greater:
		return Less
	case LessOrEqual:
		return GreaterOrEqual
	case GreaterOrEqual:
		return LessOrEqual
	}
	return o
}

type (
	// All is true if each of its conditions is true, or if it has none.
	All []Node
	// Any is true if at least one of its conditions is true.
	Any []Node
	// Comparison compares a property with a value of its type: a string, int64, float64, bool or time.Time, or a
	// json.Number for a number that neither an int64 nor a float64 can hold. A date is a time at midnight in UTC, and a
	// date-time has whole microseconds.
	Comparison struct {
		Property, Type string
		Operator       Operator
		Value          any
	}
	// Among is true if a property equals one of several values. With Not, it is true if the property equals none of them.
	Among struct {
		Property, Type string
		Values         []any
		Not            bool
		keys           map[any]bool
	}
	// Match compares a complete text with a pattern.
	Match struct {
		Property, Type string
		Pattern        Pattern
		Not            bool
	}
	// Presence is true if a property is null. With Not, it is true if it is not null. If Property is empty, it means the
	// geometry.
	Presence struct {
		Property string
		Not      bool
	}
	// During is true if a date or date-time is in an interval, both ends included, or if it is null (OGC 17-069r4,
	// /req/core/fc-time-response C). A date stands for its whole day in UTC. With Not, it is true if there is a time
	// outside the interval.
	During struct {
		Property string
		From, To time.Time // zero: open
		Not      bool
	}
	// Intersects is true if the geometry and an area have a point in common. With Not, it is true if they have none. The
	// area is an orb.Bound, Point, LineString or Polygon.
	Intersects struct {
		Area     orb.Geometry
		Not      bool
		prepared func() *planar.Area
	}
)

func newIntersects(area orb.Geometry, not bool) *Intersects {
	return &Intersects{area, not, sync.OnceValue(func() *planar.Area { return planar.NewArea(area) })}
}

// Prepared returns the area in the form that is compared with features. The first call prepares it, because a database
// does not need that form.
func (m *Intersects) Prepared() *planar.Area { return m.prepared() }

// Spread returns an equivalent condition that consists of comparisons.
func (a *Among) Spread() Node {
	parts := make([]Node, len(a.Values))
	operator := Equal
	if a.Not {
		operator = NotEqual
	}
	for i, value := range a.Values {
		parts[i] = &Comparison{a.Property, a.Type, operator, value}
	}
	if a.Not {
		return All(parts)
	}
	return Any(parts)
}

func (a All) negate() Node { return Any(negateAll(a)) }
func (a Any) negate() Node { return All(negateAll(a)) }

func negateAll(nodes []Node) []Node {
	negated := make([]Node, len(nodes))
	for i, node := range nodes {
		negated[i] = node.negate()
	}
	return negated
}

func (c *Comparison) negate() Node {
	return &Comparison{c.Property, c.Type, c.Operator.negate(), c.Value}
}
func (a *Among) negate() Node      { return &Among{a.Property, a.Type, a.Values, !a.Not, a.keys} }
func (m *Match) negate() Node      { return &Match{m.Property, m.Type, m.Pattern, !m.Not} }
func (p *Presence) negate() Node   { return &Presence{p.Property, !p.Not} }
func (d *During) negate() Node     { return &During{d.Property, d.From, d.To, !d.Not} }
func (m *Intersects) negate() Node { return &Intersects{m.Area, !m.Not, m.prepared} }

// Bound returns a box outside which the filter selects nothing, or false if there is no such box.
func (f *Filter) Bound() (orb.Bound, bool) { return f.Root.bound() }

func (a All) bound() (orb.Bound, bool) {
	for _, node := range a {
		if box, has := node.bound(); has {
			return box, true
		}
	}
	return orb.Bound{}, false
}

func (a Any) bound() (orb.Bound, bool) {
	var whole orb.Bound
	for i, node := range a {
		box, has := node.bound()
		if !has {
			return whole, false
		}
		if i == 0 {
			whole = box
		}
		whole = whole.Union(box)
	}
	return whole, len(a) > 0
}

func (*Comparison) bound() (orb.Bound, bool)   { return orb.Bound{}, false }
func (*Among) bound() (orb.Bound, bool)        { return orb.Bound{}, false }
func (*Match) bound() (orb.Bound, bool)        { return orb.Bound{}, false }
func (*Presence) bound() (orb.Bound, bool)     { return orb.Bound{}, false }
func (*During) bound() (orb.Bound, bool)       { return orb.Bound{}, false }
func (m *Intersects) bound() (orb.Bound, bool) { return m.Area.Bound(), !m.Not }

// HasAreas reports whether the filter compares geometries with areas.
func (f *Filter) HasAreas() bool {
	found := false
	f.In(f.EPSG, func(area orb.Geometry) orb.Geometry {
		found = true
		return area
	})
	return found
}

// Properties returns the names of the properties that the filter reads, in alphabetical order. A nil filter reads none.
func (f *Filter) Properties() []string {
	if f == nil {
		return nil
	}
	var names []string
	mapLeaves(f.Root, func(leaf Node) Node {
		if name := leaf.property(); name != "" {
			names = append(names, name)
		}
		return leaf
	})
	slices.Sort(names)
	return slices.Compact(names)
}

func (All) property() string                 { return "" }
func (Any) property() string                 { return "" }
func (c *Comparison) property() string       { return c.Property }
func (c *FoldedComparison) property() string { return c.Property }
func (a *Among) property() string            { return a.Property }
func (m *Match) property() string            { return m.Property }
func (p *Presence) property() string         { return p.Property }
func (d *During) property() string           { return d.Property }
func (*Intersects) property() string         { return "" }

// In returns the filter with its areas converted to another system.
func (f *Filter) In(epsg int, convert func(orb.Geometry) orb.Geometry) *Filter {
	return &Filter{Root: withAreas(f.Root, func(m *Intersects) Node { return newIntersects(convert(m.Area), m.Not) }), EPSG: epsg}
}

// withAreas returns a condition in which others replace those that compare geometries with an area.
func withAreas(node Node, replace func(*Intersects) Node) Node {
	return mapLeaves(node, func(leaf Node) Node {
		if spatial, ok := leaf.(*Intersects); ok {
			return replace(spatial)
		}
		return leaf
	})
}

// mapLeaves returns a copy of a condition in which each part that is no All or Any is replaced.
func mapLeaves(node Node, replace func(Node) Node) Node {
	each := func(nodes []Node) []Node {
		changed := make([]Node, len(nodes))
		for i, node := range nodes {
			changed[i] = mapLeaves(node, replace)
		}
		return changed
	}
	switch n := node.(type) {
	case All:
		return All(each(n))
	case Any:
		return Any(each(n))
	}
	return replace(node)
}

// Around returns the filter with copies of its areas, shifted east and west by up to wraps times worldWidth. The copies
// match geometries whose longitudes continue beyond the antimeridian. worldWidth is in the CRS of the areas.
func (f *Filter) Around(worldWidth float64, wraps int) *Filter {
	if wraps == 0 {
		return f
	}
	copied := func(m *Intersects) Node {
		var copies Any
		for away := -wraps; away <= wraps; away++ {
			copies = append(copies, newIntersects(shifted(m.Area, float64(away)*worldWidth), false))
		}
		if m.Not {
			return copies.negate()
		}
		return copies
	}
	return &Filter{Root: withAreas(f.Root, copied), EPSG: f.EPSG}
}

// shifted returns a copy of an area that lies further to the east.
func shifted(area orb.Geometry, by float64) orb.Geometry {
	move := func(p orb.Point) orb.Point { return orb.Point{p[0] + by, p[1]} }
	if box, isBox := area.(orb.Bound); isBox {
		return orb.Bound{Min: move(box.Min), Max: move(box.Max)}
	}
	return project.Geometry(orb.Clone(area), move)
}
