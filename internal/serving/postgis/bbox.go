package postgis

import (
	"fmt"
	"math"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
)

// Limits of the boxes, in degrees, that are converted to another reference system by converting their outline. Inside
// such a small box every projection behaves regularly.
const (
	smallBox   = 10
	polarLimit = 84
	// boxMargin is how much the converted box is enlarged, as a share of the box, because its sides may bend between
	// the converted points.
	boxMargin = 0.02
	// outline is the number of pieces into which each side is cut.
	outline = 16
)

// inside adds the condition that a geometry intersects a box. Rows without a geometry are in every box
// (/req/core/fc-bbox-response C). The condition only includes them if some are known to exist, because a search for
// them reads the whole index.
func (c *conditions) inside(p *mapping, q geo.Query, known columnStats, prefilter bool) error {
	one, err := p.boxCondition(*q.BBox, prefilter)
	if err != nil {
		return err
	}
	one.parts = geo.Around(one.parts, known.wraps)
	c.fresh = one.direct && !known.indexed(one.parts, q.Offset+q.Limit)
	c.add(func(s *statement) {
		s.add("(")
		for i, part := range one.parts {
			if i > 0 {
				s.add(" OR ")
			}
			s.add("(")
			one.meets(s, part)
			s.add(")")
		}
		if known.nulls {
			s.add(" OR ", p.quoted(p.geometry), " IS NULL")
		}
		if s.without != nil && !one.direct { // rows whose geometry cannot be shown are in every box too
			s.add(" OR ")
			s.without(s)
		}
		s.add(")")
	})
	return nil
}

// boxCondition is a box as parts that do not cross the antimeridian, with the function that compares a row with one of
// them.
type boxCondition struct {
	parts []geo.BBox
	meets func(*statement, geo.BBox)
	// direct says that the parts are in the table's own reference system.
	direct bool
}

func (p *mapping) boxCondition(b geo.BBox, prefilter bool) (boxCondition, error) {
	if b.EPSG() == p.srid {
		return boxCondition{b.Parts(), p.meetsDirectly, true}, nil
	}
	if parts, known := projection.Boxes(b, p.srid); known {
		return boxCondition{parts, p.meetsDirectly, true}, nil
	}
	parts, known := projection.Boxes(b, geo.WGS84)
	if !known {
		return p.foreignBox(b, prefilter)
	}
	return boxCondition{parts: parts, meets: func(s *statement, part geo.BBox) {
		if prefilter && p.canNarrow(part) {
			p.near(s, part)
			s.add(" AND ")
		}
		s.add(p.function("ST_Intersects"), "(")
		p.compared(s, geo.WGS84)
		s.add(", ")
		s.bindBox(p, part, geo.WGS84)
		s.add(")")
	}}, nil
}

// foreignBox compares with a box that is a box neither in the table's CRS nor in WGS 84. Each row is converted to its CRS.
func (p *mapping) foreignBox(b geo.BBox, prefilter bool) (boxCondition, error) {
	toDegrees, known := projection.Between(b.EPSG(), geo.WGS84)
	if !known {
		return boxCondition{}, fmt.Errorf("%w: bbox in EPSG:%d", geo.ErrCRS, b.EPSG())
	}
	return boxCondition{parts: b.Parts(), meets: func(s *statement, part geo.BBox) {
		image, converted := projection.Image(part, toDegrees)
		around := geo.BBox{ // the database may shift the datum in another way
			MinX: image.MinX - datumShift, MinY: image.MinY - datumShift, MaxX: image.MaxX + datumShift, MaxY: image.MaxY + datumShift,
		}
		if prefilter && converted && !around.IsBeyond() && p.canNarrow(around) {
			p.near(s, around)
			s.add(" AND ")
		}
		s.add(p.function("ST_Intersects"), "(")
		p.compared(s, b.EPSG())
		s.add(", ")
		s.bindBox(p, part, b.EPSG())
		s.add(")")
	}}, nil
}

