package postgis

import (
	"slices"
	"strings"
	"testing"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
	"github.com/honua-io/honua-gitops/internal/model"
)

// The systems of these tests: degrees of another datum, metres in Germany, and one that only the database knows.
const (
	etrs89 = 4258
	utm32  = 25832
	ownGIS = 900914
)

// mapLayerMapping returns the mapping for the table of cityMapping with another kind of geometries, in another system.
func mapLayerMapping(t *testing.T, kind string, srid int) *mapping {
	t.Helper()
	known := cityMapping(t).table
	changed := &table{schema: known.schema, name: known.name, quoted: known.quoted, key: known.key, postgis: known.postgis, functions: known.functions,
		operators: known.operators, geometryCast: known.geometryCast, unique: []string{"id"}, columns: slices.Clone(known.columns)}
	for i := range changed.columns {
		c := &changed.columns[i]
		c.quoted = rowName + quote(c.name)
		c.cast = "pg_catalog." + c.typeName
		c.notNull = c.name == "id"
		if c.name == "geom" {
			c.geometry = kind
			c.srid = srid
		}
	}
	p, err := changed.mappingFor(&model.Layer{ID: "cities", Table: "public.cities", GeometryColumn: "geom", SRID: srid, Properties: []model.Property{
		{Name: "name", Type: "string"}, {Name: "population", Type: "integer"}, {Name: "capital", Type: "boolean"}}})
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// has checks which parts a statement has. A part after a ! must not be there.
func has(t *testing.T, name string, s *statement, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if text, not := strings.CutPrefix(part, "!"); strings.Contains(string(s.sql), text) == not {
			t.Errorf("%s: %s %q in %s", name, map[bool]string{true: "there is", false: "no"}[not], text, s.sql)
		}
	}
}

// Where coordinates are in the system of an area, an index finds them, and nothing is converted.
func TestHowAreasAreCompared(t *testing.T) {
	town := geo.BBox{MinX: 7, MinY: 51, MaxX: 8, MaxY: 52}
	land := geo.BBox{MinX: -10, MinY: 30, MaxX: 30, MaxY: 60}
	for name, test := range map[string]struct {
		kind  string
		srid  int
		add   func(*mapping, *statement)
		parts []string
	}{
		"points in a box":              {"Point", geo.WGS84, func(p *mapping, s *statement) { p.meetsDirectly(s, town) }, []string{"&&)", "ST_X(", "!ST_Intersects"}},
		"lines in a box":               {"LineString", geo.WGS84, func(p *mapping, s *statement) { p.meetsDirectly(s, town) }, []string{"&&)", "ST_Intersects", "!ST_X("}},
		"a large box of another datum": {"Point", etrs89, func(p *mapping, s *statement) { p.near(s, land) }, []string{"&&)", "!ST_Segmentize"}},
		"a small box in metres":        {"Point", utm32, func(p *mapping, s *statement) { p.near(s, town) }, []string{"&&)", "ST_Segmentize"}},
		"an own line":                  {"Polygon", geo.WGS84, meets(orb.LineString{{7, 51}, {8, 52}}), []string{"ST_Intersects", "!ST_Transform", "!&&"}},
		"an own box":                   {"Polygon", geo.WGS84, meets(orb.Bound{Min: orb.Point{7, 51}, Max: orb.Point{8, 52}}), []string{"&&)", "!ST_Transform"}},
		"a line of another system":     {"Polygon", utm32, meets(orb.LineString{{7, 51}, {8, 52}}), []string{"ST_Transform", "ST_Intersects"}},
	} {
		p := mapLayerMapping(t, test.kind, test.srid)
		s := newStatement()
		test.add(p, s)
		has(t, name, s, test.parts...)
	}
	if _, err := mapLayerMapping(t, "Point", ownGIS).boxCondition(geo.BBox{SRID: 2}, true); err == nil || !strings.Contains(err.Error(), "bbox in EPSG:2") {
		t.Errorf("a box in an unknown system: %v", err)
	}
}

