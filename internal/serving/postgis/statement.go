package postgis

import (
	"encoding/binary"
	"math"
	"slices"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// statement is SQL text that is built step by step, with its bound values. Only three kinds of text get into it:
// constants of this package, quoted names from the database's system catalog, and numbers that are formatted here.
type statement struct {
	sql []byte
	// values are the bound values, in the format at the same index of formats. Their bytes are in scratch.
	values  [][]byte
	formats []int16
	scratch []byte
	// properties are those that a row has after its id and geometry.
	properties []property
	// results are the formats in which the columns are returned.
	results []int16
	// fresh asks the server for a plan for exactly these values. Otherwise a general plan is prepared and used again.
	fresh bool
	// hasSortKey says that the row's sort key follows the columns of the feature.
	hasSortKey bool
	// without adds a condition that is true for rows whose geometry cannot be converted. It is nil if no such row is
	// known.
	without func(*statement)
}

// The formats of values in PostgreSQL's protocol.
const (
	textFormat   = int16(pgx.TextFormatCode)
	binaryFormat = int16(pgx.BinaryFormatCode)
)

func newStatement() *statement {
	return &statement{
		sql: make([]byte, 0, 1024), values: make([][]byte, 0, 16), formats: make([]int16, 0, 16), scratch: make([]byte, 0, 384),
	}
}

func (s *statement) add(parts ...string) {
	for _, part := range parts {
		s.sql = append(s.sql, part...)
	}
}

// addPlaceholder adds the placeholder of the n-th bound value, counted from 1.
func (s *statement) addPlaceholder(n int) {
	s.sql = strconv.AppendInt(append(s.sql, '$'), int64(n), 10)
}

// bound adds the end of scratch as a value, and its placeholder with a cast to its type.
func (s *statement) bound(from int, format int16, cast string) {
	s.values = append(s.values, s.scratch[from:len(s.scratch):len(s.scratch)])
	s.formats = append(s.formats, format)
	s.addPlaceholder(len(s.values))
	s.add(cast)
}

// bind adds a value and its placeholder. The cast must fit the value's Go type; for a time it is ::date, ::timestamp or
// ::timestamptz.
func (s *statement) bind(value any, cast string) {
	from := len(s.scratch)
	format := binaryFormat
	switch v := value.(type) {
	case string:
		format = textFormat
		s.scratch = append(s.scratch, v...)
	case int64:
		s.scratch = binary.BigEndian.AppendUint64(s.scratch, uint64(v))
	case float64:
		s.scratch = binary.BigEndian.AppendUint64(s.scratch, math.Float64bits(v))
	case bool:
		b := byte(0)
		if v {
			b = 1
		}
		s.scratch = append(s.scratch, b)
	case time.Time:
		micros := v.UnixMicro() - epoch().UnixMicro()
		if cast == "::date" {
			const day = 24 * 60 * 60 * 1_000_000
			s.scratch = binary.BigEndian.AppendUint32(s.scratch, uint32(int32(math.Floor(float64(micros)/day))))
		} else {
			s.scratch = binary.BigEndian.AppendUint64(s.scratch, uint64(micros))
		}
	}
	s.bound(from, format, cast)
}

// bindBox adds a box as a geometry in the database's own format, so that the database does not build it again for each
// row. A box without width or height becomes a line, and one without both a point, because a polygon without an area
// would intersect nothing.
func (s *statement) bindBox(p *mapping, b geo.BBox, srid int) {
	const (
		pointWithSRID   = 0x20000001
		lineWithSRID    = 0x20000002
		polygonWithSRID = 0x20000003
	)
	numbers := []uint32{polygonWithSRID, uint32(srid), 1, 5}
	corners := []float64{b.MinX, b.MinY, b.MinX, b.MaxY, b.MaxX, b.MaxY, b.MaxX, b.MinY, b.MinX, b.MinY}
	switch {
	case b.MinX == b.MaxX && b.MinY == b.MaxY:
		numbers = []uint32{pointWithSRID, uint32(srid)}
		corners = []float64{b.MinX, b.MinY}
	case b.MinX == b.MaxX || b.MinY == b.MaxY:
		numbers = []uint32{lineWithSRID, uint32(srid), 2}
		corners = []float64{b.MinX, b.MinY, b.MaxX, b.MaxY}
	}
	from := len(s.scratch)
	out := append(s.scratch, 0) // big endian
	for _, n := range numbers {
		out = binary.BigEndian.AppendUint32(out, n)
	}
	for _, v := range corners {
		out = binary.BigEndian.AppendUint64(out, math.Float64bits(v))
	}
	s.scratch = out
	s.bound(from, binaryFormat, p.table.geometryCast)
}

// quote writes a name from the database's system catalog as an identifier.
func quote(names ...string) string { return pgx.Identifier(names).Sanitize() }

// rowName is the alias of the layer's table in statements. Every column is written with it, because a plain name in ORDER
// BY would mean the output column, which is the id as text.
const rowName = "t."

func (p *mapping) quoted(c *column) string { return c.quoted }

// function returns the name of a function of PostGIS with its schema.
func (p *mapping) function(name string) string { return p.table.functions + name }

// selectRows begins a statement that reads a layer's columns in the order that mapping.append expects.
func (p *mapping) selectRows(crs geo.CRS, c *conditions) *statement {
	s := newStatement()
	s.without = c.without
	p.addColumns(s, geo.Query{CRS: crs})
	p.addFrom(s)
	return s
}

// addColumns begins a SELECT of the id, the geometry and the properties that a query shows.
func (p *mapping) addColumns(s *statement, q geo.Query) {
	s.add("SELECT ", p.idForm.before, p.quoted(p.id), p.idForm.after, ", ")
	switch {
	case q.SkipGeometry:
		s.add("NULL", asText)
	case q.CRS.EPSG() == p.srid && !p.isMixed():
		s.add(p.shape())
	default:
		p.transformed(s, q.CRS.EPSG())
	}
	s.properties = p.properties
	if q.Columns != nil {
		s.properties = slices.DeleteFunc(slices.Clone(p.properties), func(one property) bool { return !q.Columns[one.column.name] })
	}
	for i := range s.properties {
		f := s.properties[i].form
		s.add(", ", f.before, p.quoted(s.properties[i].column), f.after)
	}
	s.results = p.formats[:s.width()]
}

// width returns the number of columns that a feature needs.
func (s *statement) width() int { return len(s.properties) + 2 }

func (p *mapping) addFrom(s *statement) { s.add(" FROM ", p.guard, p.table.quoted, " AS t") }

// shape returns SQL for a row's geometry in the type that PostGIS's functions expect. In a geography, a line between two points
// takes the shortest way, which can cross the antimeridian. After a cast to geometry, the same line would go around the whole
// earth. If longitudes from 0 to 360 make the shape narrower, the SQL converts them to that range.
func (p *mapping) shape() string {
	if p.isUnset() {
		return p.withSystem()
	}
	if !p.geometry.hasType("geography") {
		return p.quoted(p.geometry)
	}
	shape := p.quoted(p.geometry) + p.table.geometryCast
	if p.geometry.geometry == "Point" {
		return shape
	}
	wide := func(shape string) string {
		return p.function("ST_XMax") + "(" + shape + ") - " + p.function("ST_XMin") + "(" + shape + ")"
	}
	shifted := p.function("ST_ShiftLongitude") + "(" + shape + ")"
	return "(CASE WHEN " + wide(shape) + " > 180 AND " + wide(shifted) + " < " + wide(shape) + " THEN " + shifted + " ELSE " + shape + " END)"
}

// searched returns SQL for a row's geometry in the layer's system, as it is compared with areas.
func (p *mapping) searched() string {
	if !p.isMixed() {
		return p.shape()
	}
	shape := p.shape()
	srid := strconv.Itoa(p.srid)
	return "(CASE " + p.function("ST_SRID") + "(" + shape + ") WHEN " + srid + " THEN " + shape + " WHEN 0 THEN NULL ELSE " +
		p.function("ST_Transform") + "(" + shape + ", " + srid + ") END)"
}

// boxed returns SQL for a row's geometry as the operators of boxes compare it. They ignore reference systems, and an index on the
// column can only be used for the column itself.
func (p *mapping) boxed() string {
	if p.isUnset() && !p.isMixed() {
		return p.quoted(p.geometry)
	}
	return p.searched()
}

// hasSimpleType reports whether the column's type rules out curves and solids.
func (p *mapping) hasSimpleType() bool {
	switch p.geometry.geometry {
	case "Point", "LineString", "Polygon", "MultiPoint", "MultiLineString", "MultiPolygon":
		return true
	}
	return p.geometry.hasType("geography")
}

// simple returns SQL that turns curves into lines and solids into polygons, which several functions of PostGIS need.
func (p *mapping) simple(shape string) string {
	if p.hasSimpleType() {
		return shape
	}
	return p.function("ST_ForceSFS") + "(" + shape + ")"
}

// onMap returns SQL for a geometry in which the parts beyond the antimeridian are cut off and moved to the other side of the
// map.
func (p *mapping) onMap(shape string, srid int) string {
	worldWidth := strconv.FormatFloat(geo.WorldWidth(srid), 'f', -1, 64)
	half := strconv.FormatFloat(geo.WorldWidth(srid)/2, 'f', -1, 64)
	shape = p.simple(shape)
	for range max(1, p.wraps.Load()) {
		shape = p.function("ST_WrapX") + "(" + p.function("ST_WrapX") + "(" + shape + ", " + half + ", -" + worldWidth + "), -" + half + ", " + worldWidth + ")"
	}
	return shape
}

// transformed adds a row's geometry in another reference system.
func (p *mapping) transformed(s *statement, srid int) { p.convertible(s, p.converted(srid)) }

// converted returns SQL for a row's geometry in another reference system. A line or an area across the antimeridian stays in one
// piece, as it does in the other sources.
func (p *mapping) converted(srid int) string {
	direct := p.function("ST_Transform") + "(" + p.shape() + ", " + strconv.Itoa(srid) + ")"
	if !p.folds(srid) || p.isMixed() || p.wraps.Load() == 0 {
		return direct
	}
	if p.srid == geo.WGS84 || p.srid == geo.WebMercator {
		return p.unfolded(p.shape(), p.srid, srid)
	}
	degrees := p.inDegreesWhole()
	if srid == geo.WGS84 {
		return degrees
	}
	return p.unfolded(degrees, geo.WGS84, srid)
}

// folds reports whether ST_Transform would move parts of a geometry to the other side of the map, if it continues beyond the
// antimeridian.
func (p *mapping) folds(srid int) bool {
	return p.geometry.geometry != "Point" && p.srid != srid && geo.WorldWidth(srid) > 0
}

// unfolded returns SQL that converts a geometry between WGS 84 and Web Mercator. ST_Transform moves each position beyond the
// antimeridian to the other side of the map, so that an area would go around the whole earth. Such a geometry is therefore moved
// to Greenwich and back, by whole degrees: they are equally long everywhere in both systems.
func (p *mapping) unfolded(shape string, from, to int) string {
	number := func(v float64) string { return strconv.FormatFloat(v, 'f', -1, 64) }
	half := number(geo.WorldWidth(from) / 2)
	degree := number(geo.WorldWidth(from) / 360)
	there := number(geo.WorldWidth(to) / 360)
	west := p.function("ST_XMin") + "(g)"
	east := p.function("ST_XMax") + "(g)"
	convert := func(g string) string { return p.function("ST_Transform") + "(" + g + ", " + strconv.Itoa(to) + ")" }
	move := func(g, by string) string { return p.function("ST_Translate") + "(" + g + ", " + by + ", 0)" }
	return "(SELECT CASE WHEN (" + west + " < -" + half + " OR " + east + " > " + half + ") AND " + east + " - " + west + " <= 2*" + half + " THEN " +
		"(SELECT " + move(convert(move("g", "-away*"+degree)), "away*"+there) +
		" FROM (SELECT pg_catalog.round((" + west + " + " + east + ")/2/" + degree + ") AS away) a) ELSE " + convert("g") + " END FROM (SELECT " + shape + " AS g) g)"
}

// compared adds a row's geometry in the system of an area with which it is compared.
func (p *mapping) compared(s *statement, srid int) {
	if srid == geo.WGS84 && (p.crossesElsewhere() || p.goesOn()) {
		p.convertible(s, p.simple(p.inDegreesWhole()))
		return
	}
	p.convertible(s, p.simple(p.converted(srid)))
}

// goesOn reports whether the table's system is one such as New Zealand's, whose eastings go on beyond the antimeridian, and has
// geometries there.
func (p *mapping) goesOn() bool {
	return p.geometry.geometry != "Point" && geo.WorldWidth(p.srid) == 0 && p.wraps.Load() > 0
}

// inDegreesWhole returns SQL for a geometry in WGS 84 that stays in one piece at the antimeridian.
func (p *mapping) inDegreesWhole() string {
	if !p.goesOn() {
		return p.unwrapped()
	}
	if p.pole != 0 {
		return p.polarInDegrees()
	}
	wide := func(g string) string {
		return p.function("ST_XMax") + "(" + g + ") - " + p.function("ST_XMin") + "(" + g + ")"
	}
	shifted := p.function("ST_ShiftLongitude") + "(" + p.simple("g") + ")"
	return "(SELECT CASE WHEN " + wide("g") + " > 180 AND " + wide(shifted) + " < " + wide("g") + " THEN " + shifted + " ELSE g END FROM (SELECT " +
		p.function("ST_Transform") + "(" + p.searched() + ", " + strconv.Itoa(geo.WGS84) + ") AS g OFFSET 0) g)"
}

// crossesElsewhere reports whether geometries can cross the antimeridian of WGS 84 when they are converted from their own
// degrees.
func (p *mapping) crossesElsewhere() bool {
	return p.srid != geo.WGS84 && geo.IsInDegrees(p.srid) && p.wraps.Load() > 0
}

// unwrapped returns SQL for a geometry in WGS 84 that is as wide as before. ST_Transform moves the part beyond the
// antimeridian to the other side, so that an area would go around the whole earth.
func (p *mapping) unwrapped() string {
	shape := p.searched()
	converted := p.function("ST_Transform") + "(" + shape + ", " + strconv.Itoa(geo.WGS84) + ")"
	wide := func(shape string) string {
		return p.function("ST_XMax") + "(" + shape + ") - " + p.function("ST_XMin") + "(" + shape + ")"
	}
	return "(CASE WHEN " + wide(converted) + " > 180 + " + wide(shape) + " THEN " + p.function("ST_ShiftLongitude") + "(" + p.simple(converted) + ") ELSE " + converted + " END)"
}

// convertible adds SQL that converts a row's geometry. Those that are known not to be convertible become null, because they
// would make the whole statement fail.
func (p *mapping) convertible(s *statement, converted string) {
	if s.without == nil {
		s.add(converted)
		return
	}
	s.add("(CASE WHEN ")
	s.without(s)
	s.add(" THEN NULL ELSE ", converted, " END)")
}

// selectPage reads one row more than the page has, to find out whether another one follows. For a small table each row
// also contains the number of matching rows, because counting takes less time than another round trip. That is not so if
// a filter has areas: a few large geometries can take seconds to compare, and a page with all matches needs no count.
func (p *mapping) selectPage(q geo.Query, c *conditions) *statement {
	s := newStatement()
	s.without = c.without
	p.addColumns(s, q)
	comparesAreas := q.Where != nil && q.Where.HasAreas()
	if p.table.small && !comparesAreas {
		s.results = p.formats[:s.width()+1]
		s.add(", (SELECT count(*)")
		p.addFrom(s)
		c.where(s)
		s.add(")")
	}
	p.addFrom(s)
	c.where(s)
	c.within(s)
	s.add(" ORDER BY ")
	p.orderByID(s, "")
	s.add(" LIMIT ")
	s.bind(int64(q.Limit)+1, "::int8")
	if q.Offset > 0 {
		s.add(" OFFSET ")
		s.bind(int64(q.Offset), "::int8")
	}
	s.fresh = c.fresh
	return s
}

// selectCount counts the rows that meet the conditions.
func (p *mapping) selectCount(c *conditions) *statement {
	s := newStatement()
	s.without = c.without
	s.add("SELECT count(*)")
	s.results = p.formats[:1]
	p.addFrom(s)
	c.where(s)
	s.fresh = c.fresh
	return s
}
