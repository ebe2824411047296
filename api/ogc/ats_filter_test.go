package ogc

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

// queryable is a property that features can be selected by, and the value that the standard compares its type with.
type queryable struct{ name, kind, value string }

// queryables returns the queryables of a collection with their names in quotes.
func (s *suite) queryables(c collection) []queryable {
	s.Helper()
	properties, _ := dig(decode[map[string]any](s.T, s.get("/ogc/collections/"+url.PathEscape(c.ID)+"/queryables")), "properties").(map[string]any)
	var all []queryable
	for name, schema := range properties {
		kind, _ := dig(schema, "type").(string)
		format, _ := dig(schema, "format").(string)
		value := map[string]string{"string": "'foo'", "boolean": "true", "number": "3.14", "integer": "1"}[kind]
		switch {
		case strings.HasPrefix(format, "geometry-"):
			kind = "geometry"
		case format == "date":
			kind = format
			value = "DATE('2022-04-14')"
		case format == "date-time":
			kind = format
			value = "TIMESTAMP('2022-04-14T14:48:46Z')"
		}
		all = append(all, queryable{`"` + name + `"`, kind, value})
	}
	return all
}

// eachQueryable calls test for every queryable of the given kinds, or of all kinds if none is given.
func (s *suite) eachQueryable(test func(c collection, q queryable), kinds ...string) {
	s.Helper()
	tested := 0
	for _, c := range s.collections() {
		for _, q := range s.queryables(c) {
			if len(kinds) == 0 || slices.Contains(kinds, q.kind) {
				test(c, q)
				tested++
			}
		}
	}
	if tested == 0 {
		s.Errorf("there is no queryable of %q", kinds)
	}
}

// filterPath returns the path and query that request the features that a filter selects.
func (s *suite) filterPath(c collection, filter string, more ...string) string {
	s.Helper()
	return s.items(c) + "?limit=1000&filter=" + url.QueryEscape(filter) + strings.Join(more, "")
}

// selected returns the ids of the features that a filter selects.
func (s *suite) selected(c collection, filter string, more ...string) string {
	s.Helper()
	return decode[featurePage](s.T, s.get(s.filterPath(c, filter, more...))).ids()
}

// apart checks that two filters have no feature in common.
func (s *suite) apart(c collection, one, other string) {
	s.Helper()
	others := strings.Fields(s.selected(c, other))
	for id := range strings.FieldsSeq(s.selected(c, one)) {
		if c.ID != "odd id/ä" && slices.Contains(others, id) { // skipped because its ids contain spaces
			s.Errorf("%s: %s and %s both select %s", c.ID, one, other, id)
		}
	}
}

func (s *suite) filterParam() { s.checkFilterLanguage("&filter-lang=cql2-text") }

func (s *suite) filterLangDefault() { s.checkFilterLanguage("") }

func (s *suite) checkFilterLanguage(language string) {
	s.eachQueryable(func(c collection, q queryable) {
		s.selected(c, q.name+" IS NULL", language)
		s.refused(s.filterPath(c, "THIS IS NOT A FILTER", language))
	})
}

func (s *suite) expressionConstruction() {
	for _, c := range s.collections() {
		s.refused(s.filterPath(c, "this_is_not_a_queryable IS NULL"))
	}
}

func (s *suite) filterWGS84() {
	s.eachQueryable(func(c collection, q queryable) {
		got := s.selected(c, "S_INTERSECTS("+q.name+",BBOX(-180,-90,180,90))")
		if want := s.selected(c, q.name+" IS NOT NULL"); got != want {
			s.Errorf("%s: the world has %s, not %s", c.ID, got, want)
		}
		s.refused(s.filterPath(c, "S_INTERSECTS("+q.name+",BBOX(1000000,1000000,2000000,2000000))"))
	}, "geometry")
}

// filterCRS checks that a box in a filter selects the same features in each of the collection's systems.
func (s *suite) filterCRS() {
	s.eachQueryable(func(c collection, q queryable) {
		for _, box := range [][4]float64{{-100.5, -1, -79.5, 1}, {0, -10, 20, 20}, {-170, -80, 170, 80}, {-20.5, -20.5, -15, -15}} {
			want := s.selected(c, "S_INTERSECTS("+q.name+",BBOX("+inSystem(crs84, box)+"))")
			for _, uri := range c.CRS {
				if got := s.selected(c, "S_INTERSECTS("+q.name+",BBOX("+inSystem(uri, box)+"))", "&filter-crs="+url.QueryEscape(uri)); got != want {
					s.Errorf("%s, %v in %s: %s, not %s", c.ID, box, uri, got, want)
				}
			}
		}
		for _, uri := range unlisted() {
			s.refused(s.filterPath(c, "TRUE", "&filter-crs="+url.QueryEscape(uri)))
		}
	}, "geometry")
}

// mixingExpression checks that features must meet both the filter and the other parameters.
func (s *suite) mixingExpression() {
	towns := s.collections()[0]
	if got := s.selected(towns, "size >= 20", "&bbox=-180,-1,-177,1"); got != "3 4" {
		s.Errorf("with a box: %s", got)
	}
	if got := s.selected(towns, "size < 50", "&port=true&datetime=2000-01-02/.."); got != "3 5" {
		s.Errorf("with a property and a time: %s", got)
	}
}