// meets compares geometries with an area in WGS 84.
func meets(area orb.Geometry) func(*mapping, *statement) {
	return func(p *mapping, s *statement) { (&selection{s, p, geo.WGS84, false}).add(&cql.Intersects{Area: area}) }
}

// Only from other degrees can a geometry be converted across the antimeridian of WGS 84.
func TestGeometriesThatCrossElsewhere(t *testing.T) {
	for _, test := range []struct {
		srid    int
		wraps   int32
		crosses bool
	}{{etrs89, 1, true}, {etrs89, 0, false}, {geo.WGS84, 1, false}, {utm32, 0, false}} {
		p := mapLayerMapping(t, "Polygon", test.srid)
		s := newStatement()
		p.wraps.Store(test.wraps)
		if p.crossesElsewhere() != test.crosses {
			t.Errorf("%+v: crosses elsewhere: %t", test, !test.crosses)
		}
		p.compared(s, geo.WGS84)
		has(t, "compared", s, map[bool]string{true: "ST_ShiftLongitude", false: "!ST_ShiftLongitude"}[test.crosses], "!CASE WHEN  THEN")
	}
	for kind, untyped := range map[string]map[int]bool{"geometry": {0: true, utm32: false}, "geography": {0: false, geo.WGS84: false}} {
		for srid, want := range untyped {
			if p := (&mapping{geometry: &column{typeName: kind, srid: srid}}); p.isUntyped() != want {
				t.Errorf("a %s with SRID %d can have other systems: %t", kind, srid, !want)
			}
		}
	}
}

// A database folds lines and areas at the antimeridian when it converts them to a map of the whole earth.
func TestGeometriesThatAreFolded(t *testing.T) {
	for _, test := range []struct {
		kind     string
		from, to int
		folded   bool
	}{
		{"Polygon", geo.WGS84, geo.WebMercator, true}, {"Polygon", geo.WGS84, geo.WGS84, false}, {"Polygon", geo.WGS84, utm32, false},
		{"Polygon", utm32, geo.WGS84, true}, {"Point", geo.WGS84, geo.WebMercator, false},
	} {
		if p := mapLayerMapping(t, test.kind, test.from); p.folds(test.to) != test.folded {
			t.Errorf("%+v: folded: %t", test, !test.folded)
		}
	}
}

// Rows of several systems are compared in one piece, too. What is not known of a table counts as usual.
func TestRowsOfSeveralSystems(t *testing.T) {
	p := mapLayerMapping(t, "Polygon", etrs89)
	s := newStatement()
	for _, known := range []*systems{nil, {}, {mixed: true}, {unset: true}} {
		p.systems.Store(known)
		mixed := known != nil && known.mixed
		unset := known != nil && known.unset
		if p.isMixed() != mixed || p.isUnset() != unset {
			t.Errorf("%+v: mixed %t, unset %t", known, p.isMixed(), p.isUnset())
		}
	}
	p.systems.Store(&systems{mixed: true})
	p.wraps.Store(1)
	p.compared(s, geo.WGS84)
	has(t, "an area across the antimeridian", s, "ST_ShiftLongitude")
}

// Texts are compared by code point, keys without capitals, and patterns in CASEI as regular expressions.
func TestHowTextsAreCompared(t *testing.T) {
	p := mapLayerMapping(t, "Point", geo.WGS84)
	folded, err := cql.ParseText("CASEI(name) LIKE 'a%'", cql.Schema{Properties: []model.Property{{Name: "name", Type: "string"}}})
	if err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		node  cql.Node
		parts []string
	}{
		"a text":                 {&cql.Comparison{Property: "name", Type: "string", Operator: cql.Equal, Value: "a"}, []string{byCodePoint + " = $2", "!lower("}},
		"a key":                  {&cql.Comparison{Property: "name", Type: "uuid", Operator: cql.Equal, Value: "a"}, []string{"pg_catalog.lower("}},
		"a pattern":              {&cql.Match{Property: "name", Type: "string"}, []string{" LIKE ", "!~"}},
		"a pattern without case": {folded.Root, []string{" ~ ", "!LIKE"}},
		"a number for a boolean": {&cql.Comparison{Property: "capital", Type: "number", Operator: cql.Equal, Value: int64(1)}, []string{"false", "!capital"}},
	} {
		s := newStatement()
		(&selection{s, p, geo.WGS84, false}).add(test.node)
		has(t, name, s, test.parts...)
	}
}