// meetsDirectly compares in the table's own reference system. The operators use the index, but keep boxes in single
// precision, so they are only right at some distance from the edge of the box. Geometries near the edge are compared
// exactly; points by their coordinates, which is faster. With AND instead of CASE, the planner would expect too few
// rows.
func (p *mapping) meetsDirectly(s *statement, part geo.BBox) {
	geometry := p.searched()
	boxed := p.boxed()
	s.add(boxed, p.table.operators, "&&) ")
	s.bindBox(p, part, p.srid)
	outer := len(s.values)
	s.add(" AND CASE ")
	if inner, ok := wellInside(part); ok {
		s.add("WHEN ", boxed, p.table.operators, "@) ")
		s.bindBox(p, inner, p.srid)
		s.add(" THEN true ")
	}
	if p.geometry.geometry != "Point" {
		s.add("WHEN ", p.function("ST_Intersects"), "(", p.simple(geometry), ", ")
		s.addPlaceholder(outer)
		s.add(p.table.geometryCast, ") THEN true ELSE false END")
		return
	}
	for i, side := range []struct {
		function, than string
		bound          float64
	}{{"ST_X", "<", part.MinX}, {"ST_X", ">", part.MaxX}, {"ST_Y", "<", part.MinY}, {"ST_Y", ">", part.MaxY}} {
		s.add([]string{"WHEN ", " OR "}[min(i, 1)], p.function(side.function), "(", geometry, ") ", side.than, " ")
		s.bind(side.bound, "::float8")
	}
	s.add(" THEN false ELSE true END")
}

// wellInside returns a box that is smaller by more than the error of boxes in single precision, or false if nothing
// remains.
func wellInside(b geo.BBox) (geo.BBox, bool) {
	// a few units in the last of the 24 bits
	const (
		share = 5e-7
		least = 1e-37
	)
	margin := func(v float64) float64 { return math.Abs(v)*share + least }
	b.MinX += margin(b.MinX)
	b.MaxX -= margin(b.MaxX)
	b.MinY += margin(b.MinY)
	b.MaxY -= margin(b.MaxY)
	return b, b.MinX < b.MaxX && b.MinY < b.MaxY
}

// envelope adds a box as a geometry.
func (p *mapping) envelope(s *statement, b geo.BBox, srid int) {
	s.add(p.function("ST_MakeEnvelope"), "(")
	for _, v := range []float64{b.MinX, b.MinY, b.MaxX, b.MaxY} {
		s.bind(v, "::float8")
		s.add(", ")
	}
	s.add(strconv.Itoa(srid), ")")
}

// datumShift is more than the coordinates of a place can differ in two systems with degrees.
const datumShift = 0.05

// canNarrow reports whether near can find the rows in a box in degrees.
func (p *mapping) canNarrow(b geo.BBox) bool { return geo.IsInDegrees(p.srid) || isSmall(b) }

// near compares with the converted box, which is slightly enlarged so that no row in the box is missed.
func (p *mapping) near(s *statement, b geo.BBox) {
	if geo.IsInDegrees(p.srid) && (p.wraps.Load() > 0 || !isSmall(b)) {
		p.overlap(s, geo.Around([]geo.BBox{p.roughly(b)}, int(p.wraps.Load())))
		return
	}
	marginX := boxMargin*(b.MaxX-b.MinX) + 1e-6
	marginY := boxMargin*(b.MaxY-b.MinY) + 1e-6
	b.MinX -= marginX
	b.MaxX += marginX
	b.MinY -= marginY
	b.MaxY += marginY
	s.add(p.boxed(), p.table.operators, "&&) ", p.function("ST_Transform"), "(",
		p.function("ST_Segmentize"), "(")
	p.envelope(s, b, geo.WGS84)
	s.add(", ")
	s.bind(max(b.MaxX-b.MinX, b.MaxY-b.MinY)/outline, "::float8")
	s.add("), ", strconv.Itoa(p.srid), ")")
}

// roughly returns a box in another system with degrees. It holds the places whether or not the database knows the shift
// between the two datums.
func (p *mapping) roughly(b geo.BBox) geo.BBox {
	margin := datumShift
	if there, known := projection.Between(geo.WGS84, p.srid); known {
		if image, converted := projection.Image(b, there); converted {
			b.MinX = min(b.MinX, image.MinX)
			b.MinY = min(b.MinY, image.MinY)
			b.MaxX = max(b.MaxX, image.MaxX)
			b.MaxY = max(b.MaxY, image.MaxY)
			margin = 2e-4 // two ways to compute the shift differ by 20 metres at most
		}
	}
	return geo.BBox{MinX: b.MinX - margin, MinY: b.MinY - margin, MaxX: b.MaxX + margin, MaxY: b.MaxY + margin, SRID: p.srid}
}

// overlap compares the boxes of rows with boxes in the table's system.
func (p *mapping) overlap(s *statement, parts []geo.BBox) {
	for i, part := range parts {
		s.add([]string{"(", " OR "}[min(i, 1)], p.boxed(), p.table.operators, "&&) ")
		s.bindBox(p, part, p.srid)
	}
	s.add(")")
}

func isSmall(b geo.BBox) bool {
	return b.MaxX-b.MinX <= smallBox && b.MaxY-b.MinY <= smallBox && b.MinY >= -polarLimit && b.MaxY <= polarLimit
}
