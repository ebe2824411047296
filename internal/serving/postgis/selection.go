package postgis

import (
	"encoding/hex"
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode/utf8"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/projection"
	"github.com/honua-io/honua-gitops/internal/geo/wkb"
)

// selected adds a filter. Its statement is only prepared if the filter consists of parameters of a request, because few
// other filters occur twice.
func (c *conditions) selected(p *mapping, filter *cql.Filter, known columnStats, prefilter bool) {
	converted, _ := projection.Filter(filter, p.srid)
	if worldWidth := geo.WorldWidth(converted.EPSG); worldWidth > 0 {
		converted = converted.Around(worldWidth, known.wraps)
	}
	c.fresh = c.fresh || !isPlain(filter.Root)
	c.add(func(s *statement) { (&selection{s, p, converted.EPSG, prefilter}).add(converted.Root) })
}

// isPlain reports whether a filter only asks for certain values and for an interval, as the parameters of requests do.
func isPlain(node cql.Node) bool {
	switch n := node.(type) {
	case cql.All:
		return !slices.ContainsFunc(n, func(part cql.Node) bool { return !isPlain(part) })
	case *cql.Comparison:
		return n.Operator == cql.Equal
	case *cql.During:
		return true
	}
	return false
}

// foreignAreas returns the system into which rows are converted to compare them with a filter's areas, or false if they
// are compared without conversion.
func (p *mapping) foreignAreas(filter *cql.Filter) (int, bool) {
	if filter == nil {
		return 0, false
	}
	_, direct := projection.Filter(filter, p.srid)
	return filter.EPSG, !direct
}

// selection writes a filter as SQL.
type selection struct {
	*statement

	mapping   *mapping
	epsg      int // system of the areas
	prefilter bool
}

func (s *selection) add(node cql.Node) {
	switch n := node.(type) {
	case cql.All:
		s.join(n, " AND ", "true")
	case cql.Any:
		s.join(n, " OR ", "false")
	case *cql.Among:
		s.add(n.Spread())
	case *cql.Comparison:
		s.compare(n)
	case *cql.FoldedComparison:
		s.compareFolded(n)
	case *cql.Match:
		s.match(n)
	case *cql.Presence:
		s.present(n)
	case *cql.During:
		s.during(n)
	case *cql.Intersects:
		s.meet(n)
	}
}

// during compares a time with an interval. A date stands for its whole day in UTC.
func (s *selection) during(n *cql.During) {
	column := s.mapping.filtered(n.Property)
	if column == nil || !column.isTime() {
		s.statement.add("false")
		return
	}
	name := s.mapping.quoted(column)
	cast := "::" + column.typeName
	shown := column.shown(name)
	s.statement.add(map[bool]string{false: "(" + name + " IS NULL OR NOT (" + shown + ") OR (true", true: "(" + shown + " AND NOT (true"}[n.Not])
	if !n.From.IsZero() {
		s.statement.add(" AND ", name, " >= ")
		s.bind(column.notBefore(n.From.UTC()), cast)
	}
	if !n.To.IsZero() {
		s.statement.add(" AND ", name, " <= ")
		s.bind(n.To.UTC(), cast)
	}
	s.statement.add("))")
}

func (s *selection) join(nodes []cql.Node, operator, none string) {
	if len(nodes) == 0 {
		s.statement.add(none)
		return
	}
	s.statement.add("(")
	for i, node := range nodes {
		if i > 0 {
			s.statement.add(operator)
		}
		s.add(node)
	}
	s.statement.add(")")
}

// byCodePoint makes texts compare as in the other sources, whatever the language of the database is.
const byCodePoint = ` COLLATE pg_catalog."C"`

