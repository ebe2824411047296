package postgis

import (
	"errors"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
)

// In each case of these tests, one check alone decides. None of them needs a database.

// A condition that a column cannot meet selects no row, instead of every row or an error.
func TestConditionsThatNothingMeets(t *testing.T) {
	p := cityMapping(t)
	equal := func(property string, value any) cql.Node {
		return &cql.Comparison{Property: property, Type: "string", Operator: cql.Equal, Value: value}
	}
	for name, test := range map[string]struct {
		node cql.Node
		want string
	}{
		"no conditions":                     {cql.All{}, "true"},
		"none of no conditions":             {cql.Any{}, "false"},
		"a column that is not shown":        {equal("salary", "a"), "false"},
		"a text with NUL":                   {equal("name", "a\x00"), "false"},
		"a text that is not in UTF-8":       {equal("name", "\xff"), "false"},
		"a text for a number":               {equal("population", "many"), "false"},
		"a text for a boolean":              {equal("capital", "yes"), "false"},
		"a time for a text":                 {&cql.During{Property: "name"}, "false"},
		"a time for no column":              {&cql.During{Property: "salary"}, "false"},
		"a pattern for no column":           {&cql.Match{Property: "salary"}, "false"},
		"no value in no column":             {&cql.Presence{Property: "salary"}, "true"},
		"a value in no column":              {&cql.Presence{Property: "salary", Not: true}, "false"},
		"a value in a column that is shown": {&cql.Presence{Property: "name", Not: true}, p.quoted(p.column("name")) + " IS NOT NULL"},
	} {
		s := newStatement()
		(&selection{s, p, geo.WGS84, false}).add(test.node)
		if string(s.sql) != test.want || len(s.values) > 0 {
			t.Errorf("%s: %s", name, s.sql)
		}
	}
}

func TestIDsThatNoRowHas(t *testing.T) {
	p := cityMapping(t)
	for kind, ids := range map[string][]string{
		"int4": {"7", "07", "x", "7\x00"}, "uuid": {"017f22e2-79b0-7cc3-98c4-dc0c0c07398f", "7", "017f22e2-79b0-7cc3-98c4-dc0c0c07398f\x00"}, "text": {"a", "a\x00", "\xff"},
	} {
		id := *p.id
		id.typeName = kind
		other := &mapping{id: &id, table: p.table}
		for i, text := range ids {
			c := &conditions{}
			c.id(other, text)
			if c.none != (i > 0) {
				t.Errorf("%s %q: no row has it: %t", kind, text, c.none)
			}
		}
	}
}

func TestSmallBoxes(t *testing.T) {
	for box, want := range map[geo.BBox]bool{
		{MaxX: smallBox, MaxY: smallBox}: true, {MaxX: smallBox * 1.1, MaxY: 1}: false, {MaxX: 1, MaxY: smallBox * 1.1}: false,
		{MinY: -polarLimit - 0.1, MaxY: -polarLimit + 0.1}: false, {MinY: polarLimit - 0.1, MaxY: polarLimit + 0.1}: false,
	} {
		if isSmall(box) != want {
			t.Errorf("%+v is small: %t", box, !want)
		}
	}
}

// If the database has no estimate, its planner decides how to search.
func TestSearchesWithoutAnEstimate(t *testing.T) {
	town := []geo.BBox{{MinX: 7, MinY: 51, MaxX: 7.1, MaxY: 51.1}}
	world := geo.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}
	if (columnStats{extent: world}).indexed(town, 10) || !(columnStats{rows: 1000, extent: world}).indexed(town, 10) {
		t.Error("an index is used for a table of unknown size, or not for a town")
	}
}

// A cursor counts only for the ids for which it was made.
func TestCursorsOfOtherIDs(t *testing.T) {
	s := &source{}
	p := mapLayerMapping(t, "Point", geo.WGS84)
	for name, test := range map[string]struct {
		key    string
		unique []string
		wrong  bool
	}{"": {"id", []string{"id"}, false}, "another column": {"name", []string{"id"}, true}, "ids that are not unique": {"", nil, true}} {
		p.table.unique = test.unique
		err := s.seek(t.Context(), nil, p, geo.Query{From: &geo.Cursor{Key: test.key, Value: "7"}}, &conditions{})
		if errors.Is(err, geo.ErrCursor) != test.wrong {
			t.Errorf("%q: %v", name, err)
		}
	}
	if _, compares := p.foreignAreas(nil); compares {
		t.Error("no filter has areas")
	}
}
