package sqlite

import (
	"context"
	"strings"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/stored"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// conditions are the conditions for a row. Some are SQL, and the others are functions that are called with the row.
type conditions struct {
	sql  []string
	args []any
	rows []func(row []any) bool
	none bool // no row can match
}

func (c *conditions) add(condition string, args ...any) {
	c.sql = append(c.sql, condition)
	c.args = append(c.args, args...)
}

func (c *conditions) where() string {
	if len(c.sql) == 0 {
		return ""
	}
	return " WHERE " + strings.Join(c.sql, " AND ")
}

func (p *mapping) conditions(ctx context.Context, q geo.Query) (*conditions, error) {
	c := &conditions{}
	if q.BBox != nil {
		if err := c.inside(p, *q.BBox, p.wraps(ctx)); err != nil {
			return nil, err
		}
	}
	if q.Where != nil {
		return c, c.selected(ctx, p, q.Where)
	}
	return c, nil
}

// treeSlack enlarges the box for which the R-tree is searched. The R-tree stores 32-bit floats, which are rounded
// outwards, except that very small numbers become 0 in either direction.
const treeSlack = 1e-37

// inside adds the condition that a geometry intersects a box. The R-tree finds candidates, if there is one, and the
// geometry itself decides. A row without a geometry is in every box (/req/core/fc-bbox-response C). If the sides of the
// box would be curved in the table's system, geometries are converted to the system of the box, and the R-tree is
// searched for a slightly enlarged image of the box.
func (c *conditions) inside(p *mapping, box geo.BBox, wraps int) error {
	parts, direct := projection.Boxes(box, p.table.srid)
	parts = geo.Around(parts, wraps)
	candidates := parts
	var to *converter
	if !direct {
		var err error
		to, err = p.table.converterTo(geo.CRS{SRID: box.EPSG()})
		if err != nil {
			return err
		}
		parts = box.Parts()
		candidates = geo.Around(p.table.images(parts), wraps)
		parts = geo.Around(parts, wraps)
	}
	var bounds []orb.Bound
	for _, part := range parts {
		bounds = append(bounds, orb.Bound{Min: orb.Point{part.MinX, part.MinY}, Max: orb.Point{part.MaxX, part.MaxY}})
	}
	if p.table.tree.name != "" && len(candidates) > 0 {
		c.in(p, candidates, stored.Quote(p.table.geometry)+" IS NULL")
	}
	c.rows = append(c.rows, func(row []any) bool { return p.table.meets(row[1], bounds, to) })
	return nil
}

// in adds the condition that a row's box in the R-tree is close to one of several boxes, or that something else is true.
func (c *conditions) in(p *mapping, boxes []geo.BBox, others ...string) {
	var found []string
	var args []any
	for _, b := range boxes {
		found = append(found, p.table.tree.condition(p.table.key))
		args = append(args, b.MinX-treeSlack, b.MaxX+treeSlack, b.MinY-treeSlack, b.MaxY+treeSlack)
	}
	c.add("("+strings.Join(append(found, others...), " OR ")+")", args...)
}

// images returns boxes of another system in the table's system, or nil if they cannot be converted.
func (t *table) images(parts []geo.BBox) []geo.BBox {
	var images []geo.BBox
	for _, part := range parts {
		system, err := projection.NodeFileRules().ByCode(part.EPSG())
		if err != nil {
			return nil
		}
		image, ok := projection.Image(part, system.To(t.system))
		if !ok {
			return nil
		}
		image.SRID = t.srid
		images = append(images, image)
	}
	return images
}

// meets reports whether a geometry intersects one of the boxes. A geometry that cannot be read counts as missing, so it
// is in every box.
func (t *table) meets(value any, bounds []orb.Bound, to *converter) bool {
	if value == nil {
		return true
	}
	geometry, err := stored.GeometryIn(t.srid, value)
	if err != nil {
		return true
	}
	if geometry.Bounded && to == nil {
		for _, b := range bounds {
			if b.Contains(geometry.Envelope.Min) && b.Contains(geometry.Envelope.Max) {
				return true
			}
		}
	}
	decoded, err := wkb.Decode(geometry.WKB)
	if err != nil {
		return true
	}
	if to != nil && decoded != nil {
		decoded = to.convert(value, decoded)
	}
	for _, b := range bounds {
		if planar.Intersects(decoded, b) {
			return true
		}
	}
	return false
}

// identified adds a condition that is true for the row with the id in a request's path, and perhaps for a few others. An
// index on the column can be used, whatever kind of value SQLite has stored.
func (c *conditions) identified(p *mapping, id string) {
	c.add(equalStored(stored.Quote(p.id.name)), id, id, id)
}

// equalStored returns SQL that is true for all values of a column that are shown as a text, which is bound three times: as
// a text, as binary data and as a number. It can be true for others, so a second condition must compare exactly.
func equalStored(column string) string {
	return column + " COLLATE BINARY IN (?, CAST(? AS BLOB), CAST(? AS NUMERIC))"
}