func (s *selection) compare(n *cql.Comparison) {
	column := s.mapping.filtered(n.Property)
	if column == nil {
		s.statement.add("false")
		return
	}
	operator := " " + string(n.Operator) + " "
	name := s.mapping.quoted(column)
	if text, isText := n.Value.(string); isText {
		if column.hasType("bool") || column.isNumber() || strings.ContainsRune(text, 0) || !utf8.ValidString(text) { // PostgreSQL cannot store such a text there
			s.statement.add("false")
			return
		}
		if column.hasType("bpchar") {
			text = strings.TrimRight(text, " ") // the column's values also lose trailing spaces when they become texts
		}
		if !s.mapping.table.encoding.holds(text) {
			s.compareBytes(func() { s.text(column, n.Type) }, operator, text)
			return
		}
		s.statement.add("(")
		if n.Operator == cql.Equal { // the first comparison can use an index on the column, the second one ignores the column's collation
			if left, cast, bound, ok := comparison(column, text); ok && left == "" {
				s.statement.add(name, " = ")
				s.bind(bound, cast)
				s.statement.add(" AND ")
			}
		}
		s.text(column, n.Type)
		s.statement.add(operator)
		s.bind(text, "::text")
		s.statement.add(")")
		return
	}
	left, cast, bound, ok := comparison(column, n.Value)
	if at, isTime := n.Value.(time.Time); isTime && n.Type == "datetime" && column.hasType("date") {
		left = "::pg_catalog.timestamp"
		cast = "::timestamp"
		bound = at
	}
	if column.hasType("float4") { // compare the shown value, which is 0.1 and not 0.10000000149
		number, isNumber := floatOf(n.Value)
		left = asText + "::pg_catalog.float8"
		cast = "::float8"
		bound = number
		ok = isNumber
	}
	if !ok {
		s.statement.add("false")
		return
	}
	s.statement.add("(", name, left, operator)
	s.bind(bound, cast)
	if shown := column.shown(name); shown != "" {
		s.statement.add(" AND ", shown)
	}
	s.statement.add(")")
}

// compareBytes compares in UTF-8, with a text that the database's encoding cannot hold. left adds the other side.
func (s *selection) compareBytes(left func(), operator, text string) {
	s.statement.add("pg_catalog.convert_to(")
	left()
	s.statement.add(", 'UTF8')", operator)
	s.bind(`\x`+hex.EncodeToString([]byte(text)), "::pg_catalog.bytea")
}

// floatOf returns a number as a float64, or false for any other value.
func floatOf(value any) (float64, bool) {
	switch v := value.(type) {
	case int64:
		return float64(v), true
	case float64:
		return v, true
	case json.Number:
		rounded, err := v.Float64()
		return rounded, err == nil
	}
	return 0, false
}

// text adds a column as a text.
func (s *selection) text(column *column, propertyType string) {
	if propertyType == "uuid" {
		s.statement.add("pg_catalog.lower(", s.mapping.quoted(column), asText, byCodePoint, ")")
		return
	}
	s.statement.add(s.mapping.quoted(column), asText, byCodePoint)
}

// shown returns an SQL condition that is false for values that JSON cannot represent and that features therefore show as
// null. It returns "" if the type has no such values.
func (c *column) shown(name string) string {
	switch {
	case c.isTime():
		cast := "::pg_catalog." + c.typeName
		return name + " >= '0001-01-01 00:00:00+00 BC'" + cast + " AND " + name + " < '10000-01-01 00:00:00+00'" + cast
	case c.hasType("float4", "float8", "numeric"):
		return name + asText + " NOT IN ('NaN', 'Infinity', '-Infinity')"
	}
	return ""
}

func (s *selection) compareFolded(n *cql.FoldedComparison) {
	column := s.mapping.filtered(n.Property)
	if column == nil {
		s.statement.add("false")
		return
	}
	encoding := s.mapping.table.encoding
	from, to, replacements := encoding.translation(n.Translation())
	folded := func() {
		s.statement.add(strings.Repeat("pg_catalog.replace(", len(replacements)), "pg_catalog.translate(")
		s.text(column, n.Type)
		for _, pair := range append([][2]string{{from, to}}, replacements...) {
			s.statement.add(", ")
			s.bind(pair[0], "::text")
			s.statement.add(", ")
			s.bind(pair[1], "::text")
			s.statement.add(")")
		}
	}
	operator := " " + string(n.Operator) + " "
	if !encoding.holds(n.Value) {
		s.compareBytes(folded, operator, n.Value)
		return
	}
	folded()
	s.statement.add(operator)
	s.bind(n.Value, "::text")
}