func (s *suite) cqlComparison() {
	s.eachQueryable(func(c collection, q queryable) {
		for one, other := range map[string]string{"=": "<>", ">": "<=", "<": ">="} {
			s.apart(c, q.name+" "+one+" "+q.value, q.name+other+q.value)
		}
	}, "string", "boolean", "number", "integer", "date", "date-time")
}

func (s *suite) cqlIsNull() {
	s.eachQueryable(func(c collection, q queryable) { s.apart(c, q.name+" IS NULL", q.name+" is not null") })
}

func (s *suite) cqlBoolean() {
	for _, c := range s.collections() {
		all := s.selected(c, "true")
		none := s.selected(c, "false")
		if all == "" || none != "" {
			s.Errorf("%s: true selects %q, false %q", c.ID, all, none)
		}
	}
}

func (s *suite) cqlLogical() {
	towns := s.collections()[0]
	filter := fmt.Sprintf("(NOT (%[2]s) AND %[1]s) OR (%[3]s and %[4]s) or not (%[1]s OR %[4]s)", "size<40", "port=true", "founded=DATE('2000-01-07')", "share>2")
	if got := s.selected(towns, filter); got != "2 4 7" {
		s.Errorf("%s: %s", filter, got)
	}
}

func (s *suite) cqlLike() {
	s.eachQueryable(func(c collection, q queryable) {
		s.apart(c, q.name+" like '_%'", q.name+" like ''")
		one := s.selected(c, q.name+" LIKE '%'")
		other := s.selected(c, q.name+" like '%%'")
		if one != other {
			s.Errorf("%s: %s, %s", c.ID, one, other)
		}
		s.selected(c, q.name+` like '\%\_'`)
	}, "string")
}

func (s *suite) cqlCasei() {
	s.eachQueryable(func(c collection, q queryable) {
		s.apart(c, "CASEI("+q.name+") = casei('foo')", "CASEI("+q.name+") <> casei('FOO')")
	}, "string")
}

func (s *suite) cqlCaseiLike() {
	s.eachQueryable(func(c collection, q queryable) {
		one := s.selected(c, "CASEI("+q.name+") LIKE casei('tow%')")
		other := s.selected(c, "CASEI("+q.name+") LIKE casei('TOW%')")
		if one != other || (c.ID == "towns" && q.name == `"name"` && one == "") {
			s.Errorf("%s, %s: %s, %s", c.ID, q.name, one, other)
		}
	}, "string")
}

func (s *suite) cqlBetween() {
	s.eachQueryable(func(c collection, q queryable) {
		s.selected(c, q.name+" BETWEEN 0 AND 100")
		if got := s.selected(c, q.name+" between 100.0 and 1.0"); got != "" {
			s.Errorf("%s: %s", c.ID, got)
		}
	}, "number", "integer")
}

func (s *suite) cqlIn() {
	lists := map[string]string{"number": "1, 2, 3", "integer": "1, 2, 3", "string": "'foo', 'bar'", "boolean": "true", "date": "'2022-04-14', '2022-04-15'",
		"date-time": "'2022-04-14T14:52:56Z', '2022-04-14T15:52:56Z'"}
	s.eachQueryable(func(c collection, q queryable) {
		s.apart(c, q.name+" in ("+lists[q.kind]+")", q.name+" NOT IN ("+lists[q.kind]+")")
	},
		"string", "boolean", "number", "integer", "date", "date-time")
}

func (s *suite) cqlIntersects() {
	s.eachQueryable(func(c collection, q queryable) {
		s.selected(c, "S_INTERSECTS("+q.name+",POINT(7.02 49.92))")
		s.refused(s.filterPath(c, "S_INTERSECTS("+q.name+",POINT(90 180))"))
		s.selected(c, "S_INTERSECTS("+q.name+",BBOX(-180,-90,-90,90)) AND S_INTERSECTS("+q.name+",BBOX(90,-90,180,90))")
	}, "geometry")
	for filter, want := range map[string]string{"POINT(5 5)": "1", "BBOX(170,-90,-170,90)": "4", "BBOX(-90,-90,5,90)": "1 2"} {
		if got := s.selected(s.placesCollection(), "S_INTERSECTS("+s.geometryOf("places")+","+filter+")"); got != want {
			s.Errorf("%s: %s, not %s", filter, got, want)
		}
	}
}

func (s *suite) placesCollection() collection {
	return decode[collection](s.T, s.get("/ogc/collections/places"))
}

// geometryOf returns the name of the geometry among a collection's queryables.
func (s *suite) geometryOf(id string) string {
	s.Helper()
	for _, q := range s.queryables(decode[collection](s.T, s.get("/ogc/collections/"+id))) {
		if q.kind == "geometry" {
			return q.name
		}
	}
	s.Fatalf("%s has no queryable geometry", id)
	return ""
}
