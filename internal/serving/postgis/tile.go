package postgis

import (
	"context"
	"math"
	"strconv"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Tile encodes a vector tile from the rows in its area.
func (s *source) Tile(ctx context.Context, layer *model.Layer, t geo.Tile) ([]byte, error) {
	var tile []byte
	for attempt := 0; ; attempt++ {
		err := s.withConnection(ctx, layer, func(conn *session, table *table) error {
			p, err := table.mappingFor(layer)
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
			if p.scansCoarsely(t, known) {
				scan := coarseScan{source: s, conn: conn, mapping: p, tile: t, conditions: c, stats: known}
				tile, err = scan.draw(ctx)
				return err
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
				tile, err = s.drawRows(ctx, conn, p, t, p.selectTileRows(t, c, known))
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

// overlaps adds the condition that a row's box overlaps the tile with its buffer, if the tile can be converted to the table's
// system.
func (p *mapping) overlaps(s *statement, t geo.Tile, known columnStats) {
	area := t.Box(mvt.Margin)
	half := geo.WorldWidth(geo.WebMercator) / 2
	// what is beyond is drawn on the other side of the map
	area.MinX = max(area.MinX, -half)
	area.MaxX = min(area.MaxX, half)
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
func (p *mapping) image(area geo.BBox) ([]geo.BBox, bool) {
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
func (p *mapping) drawn(beyond bool) string {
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
func (p *mapping) inMercator(s *statement, beyond bool) {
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
			" THEN " + p.function("ST_ClipByBox2D") + "(" + p.simple(shape) + ", " + p.function("ST_MakeEnvelope") + "(-180, -" + poles + ", 180, " + poles + ", 4326)::" + p.table.functions +
			"box2d) ELSE " + shape + " END"
	}
	p.convertible(s, p.function("ST_Transform")+"("+shape+", "+strconv.Itoa(geo.WebMercator)+")")
}