func (s *selection) match(n *cql.Match) {
	column := s.mapping.filtered(n.Property)
	if column == nil {
		s.statement.add("false")
		return
	}
	encoding := s.mapping.table.encoding
	pattern, possible := n.Pattern.RegexpWithin(encoding.has)
	if !possible {
		s.statement.add("(", s.mapping.quoted(column), " IS NOT NULL AND ", strconv.FormatBool(n.Not), ")")
		return
	}
	s.text(column, n.Type)
	if n.Pattern.Folded() {
		s.statement.add([]string{" ~ ", " !~ "}[btoi(n.Not)])
		s.bind(pattern, "::text")
		return
	}
	if n.Not {
		s.statement.add(" NOT")
	}
	s.statement.add(" LIKE ")
	s.bind(n.Pattern.Like(), "::text")
}

func (s *selection) present(n *cql.Presence) {
	column := s.mapping.geometry
	if n.Property != "" {
		column = s.mapping.filtered(n.Property)
	}
	if column == nil {
		s.statement.add(strconv.FormatBool(!n.Not))
		return
	}
	name := s.mapping.quoted(column)
	shown := column.shown(name)
	if s.mapping.declared(column) == "string" { // every value can be shown as text
		shown = ""
	}
	switch {
	case n.Not && shown != "":
		s.statement.add("(", name, " IS NOT NULL AND ", shown, ")")
	case n.Not:
		s.statement.add(name, " IS NOT NULL")
	case shown != "":
		s.statement.add("(", name, " IS NULL OR NOT (", shown, "))")
	default:
		s.statement.add(name, " IS NULL")
	}
}

// declared returns the property type with which features show a column, or would show it if it were listed.
func (p *mapping) declared(c *column) string {
	for i := range p.properties {
		if p.properties[i].column == c {
			return p.properties[i].declared
		}
	}
	return c.natural()
}

func (s *selection) meet(n *cql.Intersects) {
	if n.Not {
		s.statement.add("(", s.mapping.quoted(s.mapping.geometry), " IS NOT NULL AND NOT ")
		defer s.statement.add(")")
	}
	box := n.Area.Bound()
	part := geo.BBox{MinX: box.Min[0], MinY: box.Min[1], MaxX: box.Max[0], MaxY: box.Max[1], SRID: s.epsg}
	_, isBox := n.Area.(orb.Bound)
	s.statement.add("(")
	defer s.statement.add(")")
	if s.epsg == s.mapping.srid {
		if isBox {
			s.mapping.meetsDirectly(s.statement, part)
			return
		}
		if !s.mapping.hasSimpleType() { // the conversion below hides the column from its index
			s.mapping.overlap(s.statement, []geo.BBox{part})
			s.statement.add(" AND ")
		}
		s.statement.add(s.mapping.function("ST_Intersects"), "(", s.mapping.simple(s.mapping.searched()), ", ")
		s.area(n.Area)
		s.statement.add(")")
		return
	}
	if s.prefilter && !n.Not && s.epsg == geo.WGS84 && s.mapping.canNarrow(part) {
		s.mapping.near(s.statement, part)
		s.statement.add(" AND ")
	}
	s.statement.add(s.mapping.function("ST_Intersects"), "(")
	s.mapping.compared(s.statement, s.epsg)
	s.statement.add(", ")
	if isBox {
		s.bindBox(s.mapping, part, s.epsg)
	} else {
		s.area(n.Area)
	}
	s.statement.add(")")
}

// area adds a geometry in the system of the filter.
func (s *selection) area(area orb.Geometry) {
	encoded, err := wkb.Encode(area)
	if err != nil { // not reached, because points, lines and polygons can be encoded
		s.statement.add("NULL")
		return
	}
	from := len(s.scratch)
	s.scratch = append(s.scratch, encoded...)
	s.statement.add(s.mapping.function("ST_SetSRID"), "(")
	s.bound(from, binaryFormat, s.mapping.table.geometryCast)
	s.statement.add(", ", strconv.Itoa(s.epsg), ")")
}
