package postgis

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"
	"strconv"

	"github.com/jackc/pgx/v5/pgtype"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

const (
	// maxCoarseZoom is the last zoom level of a coarseScan. Beyond it, tiles have too few rows to repay its round trips.
	maxCoarseZoom = 13
	// maxDeferredBytes limits the memory of deferred values.
	maxDeferredBytes = 32 << 20
)

// errNotDeferrable means that the values of a tile have to be streamed with its geometries.
var errNotDeferrable = errors.New("the values cannot be read by their ids")

// coarseScan reads a low-zoom tile of lines or polygons, which can cover a whole table. It spares the database in three ways:
//
//   - Geometries arrive as TWKB, rounded to the tile's resolution and without the vertices that then coincide. ST_Simplify
//     would cost more, and shrink the small polygons whose areas the tile adds up.
//   - The node converts them, because ST_Transform would take most of the statement's time.
//   - Values are deferred: a second statement reads them, for only the rows that remain after merging.
//
// The last two are given up for a tile in which they do not work.
type coarseScan struct {
	source     *source
	conn       *session
	mapping    *mapping
	tile       geo.Tile
	conditions *conditions // without the area of the tile
	stats      columnStats

	converter *converter // nil unless the node converts the table's CRS to WGS 84
	deferred  bool
}

func (p *mapping) scansCoarsely(t geo.Tile, known columnStats) bool {
	return t.Matrix <= maxCoarseZoom && p.geometry.geometry != "Point" && !known.compact
}

// hasListableKey reports whether an index finds rows by an array of their ids.
func (p *mapping) hasListableKey() bool {
	return p.key() != "" && (p.hasWholeIDs() || p.id.hasType("text", "varchar", "bpchar", "uuid", "numeric"))
}

func (c *coarseScan) draw(ctx context.Context) ([]byte, error) {
	if err := c.chooseConverter(ctx); err != nil {
		return nil, err
	}
	c.deferred = c.mapping.hasListableKey() && !c.mapping.table.small
	var tile []byte
	err := c.source.inTransaction(ctx, c.conn, func() error {
		return c.source.readTile(ctx, c.conn, c.tile, func() (err error) {
			tile, err = c.readWithFallbacks(ctx)
			return err
		})
	})
	return tile, err
}

func (c *coarseScan) readWithFallbacks(ctx context.Context) ([]byte, error) {
	for {
		tile, err := c.read(ctx)
		switch {
		case errors.Is(err, errNotConverted):
			c.converter = nil
		case errors.Is(err, errNotDeferrable):
			c.deferred = false
		default:
			return tile, err
		}
	}
}

// keepsCRS reports whether geometries arrive in the table's CRS. Otherwise the database converts them to Web Mercator.
func (c *coarseScan) keepsCRS() bool {
	return c.mapping.srid == geo.WGS84 || c.mapping.srid == geo.WebMercator || c.converter != nil
}

func (c *coarseScan) read(ctx context.Context) ([]byte, error) {
	p := c.mapping
	var row [][]byte
	source := p.tileSource(&row)
	source.Degrees = p.srid == geo.WGS84 || c.converter != nil
	if c.keepsCRS() {
		source.Wraps = c.stats.wraps
	}
	values := map[string][]byte{} // the packed deferred rows, by id
	if c.deferred {
		describe := source.Describe
		source.Retain = func() (any, int) { return p.idText(row[0]), 0 }
		source.Describe = func(tile *mvt.Tile, key uint64, id any) any { return describe(tile, key, values[id.(string)]) }
	}
	builder := mvt.NewBuilder(c.tile, source)
	var decoder wkb.TWKBDecoder
	err := c.source.eachRow(ctx, c.conn, c.selectGeometries(), func(next [][]byte) error {
		row = next
		if wellFormed := decoder.Decode(row[1]) == nil; !wellFormed {
			return nil // features show no geometry either
		}
		if c.converter != nil && !c.converter.convert(&decoder) {
			return errNotConverted
		}
		builder.AddParts(p.tileKey(row[0]), decoder.Polygons, decoder.Lines, decoder.Points)
		return nil
	})
	if err == nil && c.deferred {
		err = c.readValues(ctx, builder, values)
	}
	if err != nil {
		return nil, err
	}
	return encodeTile(ctx, builder)
}

func (c *coarseScan) selectGeometries() *statement {
	p := c.mapping
	s := p.beginTileRows(c.conditions)
	s.fresh = true // a tile may need one row or all
	s.add(p.function("ST_AsTWKB"), "(")
	if !p.hasSimpleType() {
		s.add(p.function("ST_ForceSFS"))
	}
	s.add("(")
	worldWidth := p.around()
	if c.keepsCRS() {
		p.convertible(s, p.searched())
	} else {
		worldWidth = geo.WorldWidth(geo.WebMercator)
		p.inMercator(s, c.stats.beyond)
	}
	s.add("), ", strconv.Itoa(decimalsFor(c.tile, worldWidth)), ")")
	if c.deferred {
		s.results = p.formats[:2]
	} else {
		p.addTileValues(s, c.tile)
	}
	p.addFrom(s)
	c.conditions.whereWith(s, func(s *statement) { p.overlaps(s, c.tile, c.stats) })
	return s
}

// decimalsFor returns the decimal places that resolve an eighth of a tile's unit, also where Web Mercator magnifies most.
func decimalsFor(t geo.Tile, worldWidth float64) int {
	// TWKB has no more
	const (
		stepsPerUnit = 8
		maxDecimals  = 7
	)
	degrees, _ := projection.Boxes(t.Box(0), geo.WGS84)
	latitude := max(-degrees[0].MinY, degrees[0].MaxY)
	unit := math.Ldexp(worldWidth/mvt.Extent, -t.Matrix) * math.Cos(latitude*math.Pi/180)
	return min(maxDecimals, int(math.Ceil(-math.Log10(unit/stepsPerUnit))))
}

// readValues reads the rows that a builder has retained. It applies the filters again, because rows may have changed.
func (c *coarseScan) readValues(ctx context.Context, builder *mvt.Builder, values map[string][]byte) error {
	var ids []string
	for record := range builder.Records {
		id, _ := record.(string)
		if _, listed := values[id]; !listed {
			values[id] = nil
			ids = append(ids, id)
		}
	}
	if len(ids) == 0 {
		return nil
	}
	list, err := c.conn.conn.TypeMap().Encode(pgtype.TextArrayOID, textFormat, ids, nil)
	if err != nil {
		return err
	}
	p := c.mapping
	s := p.beginTileRows(c.conditions)
	s.fresh = true
	s.add("NULL")
	p.addTileValues(s, c.tile)
	p.addFrom(s)
	c.conditions.whereWith(s, func(s *statement) {
		s.add(p.quoted(p.id), " = ANY (")
		s.bind(string(list), "::"+p.id.cast+"[]")
		s.add(")")
	})
	var packed []byte
	size := 0
	err = c.source.eachRow(ctx, c.conn, s, func(row [][]byte) error {
		packed = p.appendPacked(packed[:0], row)
		values[p.idText(row[0])] = bytes.Clone(packed)
		size += len(packed)
		if size > maxDeferredBytes {
			return errNotDeferrable
		}
		return nil
	})
	if err == nil && slices.ContainsFunc(ids, func(id string) bool { return values[id] == nil }) {
		return errNotDeferrable
	}
	return err
}
