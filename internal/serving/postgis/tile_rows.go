package postgis

import (
	"bytes"
	"context"
	"encoding/binary"
	"encoding/json"
	"hash/fnv"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
	"github.com/honua-io/honua-gitops/internal/network/admission"
)

// selectTileRows reads rows, in WGS 84 if that is the table's system, and otherwise in Web Mercator. A process of the database
// needs 20 ms for its first conversion. The hash of each row follows unless it can be computed from its id.
func (p *mapping) selectTileRows(t geo.Tile, c *conditions, known columnStats) *statement {
	s := p.beginTileRows(c)
	if p.srid == geo.WGS84 {
		s.add(p.drawn(known.beyond))
	} else {
		p.inMercator(s, known.beyond)
	}
	p.addTileValues(s, t)
	if !p.hasWholeIDs() {
		s.results = p.formats
		s.add(", ", p.hash())
	}
	p.addFrom(s)
	c.where(s)
	return s
}

// beginTileRows returns a statement that ends before the geometry.
func (p *mapping) beginTileRows(c *conditions) *statement {
	s := newStatement()
	s.without = c.without
	s.fresh = c.fresh
	s.results = p.formats[:p.width()]
	s.add("SELECT ", p.idForm.before, p.quoted(p.id), p.idForm.after, ", ")
	return s
}

// addTileValues adds the properties, with NULL for those that the tile does not show.
func (p *mapping) addTileValues(s *statement, t geo.Tile) {
	for _, one := range p.properties {
		if one.isIn(t) {
			s.add(", ", one.form.before, p.quoted(one.column), one.form.after)
		} else {
			s.add(", NULL")
		}
	}
}

func (p property) isIn(t geo.Tile) bool { return t.Columns == nil || t.Columns[p.column.name] }

// drawRows streams the rows of selectTileRows into a tile. ST_AsMVT would take longer, and cannot generalise.
func (s *source) drawRows(ctx context.Context, conn *session, p *mapping, t geo.Tile, st *statement) ([]byte, error) {
	// Points are rounded as in the point cache, so that a tile is the same with and without it.
	rounded := p.geometry.geometry == "Point" && (p.srid == geo.WGS84 || p.srid == geo.WebMercator) && t.Matrix <= mvt.FinestMatrix
	var row [][]byte
	source := p.tileSource(&row)
	source.Degrees = p.srid == geo.WGS84 && !rounded
	builder := mvt.NewBuilder(t, source)
	err := s.eachRow(ctx, conn, st, func(next [][]byte) error {
		row = next
		if !rounded {
			geometry, _ := wkb.Decode(row[1]) // nil if features show no geometry either
			builder.Add(p.tileKey(row[0]), geometry)
		} else if at, onMap := p.roundedPoint(row[1]); onMap {
			builder.AddPoints(p.tileKey(row[0]), at)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	return encodeTile(ctx, builder)
}

// encodeTile finishes a tile. That can take long and needs no database, so it takes one of the readers' slots.
func encodeTile(ctx context.Context, builder *mvt.Builder) (tile []byte, err error) {
	err = admission.Compute(ctx, func() error {
		tile, err = builder.Bytes(ctx)
		return err
	})
	return tile, err
}

// eachRow visits the rows of a statement until the first error.
func (s *source) eachRow(ctx context.Context, conn *session, st *statement, visit func(row [][]byte) error) error {
	answer, err := conn.run(ctx, st)
	if err != nil {
		return s.classify(ctx, err)
	}
	for err == nil && answer.NextRow() {
		admission.PaceLong(ctx)
		err = visit(answer.Values())
	}
	if err := answer.Close(); err != nil {
		st.forget(ctx, conn)
		return s.classify(ctx, err)
	}
	return err
}

// tileSource describes rows to a tile builder. current points to the row that is being added.
func (p *mapping) tileSource(current *[][]byte) mvt.Source {
	var packed []byte
	return mvt.Source{
		Describe: p.tileDescriber(),
		Retain: func() (any, int) {
			packed = p.appendPacked(packed[:0], *current)
			return bytes.Clone(packed), len(packed)
		},
	}
}

func (p *mapping) roundedPoint(geometry []byte) (at orb.Point, onMap bool) {
	x, y, ok := wkb.Point(geometry)
	if !ok {
		return at, false
	}
	return mvt.Rounded(p.shares(x, y))
}

// tileKey orders the features of a tile by their ids, or by hashes of those, whichever query plan found them.
func (p *mapping) tileKey(id []byte) uint64 {
	if p.hasWholeIDs() {
		return uint64(integerOf(id))
	}
	hash := fnv.New64a()
	_, _ = hash.Write(id) // writing to a hash never fails
	return hash.Sum64()
}

// integerOf reads an integer in the binary format. NULL is 0.
func integerOf(raw []byte) int64 {
	switch len(raw) {
	case 2:
		return int64(int16(binary.BigEndian.Uint16(raw)))
	case 4:
		return int64(int32(binary.BigEndian.Uint32(raw)))
	case 8:
		return int64(binary.BigEndian.Uint64(raw))
	}
	return 0
}

// appendPacked appends the id and the properties of a row, each after its length plus one. NULL is 0.
func (p *mapping) appendPacked(packed []byte, row [][]byte) []byte {
	for i, value := range row[:p.width()] {
		switch {
		case i == 1: // the geometry
		case value == nil:
			packed = append(packed, 0)
		default:
			packed = append(binary.AppendUvarint(packed, uint64(len(value))+1), value...)
		}
	}
	return packed
}

// unpack reads the next value of a packed row.
func unpack(packed []byte) (value, rest []byte) {
	length, n := binary.Uvarint(packed)
	rest = packed[n:]
	if length == 0 {
		return nil, rest
	}
	return rest[:length-1], rest[length-1:]
}

// tileDescriber returns an mvt.Source.Describe for packed rows.
func (p *mapping) tileDescriber() func(*mvt.Tile, uint64, any) any {
	var text []byte
	return func(tile *mvt.Tile, _ uint64, record any) any {
		packed, _ := record.([]byte)
		id, packed := unpack(packed)
		for i := range p.properties {
			var value []byte
			value, packed = unpack(packed)
			if value != nil {
				text = p.properties[i].form.write(text[:0], value)
				tile.Tag(p.properties[i].column.name, tagOf(text))
			}
		}
		if id == nil {
			return nil
		}
		text = p.idForm.write(text[:0], id)
		return tagOf(text)
	}
}

// tagOf returns a value of JSON as it is in tiles, which have neither null nor lists nor objects.
func tagOf(text []byte) any {
	switch text[0] {
	case 'n':
		return nil
	case 't', 'f':
		return text[0] == 't'
	case '{', '[':
		return string(text)
	case '"':
		if !bytes.ContainsRune(text, '\\') {
			return string(text[1 : len(text)-1])
		}
		var value string
		_ = json.Unmarshal(text, &value) // this package has written the text, or the database
		return value
	}
	number, _ := cql.ParseNumber(string(text))
	return number
}
