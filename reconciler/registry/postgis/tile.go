package postgis

import (
	"context"
	"math"
	"strconv"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// Tile lets the database make a vector tile.
func (s *source) Tile(ctx context.Context, layer *catalog.Layer, t geo.Tile) ([]byte, error) {
	var tile []byte
	for attempt := 0; ; attempt++ {
		err := s.withConnection(ctx, layer, func(conn *pgxpool.Conn, table *table) error {
			p, err := table.planFor(layer)
			if err != nil {
				return err
			}
			q := t.Query
			q.BBox = nil
			c, err := s.conditions(ctx, conn, layer, p, q, attempt == 0)
			if err != nil || c.none {
				return err
			}
			known, err := s.tables.statsOf(ctx, conn, p)
			if err != nil {
				return s.classify(ctx, err)
			}
			c.add(func(s *statement) { p.overlaps(s, t, known) })
			return s.readTile(ctx, conn, t, func() error {
				shown, err := s.crowd(ctx, conn, p, t, c)
				if err != nil {
					return err
				}
				if shown != nil {
					c.add(shown)
				}
				if p.geometry.geometry == "Point" {
					tile, err = s.points(ctx, conn, p, t, p.selectPoints(c, known, mvt.MostFeatures*max(1, t.Limit)))
					return err
				}
				tile, err = s.first(ctx, conn, p.selectTile(t, c, known))
				return err
			})
		})
		if !isUnconvertible(err) || attempt == 2 {
			return tile, err
		}
		area := t.Box(0)
		if unsure := s.exclude(ctx, layer, geo.Query{BBox: &area, CRS: geo.CRS{SRID: geo.WebMercator}}, 0); unsure != nil {
			return nil, unsure
		}
	}
}

// poles is the latitude in degrees at which Web Mercator ends.
const poles = "85.06"

// selectTile makes the tile from rows. Each OFFSET 0 lets the database compute a geometry once, although it is used more often.
func (p *plan) selectTile(t geo.Tile, c *conditions, known columnStats) *statement {
	s := newStatement()
	s.without, s.fresh, s.results = c.without, c.fresh, p.formats[:1]
	shape, geometry, id := p.alias("shape"), p.alias("geom"), p.alias("id")
	columns := ""
	whole := p.id.hasType("int2", "int4", "int8")
	if whole {
		columns = ", " + id
	}
	for i := range p.properties {
		columns += ", " + quote(p.properties[i].column.name)
	}
	s.add("SELECT ", p.function("ST_AsMVT"), "(q, ")
	s.bind(t.Name, "::text")
	s.add(", ", strconv.Itoa(mvt.Extent), ", '", geometry, "'")
	if whole {
		s.add(", '", id, "'")
	}
	s.add(") FROM (SELECT * FROM (SELECT ")
	p.addTileGeometry(s, t, shape)
	s.add(" AS ", geometry, columns, " FROM (SELECT ")
	p.inMercator(s, known.beyond)
	s.add(" AS ", shape)
	if whole {
		s.add(", ", p.quoted(p.id), " AS ", id)
	}
	for i := range p.properties {
		s.add(", ", p.properties[i].inTile(), " AS ", quote(p.properties[i].column.name))
	}
	p.addFrom(s)
	c.where(s)
	s.add(" OFFSET 0) s OFFSET 0) r WHERE ", geometry, " IS NOT NULL LIMIT ")
	s.bind(int64(mvt.MostFeatures*max(1, t.Limit)), "::int8")
	s.add(") q")
	return s
}

// addTileGeometry adds a geometry in the units of the tile. PostGIS returns null for a line or an area that is too small to be visible.
// It then becomes as large as a pixel, because otherwise a town would vanish with its houses.
func (p *plan) addTileGeometry(s *statement, t geo.Tile, shape string) {
	inTile := func(add func()) {
		s.add(p.function("ST_AsMVTGeom"), "(")
		add()
		s.add(", ")
		s.bindBox(p, t.Box(0), geo.WebMercator)
		s.add("::", p.table.functions, "box2d, ", strconv.Itoa(mvt.Extent), ", ", strconv.Itoa(mvt.Buffer), ", true)")
	}
	s.add("coalesce(")
	inTile(func() { s.add(shape) })
	s.add(", ")
	inTile(func() {
		tile := t.Box(0)
		x, y := (tile.MinX+tile.MaxX)/2, (tile.MinY+tile.MaxY)/2
		closest := func() {
			s.add(p.function("ST_ClosestPoint"), "(", shape, ", ")
			s.bindBox(p, geo.BBox{MinX: x, MinY: y, MaxX: x, MaxY: y}, geo.WebMercator)
			s.add(")")
		}
		pixel := strconv.FormatFloat(geo.WorldWidth(geo.WebMercator)/float64(int(mvt.Pixels)<<t.Matrix), 'f', -1, 64)
		s.add("CASE ", p.function("ST_Dimension"), "(", shape, ") WHEN 2 THEN ", p.function("ST_Expand"), "(")
		closest()
		s.add(", ", pixel, "/2) WHEN 1 THEN ", p.function("ST_MakeLine"), "(")
		closest()
		s.add(", ", p.function("ST_Translate"), "(")
		closest()
		s.add(", ", pixel, ", 0)) END")
	})
	s.add(")")
}

// overlaps adds the condition that a row's box overlaps the tile with its buffer, if the tile can be converted to the table's
// system.
func (p *plan) overlaps(s *statement, t geo.Tile, known columnStats) {
	area, half := t.Box(mvt.Margin), geo.WorldWidth(geo.WebMercator)/2
	area.MinX, area.MaxX = max(area.MinX, -half), min(area.MaxX, half) // what is beyond is drawn on the other side of the map
	parts, converted := projection.Boxes(area, p.srid)
	if !converted {
		if degrees, _ := projection.Boxes(area, geo.WGS84); p.canNarrow(degrees[0]) {
			p.near(s, degrees[0])
			return
		}
		parts, converted = p.image(area)
	}
	if !converted {
		s.add(p.quoted(p.geometry), " IS NOT NULL")
		return
	}
	if known.beyond {
		parts = geo.Around(parts, known.wraps)
	}
	p.overlap(s, parts)
}

// image returns a box in the table's system that contains an area. It returns false if the area reaches too far from where
// that system is used: positions there cannot be converted back.
func (p *plan) image(area geo.BBox) ([]geo.BBox, bool) {
	there, known := projection.Between(area.EPSG(), p.srid)
	back, _ := projection.Between(p.srid, area.EPSG())
	if !known {
		return nil, false
	}
	tolerance := (area.MaxX - area.MinX) / mvt.Extent
	image, converted := projection.Image(area, func(x, y float64) (float64, float64) {
		east, north := there(x, y)
		if again, too := back(east, north); !(math.Abs(again-x)+math.Abs(too-y) < tolerance) {
			return math.NaN(), math.NaN()
		}
		return east, north
	})
	image.SRID = p.srid
	return []geo.BBox{image}, converted
}

// drawn returns SQL for a row's geometry in the table's system, as it is on the map. beyond says that some geometries can be
// beyond the antimeridian.
func (p *plan) drawn(beyond bool) string {
	shape := p.searched()
	if p.crossesElsewhere() {
		shape = p.unwrapped()
	}
	if beyond && geo.WorldWidth(p.srid) > 0 {
		shape = p.onMap(shape, p.srid)
	}
	return shape
}

// inMercator adds a row's geometry in Web Mercator, without the parts near the poles, which cannot be converted.
func (p *plan) inMercator(s *statement, beyond bool) {
	shape := p.drawn(beyond)
	if p.srid == geo.WebMercator {
		s.add(shape)
		return
	}
	if !geo.IsInDegrees(p.srid) {
		converted := p.converted(geo.WebMercator)
		if p.goesOn() {
			converted = p.onMap(converted, geo.WebMercator)
		}
		p.convertible(s, converted)
		return
	}
	if p.geometry.geometry != "Point" {
		shape = "CASE WHEN " + p.function("ST_YMin") + "(" + shape + ") < -" + poles + " OR " + p.function("ST_YMax") + "(" + shape + ") > " + poles +
			" THEN " + p.function("ST_ClipByBox2D") + "(" + shape + ", " + p.function("ST_MakeEnvelope") + "(-180, -" + poles + ", 180, " + poles + ", 4326)::" + p.table.functions +
			"box2d) ELSE " + shape + " END"
	}
	p.convertible(s, p.function("ST_Transform")+"("+shape+", "+strconv.Itoa(geo.WebMercator)+")")
}

// alias returns a name that no property has.
func (p *plan) alias(name string) string {
	for p.column(name) != nil {
		name += "_"
	}
	return name
}

// inTile returns SQL for a property in a form for ST_AsMVT: numbers and booleans directly, times as features show them,
// and everything else as text. What features show as null is left out. ST_AsMVT would split objects into several properties.
func (shown *property) inTile() string {
	c := shown.column
	value := c.quoted + asText
	switch {
	case shown.declared == "json":
		return shown.form.before + c.quoted + shown.form.after
	case shown.declared == "string":
		return value
	case c.hasType("numeric"):
		value = c.quoted + "::pg_catalog.float8"
	case shown.declared == "datetime" && c.isTime():
		at := c.quoted
		if !c.hasType("timestamptz") {
			at = "(" + at + "::pg_catalog.timestamp AT TIME ZONE 'UTC')"
		}
		value = "pg_catalog.replace(pg_catalog.to_json(" + at + ") #>> '{}', '+00:00', 'Z')"
	case c.hasType("bool", "int2", "int4", "int8", "float4", "float8"):
		value = c.quoted
	}
	if condition := c.shown(c.quoted); condition != "" {
		return "CASE WHEN " + condition + " THEN " + value + " END"
	}
	return value
}
