package postgis

import (
	"bytes"
	"context"
	"encoding/json"

	"github.com/jackc/pgx/v5/pgxpool"
	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// selectPoints reads points, in WGS 84 if that is the table's system, and otherwise in Web Mercator. A process of the database
// needs 20 ms for its first conversion. The hash of each row follows unless it can be computed from its id.
func (p *plan) selectPoints(c *conditions, known columnStats, limit int) *statement {
	s := newStatement()
	s.without, s.fresh, s.results = c.without, c.fresh, p.formats[:p.width()]
	s.add("SELECT ", p.idForm.before, p.quoted(p.id), p.idForm.after, ", ")
	if p.srid == geo.WGS84 {
		s.add(p.drawn(known.beyond))
	} else {
		p.inMercator(s, known.beyond)
	}
	for i := range p.properties {
		f := p.properties[i].form
		s.add(", ", f.before, p.quoted(p.properties[i].column), f.after)
	}
	if !p.hasWholeIDs() {
		s.results = p.formats
		s.add(", ", p.hash())
	}
	p.addFrom(s)
	c.where(s)
	s.add(" LIMIT ")
	s.bind(int64(limit), "::int8")
	return s
}

// points reads the rows of a tile that only has points, and encodes the tile in this process. PostGIS could encode it with
// ST_AsMVT, but that takes several times as long as all other steps together.
func (s *source) points(ctx context.Context, conn *pgxpool.Conn, p *plan, t geo.Tile, st *statement) ([]byte, error) {
	answer, err := st.run(ctx, conn, s.shared.Load())
	if err != nil {
		return nil, s.classify(ctx, err)
	}
	tile := mvt.New(t)
	toMercator, _ := projection.Between(geo.WGS84, geo.WebMercator)
	var text []byte
	for answer.NextRow() {
		row := answer.Values()
		x, y, ok := wkb.Point(row[1])
		if !ok {
			continue // features show no geometry either
		}
		if p.srid == geo.WGS84 {
			x, y = toMercator(x, y)
		}
		text = p.addPoint(tile, row, orb.Point{x, y}, text)
	}
	if err := answer.Close(); err != nil {
		st.forget(ctx, conn)
		return nil, s.classify(ctx, err)
	}
	return tile.Bytes(), nil
}

// addPoint adds a row to a tile. It uses text as a buffer, and returns it.
func (p *plan) addPoint(tile *mvt.Tile, row [][]byte, at orb.Point, text []byte) []byte {
	for i, shown := range p.properties {
		if raw := row[i+2]; raw != nil {
			text = shown.form.write(text[:0], raw)
			tile.Tag(shown.column.name, tagOf(text))
		}
	}
	var id any
	if row[0] != nil {
		text = p.idForm.write(text[:0], row[0])
		id = tagOf(text)
	}
	tile.Add(id, at)
	return text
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
