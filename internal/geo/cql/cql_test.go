package cql

import (
	"encoding/json"
	"errors"
	"strings"
	"testing"
	"time"
	"unicode/utf8"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo/planar"
	"github.com/honua-io/honua-gitops/internal/model"
)

func schema() Schema {
	return Schema{Geometry: "geometry", EPSG: 4326, Degrees: true, Properties: []model.Property{
		{Name: "name", Type: "string"}, {Name: "größe", Type: "integer"}, {Name: "2020pop", Type: "number"}, {Name: "open", Type: "boolean"},
		{Name: "date", Type: "date"}, {Name: "like", Type: "string"}, {Name: "uid", Type: "uuid"}, {Name: "extra", Type: "json"}, {Name: "a b", Type: "datetime"},
	}}
}

// thing is a feature with the same value in each property.
type thing struct{ value any }

func (f thing) Value(string) any      { return f.value }
func (thing) HasGeometry() bool       { return true }
func (thing) Meets(*planar.Area) bool { return true }

func TestNamesAsQGISWritesThem(t *testing.T) {
	for text, value := range map[string]any{
		`(größe = 5)`: int64(5), `2020pop > 1e+06`: 2e6, `date=DATE('2026-01-31')`: "2026-01-31", `like LIKE 'x%'`: "xy",
		`(CASEI(name) LIKE CASEI('Ä%'))`: "ärzte", `(CASEI(name) = CASEI('ΣΊΣΥΦΟΣ'))`: "Σίσυφος",
		`(größe > ( - (5)))`: int64(-4), `2020pop BETWEEN ( - (1.5)) AND - ( - (2))`: 1.5, `größe IN (( - (-9223372036854775807)),(-(+3)))`: int64(-3),
		`"like" = 'x'`: "x", `name != 'x'`: "y", `uid = 'ABCDEF'`: "abcDEF", `"a b" < TIMESTAMP('2026-01-31T00:00:00.000Z')`: "2026-01-30T23:59:59Z",
	} {
		f, err := ParseText(text, schema())
		if err != nil || !f.Holds(thing{value}) || f.Holds(thing{nil}) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// nowhere is a thing without a geometry.
type nowhere struct{ thing }

func (nowhere) HasGeometry() bool { return false }

// What is not known is neither equal nor different, so it meets neither a condition nor its opposite.
func TestUnknownValues(t *testing.T) {
	for _, test := range []struct {
		text           string
		yes, no, never Feature
	}{
		{"name IN ('a','b')", thing{"b"}, thing{"c"}, thing{nil}},
		{"name LIKE 'a%'", thing{"ab"}, thing{"b"}, thing{nil}},
		{"name LIKE 'a%'", thing{"ab"}, thing{"b"}, thing{5.5}},
		{"größe IN (1)", thing{int64(1)}, thing{int64(2)}, thing{"1"}},
		{"S_INTERSECTS(geometry,POINT(1 2))", thing{}, nil, nowhere{}},
	} {
		for _, opposite := range []bool{false, true} {
			text := test.text
			if opposite {
				text = "NOT (" + text + ")"
			}
			f, err := ParseText(text, schema())
			if err != nil {
				t.Fatal(err)
			}
			if f.Holds(test.yes) == opposite || (test.no != nil && f.Holds(test.no) != opposite) || f.Holds(test.never) {
				t.Errorf("%s selects something else", text)
			}
		}
	}
	for value, want := range map[any]bool{"2026-01-31": true, "2026-02-01": false, "soon": false, 5.5: false} {
		from := time.Date(2026, 1, 31, 0, 0, 0, 0, time.UTC)
		during := &During{Property: "date", From: from, To: from.Add(time.Hour)}
		if during.Holds(thing{value}) != want {
			t.Errorf("%v: %v", value, !want)
		}
		during.Not = true
		if during.Holds(thing{value}) != (value == "2026-02-01") {
			t.Errorf("not %v", value)
		}
	}
}

func TestEveryTruncatedJSONFilterEndsTooEarly(t *testing.T) {
	const filter = `{"op":"in", "args":[{"property":"name"}, ["a",1.5,true]]}`
	for length := 1; length < len(filter); length++ {
		if _, err := ParseJSON(filter[:length], schema()); err == nil || !strings.Contains(err.Error(), "ends too early") {
			t.Errorf("%s: %v", filter[:length], err)
		}
	}
}

func TestErrorsSayWhere(t *testing.T) {
	for text, want := range map[string]string{
		"größe = 'x'":                           `at character 9: "größe" is compared with a number, without quotes`,
		"name = ":                               "at character 8: the filter ends where a property or a value should stand",
		"name = 'x":                             "at character 8: the quote ' is not closed",
		"name == 'x'":                           "at character 7: a property or a value should stand here, not =",
		"name-x = 1":                            `at character 5: the character '-' has no meaning here: names with it stand in double quotes`,
		"größe = ( - ('5'))":                    "at character 14: a number should stand here, not '5'",
		"name ~ 'x'":                            `at character 6: the character '~' has no meaning here`,
		"name = NULL":                           "at character 8: nothing equals NULL: use IS NULL",
		"name = like":                           "at character 8: a property is compared with a value",
		"1 = 1":                                 "at character 5: one side of a comparison must be a property",
		"nothing = 1":                           `at character 1: there is no property "nothing"`,
		"extra = 1":                             "holds objects or arrays",
		"date = TIMESTAMP('2026-01-31T00:00Z')": "a day like DATE('2026-01-31')",
		`"a b" = DATE('2026-01-31')`:            "a time like TIMESTAMP(",
		"größe LIKE '1%'":                       `"größe" is not a text`,
		"S_INTERSECTS(geometry,POINT(90 180))":  "at character 23: a latitude is from -90 to 90, and a longitude from -360 to 360",
		"S_INTERSECTS(geometry,BBOX(1,2,3,91))": "a latitude is from -90 to 90",
		"name = 'x' name = 'y'":                 "at character 12: AND, OR or the end should stand here, not name",
		"UPPER(name) = 'x'":                     "at character 1: there is no function UPPER here",
		"CASEI(größe) = 'x'":                    "at character 7: CASEI takes a text, or a property that has texts",
		"CASEI(name, 'x') = 'x'":                "at character 1: CASEI takes one property or text",
		"S_INTERSECTS(geometry,name)":           "at character 23: S_INTERSECTS needs an area",
		"S_INTERSECTS(name,POINT(1 2))":         `called "geometry" here`,
		"S_INTERSECTS(geometry,BBOX(1,2,3))":    "a box has four numbers",
		"S_INTERSECTS(geometry,BBOX(1,2,3,1))":  "the first corner of a box is its lower left one",
		"S_INTERSECTS(geometry,POLYGON((0 0,1 0,1 1,0 1)))": "the last position of a ring is its first one",
		"größe = 1e999":                               "too large",
		strings.Repeat(" ", maxBytes) + "TRUE":        "the filter is longer than",
		"Name = 'x'":                                  `at character 1: there is no property "Name"; there is "name"`,
		"CASEI(5) = 'x'":                              "at character 7: CASEI takes a text, or a property that has texts",
		`{"op":"in","args":[{"property":"name"},[]]}`: "IN needs at least one value",
		"'x' LIKE 'x'":                                "at character 1: LIKE compares a property with a pattern",
		"name LIKE 5":                                 "at character 11: LIKE needs a pattern in single quotes",
		"name LIKE 'a\x00b'":                          "at character 11: a text has no character NUL",
		"5 IS NULL":                                   "at character 1: IS NULL asks for a property",
		"geometry = 5":                                "at character 1: a geometry is compared with S_INTERSECTS or IS NULL",
		"name = 'a\x00b'":                             "at character 8: a text has no character NUL",
		"S_INTERSECTS(geometry,MULTIPOINT(" + strings.Repeat("1 1,", 5000) + "1 1))": "more than 5000 values",
		"größe IN (" + strings.Repeat("1,", 5000) + "1)":                             "more than 5000 values",
		"größe = " + strings.Repeat("(", 101) + "5":                                  "more than 100 levels inside each other",
		strings.Repeat("NOT ", 101) + "TRUE":                                         "more than 100 levels inside each other",
		`{"op":"=","args":[{"property":"größe"},"x"]}`:                               `at character 40: "größe" is compared with a number`,
		`{"op":"=","args":[{"property":"name"}]}`:                                    `at character 18: "=" has 2 arguments`,
		`{"op":"~","args":[]}`:                                                       `at character 7: there is no operator "~"`,
		`{"op":"=","op":"<","args":[]}`:                                              `at character 11: "op" stands here twice`,
		`{"op":"=","args":[`:                                                         "the JSON ends too early",
		`{"op":"=" "args"}`:                                                          "at character 11: this is no JSON",
		`{"op":"not","args":[true]} x`:                                               "at character 28: the filter ends before this",
		`{"op":"like","args":[{"property":"name"},"\u0000"]}`:                        "no character NUL",
		strings.Repeat("[", 200):                                                     "more than 100 levels inside each other",
	} {
		parse := ParseText
		if text[0] == '{' || text[0] == '[' {
			parse = ParseJSON
		}
		if _, err := parse(text, schema()); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%.60s: %v, want %s", text, err, want)
		}
	}
}

// A text with a part that is missing or too much is refused. Otherwise it would select other features than its author meant.
func TestIncompleteTexts(t *testing.T) {
	for _, text := range []string{
		"", "name IN", "name IN 'a'", "name IN (", "name IN ('a'", "name IN ('a',", "name IN ('a' 'b')", "name IN ('a',) x", "name NOT 'a'", "name IS 'a'", "name IS NOT 'a'",
		"S_INTERSECTS", "S_INTERSECTS(geometry)", "S_INTERSECTS(geometry,)", "S_INTERSECTS(geometry,POINT(1 2)", "S_INTERSECTS(geometry,POINT(1 2),POINT(1 2))", "S_INTERSECTS geometry",
		"S_INTERSECTS(geometry,POINT(a b))", "S_INTERSECTS(geometry,POINT(1))", "S_INTERSECTS(geometry,POINT(1 '2'))", "S_INTERSECTS(geometry,POINT 1 2)", "S_INTERSECTS(geometry,LINESTRING(1 2))",
		"S_INTERSECTS(geometry,LINESTRING(1 2,))", "S_INTERSECTS(geometry,POLYGON(1 2,3 4))", "S_INTERSECTS(geometry,POLYGON((0 0,1 0,1 1,0 0)", "S_INTERSECTS(geometry,BBOX(1,2,3,x))",
		"date = DATE", "date = DATE()", "date = DATE(", "date = DATE(5)", "date = DATE('2026-01-31','2026-01-31')", "date = DATE(name)", "date = DATE('2026-01-31'", "date = DATE('x')",
		"größe = -", "größe = - name", "größe = ( - (5)", "größe = (5", "größe = 5)", "größe = 1e", "größe = 1e+", "größe = .", "größe = 1.x", "größe = 1.5.5", "größe = 1_000", "größe = 0x10",
		"(name = 'a'", "name = 'a')", "NOT", "name = 'a' AND", "name = 'a' OR", "AND name = 'a'", "name BETWEEN 'a'", "name BETWEEN 'a' AND", "name BETWEEN 'a' OR 'b'", "CASEI(name = 'a'", "CASEI( = 'a'",
		"name LIKE", "name NOT LIKE", "TRUE FALSE", "name", "(name) LIKE", "name IN (CASEI())",
	} {
		if f, err := ParseText(text, schema()); err == nil {
			t.Errorf("%s is read as %s", text, f.Key())
		}
	}
}

// A filter means the same as JSON and as text.
func TestJSONMeansTheSame(t *testing.T) {
	const (
		one = `{"op":"=","args":[{"property":"name"},"a"]}`
		two = `{"op":">","args":[{"property":"größe"},2]}`
	)
	for text, written := range map[string]string{
		"name = 'a' AND größe > 2":                     `{"op":"and","args":[` + one + "," + two + "]}",
		"name = 'a' OR größe > 2":                      `{"op":"or","args":[` + one + "," + two + "]}",
		"NOT (name = 'a')":                             `{"op":"not","args":[` + one + "]}",
		"CASEI(name) = 'a'":                            `{"op":"=","args":[{"op":"casei","args":[{"property":"name"}]},"a"]}`,
		"name IN ('a','b')":                            `{"op":"in","args":[{"property":"name"},["a","b"]]}`,
		"S_INTERSECTS(geometry,POINT(1 2))":            `{"op":"s_intersects","args":[{"property":"geometry"},{"type":"Point","coordinates":[1,2]}]}`,
		"S_INTERSECTS(geometry,BBOX(1,2,3,4))":         `{"op":"s_intersects","args":[{"property":"geometry"},{"bbox":[1,2,3,4]}]}`,
		"S_INTERSECTS(geometry,BBOX(170,-20,-170,20))": `{"op":"s_intersects","args":[{"property":"geometry"},{"bbox":[170,-20,-170,20]}]}`,
	} {
		want, err := ParseText(text, schema())
		got, jsonErr := ParseJSON(written, schema())
		if err != nil || jsonErr != nil || got.Key() != want.Key() {
			t.Errorf("%s: %v, %v", text, err, jsonErr)
		}
	}
	for _, written := range []string{
		`{}`, `{"op":5,"args":[]}`, `{"op":"and","args":5}`, `{"op":"and","args":[]}`, `{"op":"not","args":[` + one + "," + two + "]}", `{"op":"in","args":[{"property":"name"},"a"]}`,
		`{"op":"s_intersects","args":[{"property":"geometry"},{"bbox":[1,-91,3,4]}]}`,
	} {
		if _, err := ParseJSON(written, schema()); err == nil {
			t.Errorf("%s is accepted", written)
		}
	}
	inMetres := schema()
	inMetres.EPSG = 25832
	inMetres.Degrees = false
	if _, err := ParseText("S_INTERSECTS(geometry,BBOX(500000,0,400000,1))", inMetres); err == nil {
		t.Error("a box in metres crosses the antimeridian")
	}
}

// Characters that are special in the patterns of a database match only themselves.
func TestPatternsOfDatabases(t *testing.T) {
	plain := parsePattern("a*?[.%_", false)
	folded := parsePattern("a1%", true)
	for got, want := range map[string]string{
		plain.Glob(): "a[*][?][[].*?", plain.Regexp(): `^a\*\?\[\..*.$`, folded.Glob(): "[aA]1*", folded.Regexp(): "^[aA]1.*$",
	} {
		if got != want {
			t.Errorf("%s, not %s", got, want)
		}
	}
}

func TestBound(t *testing.T) {
	for text, want := range map[string]orb.Bound{
		"S_INTERSECTS(geometry,BBOX(1,2,3,4)) AND open = true":                      {Min: orb.Point{1, 2}, Max: orb.Point{3, 4}},
		"S_INTERSECTS(geometry,BBOX(1,2,3,4)) OR S_INTERSECTS(geometry,POINT(5 6))": {Min: orb.Point{1, 2}, Max: orb.Point{5, 6}},
		"S_INTERSECTS(geometry,BBOX(1,2,3,4)) OR open = true":                       {},
		"NOT S_INTERSECTS(geometry,BBOX(1,2,3,4))":                                  {},
		"NOT (NOT S_INTERSECTS(geometry,LINESTRING(1 4,3 2)) OR name = 'x')":        {Min: orb.Point{1, 2}, Max: orb.Point{3, 4}},
	} {
		f, err := ParseText(text, schema())
		if err != nil {
			t.Fatalf("%s: %v", text, err)
		}
		if got, has := f.Bound(); (has && got != want) || has == (want == orb.Bound{}) {
			t.Errorf("%s: %v, %v", text, got, has)
		}
	}
}

// Any text is either accepted or refused with a position, and no feature matches both a filter and its opposite.
func FuzzParse(f *testing.F) {
	for _, seed := range []string{
		",", `{"op":,}`, `NOT (name LIKE 'a\%_' OR größe IN (1, -2.5e3)) AND "a b" IS NOT NULL`, `S_INTERSECTS(geometry, MULTIPOLYGON(((0 0,1 0,1 1,0 0))))`,
		`date BETWEEN DATE('2026-01-01') AND '2026-02-01'`, `S_INTERSECTS(geometry,BBOX(170,0,-170,1))`, `{"op":"and","args":[true,{"op":"isNull","args":[{"property":"name"}]}]}`,
		`CASEI(name) NOT IN (CASEI('A'), 'b')`, `{"op":"like","args":[{"op":"casei","args":[{"property":"name"}]},{"op":"casei","args":["A%"]}]}`,
		`{"op":"s_intersects","args":[{"property":"geometry"},{"type":"MultiPoint","coordinates":[[1,2],[3,4]]}]}`,
	} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, text string) {
		for _, parse := range []func(string, Schema) (*Filter, error){ParseText, ParseJSON} {
			filter, err := parse(text, schema())
			if err != nil {
				if where, ok := errors.AsType[*Error](err); !ok || where.Character < 1 || where.Character > utf8.RuneCountInString(text)+1 {
					t.Fatalf("%q: %v", text, err)
				}
				continue
			}
			for _, value := range []any{nil, "a", "2026-01-15", int64(1), 1.5, true} {
				if filter.Holds(thing{value}) && filter.Root.negate().Holds(thing{value}) {
					t.Fatalf("%q and its opposite hold of %v", text, value)
				}
			}
		}
	})
}

func TestValuesOfDifferentKindsHaveNoOrder(t *testing.T) {
	values := []any{"2", int64(2), 2.5, json.Number("20000000000000000001"), true, moment(2)}
	for i, a := range values {
		for j, b := range values {
			numbers := i >= 1 && i <= 3 && j >= 1 && j <= 3
			if order, ok := compare(keyed(a), keyed(b)); ok != (numbers || i == j) || (ok && order != sign(i-j)) {
				t.Errorf("%v and %v: %d, %t", a, b, order, ok)
			}
		}
	}
}

// keyed returns the key of a long number, and other values as they are.
func keyed(value any) any {
	if long, ok := value.(json.Number); ok {
		return decimalKey(long)
	}
	return value
}

func sign(n int) int { return max(-1, min(n, 1)) }