// Rows without a value come last, in a part of their own.
func TestHowRowsAreSorted(t *testing.T) {
	p := mapLayerMapping(t, "Point", geo.WGS84)
	if terms := p.terms([]geo.Sort{{Property: "gone"}}); len(terms) > 0 {
		t.Errorf("by a column that is gone: %+v", terms)
	}
	order := &sorting{p, p.terms([]geo.Sort{{Property: "name"}, {Property: "population"}})}
	text := func(v string) *string { return &v }
	for _, part := range order.parts() {
		place := newStatement()
		part.addSortKey(place)
		beside := newStatement()
		at := geo.SortKey{text("a"), nil, text("7")}
		if part.empty {
			at[0] = nil
			has(t, "the place of a row without a name", place, "NULL::pg_catalog.text")
		} else {
			has(t, "the place of a row with a name", place, "!NULL::pg_catalog.text", `"name"`)
		}
		part.beside(beside, at, false)
		if part.empty {
			has(t, "after a row without a name", beside, `(t."population" IS NULL AND t."id" > $1`, "!name")
		} else {
			has(t, "after a row with a name", beside, `"name"`, `(t."population" IS NULL AND t."id" > $4`)
		}
	}
}

func TestHowTilesSelectRows(t *testing.T) {
	world := geo.Tile{}
	town := geo.Tile{Matrix: 12, Row: 1370, Column: 2130}
	for name, test := range map[string]struct {
		kind  string
		srid  int
		add   func(*mapping, *statement)
		parts []string
	}{
		"a town in metres":           {"Point", utm32, func(p *mapping, s *statement) { p.overlaps(s, town, columnStats{}) }, []string{"ST_Segmentize"}},
		"the world in metres":        {"Point", utm32, func(p *mapping, s *statement) { p.overlaps(s, world, columnStats{}) }, []string{"IS NOT NULL", "!&&"}},
		"the world in an own system": {"Point", ownGIS, func(p *mapping, s *statement) { p.overlaps(s, world, columnStats{}) }, []string{"IS NOT NULL", "!&&"}},
		"areas on the map":           {"Polygon", geo.WebMercator, func(p *mapping, s *statement) { p.inMercator(s, false) }, []string{"!ST_Transform"}},
		"areas in metres":            {"Polygon", utm32, func(p *mapping, s *statement) { p.inMercator(s, false) }, []string{"ST_Transform", "!ST_ClipByBox2D"}},
		"areas in degrees":           {"Polygon", geo.WGS84, func(p *mapping, s *statement) { p.inMercator(s, false) }, []string{"ST_Transform", "ST_ClipByBox2D"}},
		"points without a choice":    {"Point", geo.WGS84, func(p *mapping, s *statement) { p.among(nil, true)(s) }, []string{"false"}},
		"points by their keys":       {"Point", geo.WGS84, func(p *mapping, s *statement) { p.among([]mvt.Small{{Key: 7}}, true)(s) }, []string{`t."id" = ANY (`, "!unnest"}},
		"points by their hashes":     {"Point", geo.WGS84, func(p *mapping, s *statement) { p.among([]mvt.Small{{Hash: 7}}, false)(s) }, []string{"unnest"}},
	} {
		p := mapLayerMapping(t, test.kind, test.srid)
		s := newStatement()
		test.add(p, s)
		has(t, name, s, test.parts...)
	}
	for name, spoil := range map[string]func(*mapping){"": func(*mapping) {}, "its ids are not unique": func(p *mapping) { p.table.unique = nil }, "its ids are texts": func(p *mapping) { p.id.typeName = "text" }} {
		p := mapLayerMapping(t, "Point", geo.WGS84)
		spoil(p)
		if p.hasKeys() != (name == "") {
			t.Errorf("%q: rows are found by their keys: %t", name, p.hasKeys())
		}
	}
}
