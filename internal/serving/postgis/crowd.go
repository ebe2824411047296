package postgis

import (
	"context"
	"encoding/binary"
	"math"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
)

// maxPoints is the largest number of points that this program reads to choose from them. That takes half as long as if the
// database grouped them, but more points would need too much memory.
const maxPoints = 1 << 16

// crowd returns a condition for the points that a tile shows if more than its limit overlap it, otherwise nil. It chooses
// them as mvt.Crowd does.
func (s *source) crowd(ctx context.Context, conn *session, p *mapping, t geo.Tile, c *conditions) (func(*statement), error) {
	if p.geometry.geometry != "Point" {
		return nil, nil
	}
	all, read, err := s.readPoints(ctx, conn, p, t, p.selectCoordinates(c))
	if err != nil || (len(all) <= t.Limit && read <= maxPoints) {
		return nil, err
	}
	if read <= maxPoints {
		return p.among(mvt.OnePerSpot(mvt.InMortonOrder(all), max(1, t.Limit)), p.hasKeys()), nil
	}
	// The database finds one row for each pixel, because that can be far fewer than the table has.
	small, _, err := s.readPoints(ctx, conn, nil, t, p.selectPixels(t, c))
	if err != nil {
		return nil, err
	}
	return p.among(mvt.OnePerSpot(mvt.InMortonOrder(small), max(1, t.Limit)), false), nil
}

func (p *mapping) hasWholeIDs() bool { return p.id.hasType("int2", "int4", "int8") }

// hasKeys reports whether an index finds rows by whole numbers as their ids.
func (p *mapping) hasKeys() bool { return p.key() != "" && p.hasWholeIDs() }

// among returns the condition that a row is one of the chosen ones, which have their keys or hashes as Key.
func (p *mapping) among(chosen []mvt.Small, byKey bool) func(*statement) {
	var list strings.Builder
	for i, one := range chosen {
		list.WriteString([]string{"{", ","}[min(i, 1)])
		if byKey {
			list.WriteString(strconv.FormatInt(int64(one.Key), 10))
		} else {
			list.WriteString(strconv.FormatUint(uint64(one.Hash), 10))
		}
	}
	return func(s *statement) {
		switch {
		case list.Len() == 0:
			s.add("false")
			return
		case byKey:
			s.add(p.quoted(p.id), " = ANY (")
			s.bind(list.String()+"}", "::int8[]")
			s.add(")")
			return
		}
		s.add(p.hash(), " IN (SELECT pg_catalog.unnest(")
		s.bind(list.String()+"}", "::int8[]")
		s.add("))")
	}
}

// hash returns SQL for a number of 32 bits that spreads the rows evenly. For whole numbers as ids, it is that of hashOf.
func (p *mapping) hash() string {
	if p.hasWholeIDs() {
		return "((coalesce(" + p.quoted(p.id) + ", 0)::pg_catalog.int8 & 2147483647) * 2654435769 & 4294967295)"
	}
	return "(pg_catalog.hashtext(coalesce(" + p.quoted(p.id) + asText + ", ''))::pg_catalog.int8 & 4294967295)"
}

func hashOf(id int64) uint32 { return uint32((id & (1<<31 - 1)) * 2654435769) }

// around returns the width of the map of the world in the units of the table's system, roughly if that is not a map of the world.
func (p *mapping) around() float64 {
	if worldWidth := geo.WorldWidth(p.srid); worldWidth > 0 {
		return worldWidth
	}
	return geo.WorldWidth(geo.WebMercator)
}

// pixel returns the size of a pixel in the same units.
func (p *mapping) pixel(t geo.Tile) float64 { return p.around() / float64(int(mvt.Pixels)<<t.Matrix) }

