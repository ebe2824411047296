package sqlite

import (
	"context"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// selected adds a filter. SQL covers the parts that SQLite evaluates in the same way as the filter. If there are others,
// SQL only excludes rows that cannot match, and the filter is evaluated for each remaining row.
func (c *conditions) selected(ctx context.Context, p *mapping, filter *cql.Filter) error {
	converted, direct := projection.Filter(filter, p.table.srid)
	bound, has := converted.Bound()
	wraps := 0
	if filter.HasAreas() {
		wraps = p.wraps(ctx)
	}
	if worldWidth := geo.WorldWidth(converted.EPSG); worldWidth > 0 {
		converted = converted.Around(worldWidth, wraps)
	}
	var to *converter
	if !direct {
		var err error
		to, err = p.table.converterTo(geo.CRS{SRID: filter.EPSG})
		if err != nil {
			return err
		}
	}
	if has && p.table.tree.name != "" {
		c.near(p, geo.BBox{MinX: bound.Min[0], MinY: bound.Min[1], MaxX: bound.Max[0], MaxY: bound.Max[1], SRID: converted.EPSG}, direct, wraps)
	}
	sql, args, exact := p.express(converted.Root)
	if sql != "" {
		c.add(sql, args...)
	}
	if !exact {
		ended := func() bool { return ctx.Err() != nil }
		c.rows = append(c.rows, func(row []any) bool { return converted.Holds(&feature{mapping: p, row: row, to: to, ended: ended}) })
	}
	return nil
}

// near adds the condition that a row's box in the R-tree is close to a box.
func (c *conditions) near(p *mapping, box geo.BBox, direct bool, wraps int) {
	parts := []geo.BBox{box}
	if !direct {
		parts = p.table.images(parts)
	}
	parts = geo.Around(parts, wraps)
	if len(parts) > 0 {
		c.in(p, parts)
	}
}

// express returns SQL that is true for all rows that match the node, or "" if it cannot exclude any. exact says that the
// SQL is true for no other rows.
func (p *mapping) express(node cql.Node) (sql string, args []any, exact bool) {
	switch n := node.(type) {
	case cql.All:
		return p.joined(n, " AND ")
	case cql.Any:
		if len(n) == 0 {
			return "0", nil, true
		}
		return p.joined(n, " OR ")
	case *cql.Among:
		return p.express(n.Spread())
	case *cql.Comparison:
		return p.comparison(n)
	case *cql.Match:
		const longest = 10_000 // SQLite limits the length of patterns
		column, isText := p.text(n.Property, n.Type)
		pattern := n.Pattern.Glob()
		if !isText || len(pattern) > longest {
			return "", nil, false
		}
		operator := " GLOB ?)"
		if n.Not {
			operator = " NOT GLOB ?)"
		}
		return "(" + column + operator, []any{pattern}, true
	}
	return "", nil, false
}

// joined joins conditions in pairs, because SQLite limits the depth of an expression but not its length.
func (p *mapping) joined(nodes []cql.Node, operator string) (sql string, args []any, exact bool) {
	switch len(nodes) {
	case 0:
		return "", nil, true
	case 1:
		return p.express(nodes[0])
	}
	left, leftArgs, leftExact := p.joined(nodes[:len(nodes)/2], operator)
	right, rightArgs, rightExact := p.joined(nodes[len(nodes)/2:], operator)
	exact = leftExact && rightExact
	switch {
	case left != "" && right != "":
		return "(" + left + operator + right + ")", append(leftArgs, rightArgs...), exact
	case operator == " OR ": // the empty side can be true for any row
		return "", nil, exact
	case left != "":
		return left, leftArgs, exact
	}
	return right, rightArgs, exact
}

// text returns SQL for a property's value if SQLite can compare it as text.
func (p *mapping) text(name, propertyType string) (string, bool) {
	i, known := p.property(name)
	if !known || !p.properties[i].isText() || propertyType != p.properties[i].declared {
		return "", false
	}
	return p.properties[i].selected(), true
}

// comparison compares what features show for a column; see stored.Value.
func (p *mapping) comparison(n *cql.Comparison) (sql string, args []any, exact bool) {
	i, known := p.property(n.Property)
	if !known {
		return "", nil, false
	}
	column := stored.Quote(p.properties[i].column.name)
	operator := " " + string(n.Operator) + " ?"
	if text, isText := p.text(n.Property, n.Type); isText {
		if n.Operator == cql.Equal { // the first condition can use an index
			return "(" + equalStored(column) + " AND " + text + " COLLATE BINARY = ?)", []any{n.Value, n.Value, n.Value, n.Value}, true
		}
		return text + operator + " COLLATE BINARY", []any{n.Value}, true
	}
	switch n.Value.(type) {
	case bool:
		if p.properties[i].declared != "boolean" {
			return "", nil, false
		}
		return "(" + shownBoolean(column) + ")" + operator, []any{n.Value}, true
	case int64, float64:
		if declared := p.properties[i].declared; declared != "integer" && declared != "number" {
			return "", nil, false
		}
		const finite = "BETWEEN -1.7976931348623157e308 AND 1.7976931348623157e308"
		return "(typeof(" + column + ") IN ('integer', 'real') AND " + column + operator + " AND " + column + " " + finite + ")", []any{n.Value}, true
	}
	return "", nil, false
}

// feature is a row for which a filter is evaluated.
type feature struct {
	mapping *mapping
	row     []any
	to      *converter  // into the system of the filter's areas; nil if the table uses it already
	ended   func() bool // whether the request has ended; asked while areas are compared

	// The geometry is decoded once, for all areas of the filter.
	decoded, readable bool
	shape             orb.Geometry // in the CRS of the areas; nil if it is empty
}

// Value implements cql.Feature.
func (f *feature) Value(name string) any {
	i, known := f.mapping.property(name)
	if !known {
		return nil
	}
	return stored.Value(f.mapping.properties[i].declared, f.row[i+2])
}

// HasGeometry implements cql.Feature. A geometry that cannot be read counts as missing, because features show none then.
func (f *feature) HasGeometry() bool {
	f.decode()
	return f.readable
}

// Meets implements cql.Feature.
func (f *feature) Meets(area *planar.Area) bool {
	f.decode()
	return area.Meets(f.shape, f.ended)
}

func (f *feature) decode() {
	if f.decoded {
		return
	}
	f.decoded = true
	geometry, err := stored.GeometryIn(f.mapping.table.srid, f.row[1])
	if err != nil {
		return
	}
	shape, err := wkb.Decode(geometry.WKB)
	f.readable = err == nil
	if !f.readable || shape == nil || geometry.Empty {
		return
	}
	if f.to != nil {
		shape = f.to.convert(f.row[1], shape)
	}
	f.shape = shape
}