// shares returns how far a point of the table's system is from the centre of the map of the world to the east and to the north,
// as shares of the whole map. Other systems than those of the whole world have a map of their own.
func (p *mapping) shares(x, y float64) (east, north float64) {
	if geo.IsInDegrees(p.srid) {
		const radian = math.Pi / 180
		sine := math.Sin(max(-89, min(89, y)) * radian)
		y = math.Log((1+sine)/(1-sine)) / 2 / radian
	}
	return x / p.around(), y / p.around()
}

// selectCoordinates finds points with their coordinates in the table's system, and with their ids or the hashes of those.
func (p *mapping) selectCoordinates(c *conditions) *statement {
	s := newStatement()
	s.without = c.without
	s.fresh = c.fresh
	s.results = []int16{binaryFormat, binaryFormat, binaryFormat}
	shape := p.searched()
	s.add("SELECT ", p.function("ST_X"), "(", shape, "), ", p.function("ST_Y"), "(", shape, "), ")
	if p.hasWholeIDs() {
		s.add("coalesce(", p.quoted(p.id), ", 0)::pg_catalog.int8")
	} else {
		s.add(p.hash())
	}
	p.addFrom(s)
	c.where(s)
	p.convertibleOnly(s)
	s.add(" LIMIT ")
	s.bind(int64(maxPoints+1), "::int8")
	return s
}

// selectPixels finds the first point of each pixel, with the share of the map at which its pixel begins; see shares.
func (p *mapping) selectPixels(t geo.Tile, c *conditions) *statement {
	s := newStatement()
	s.without = c.without
	s.fresh = c.fresh
	s.results = []int16{binaryFormat, binaryFormat, binaryFormat}
	shape := p.searched()
	x := p.function("ST_X") + "(" + shape + ")"
	y := p.function("ST_Y") + "(" + shape + ")"
	if geo.IsInDegrees(p.srid) { // as in shares, and exactly 0 on the equator, too, because many points are there
		sine := "pg_catalog.sin(pg_catalog.radians(greatest(-89, least(89, " + y + "))))"
		y = "pg_catalog.degrees(pg_catalog.ln((1 + " + sine + ")/(1 - " + sine + ")))/2"
	}
	s.add("SELECT pg_catalog.floor(", x, "/")
	s.bind(p.pixel(t), "::float8")
	s.add(")/")
	s.bind(float64(int(mvt.Pixels)<<t.Matrix), "::float8")
	s.add(", pg_catalog.floor(", y, "/")
	s.addPlaceholder(len(s.values) - 1)
	s.add("::float8)/")
	s.addPlaceholder(len(s.values))
	s.add("::float8, min(", p.hash(), ")")
	p.addFrom(s)
	c.where(s)
	p.convertibleOnly(s)
	s.add(" GROUP BY 1, 2")
	return s
}

// convertibleOnly adds the condition that a row's geometry can be converted.
func (p *mapping) convertibleOnly(s *statement) {
	if s.without != nil {
		s.add(" AND NOT (")
		s.without(s)
		s.add(")")
	}
}

// readPoints reads the rows of selectCoordinates for a mapping, or of selectPixels if that is nil. It returns their number too, because not
// all of them are on the map.
func (s *source) readPoints(ctx context.Context, conn *session, p *mapping, t geo.Tile, st *statement) (small []mvt.Small, read int, err error) {
	err = s.eachRow(ctx, conn, st, func(row [][]byte) error {
		read++
		if row[0] == nil || row[1] == nil {
			return nil // an empty geometry
		}
		x := math.Float64frombits(binary.BigEndian.Uint64(row[0]))
		y := math.Float64frombits(binary.BigEndian.Uint64(row[1]))
		if math.IsNaN(x-x) || math.IsNaN(y-y) {
			return nil // it is not on the map
		}
		key := binary.BigEndian.Uint64(row[2])
		hash := uint32(key)
		if p != nil {
			x, y = p.shares(x, y)
			if p.hasWholeIDs() {
				hash = hashOf(int64(key))
			}
		}
		small = append(small, mvt.Small{Place: mvt.MortonCodeIn(t, x, y), Hash: hash, Key: key})
		return nil
	})
	return small, read, err
}
