package cql

import (
	"testing"
	"time"
)

// A tile that is kept for one filter must never be sent for another one.
func TestKeysTellFiltersApart(t *testing.T) {
	keys := map[string]string{(*Filter)(nil).Key(): "no filter"}
	for _, text := range []string{
		"name = 'a'", "name = 'b'", "name <> 'a'", "name < 'a'", `"like" = 'a'`, "name = '1'", "größe = 1", "2020pop = 1", "2020pop = 1.5", "größe = 10",
		"open = true", "open = false", "NOT open = true", "name IS NULL", "name IS NOT NULL", "größe IS NULL",
		"name LIKE 'a%'", "name LIKE 'a\\%'", "name LIKE 'a_'", "NOT name LIKE 'a%'", "CASEI(name) LIKE CASEI('a%')",
		"name > 'q'", "CASEI(name) > 'q'", "CASEI(name) < 'q'", "CASEI(name) < 'r'",
		"name IN ('a', 'b')", "name IN ('a, b')", "name IN ('a')", "name NOT IN ('a', 'b')", "größe IN (1, 2)", "größe IN (12)",
		"date = DATE('2026-01-31')", "date = DATE('2026-01-30')", `"a b" = TIMESTAMP('2026-01-31T00:00:00Z')`, `"a b" = TIMESTAMP('2026-01-31T00:00:01Z')`,
		"S_INTERSECTS(geometry,BBOX(1,2,3,4))", "S_INTERSECTS(geometry,BBOX(1,2,3,4.0000001))", "S_INTERSECTS(geometry,POINT(1 2))",
		"S_INTERSECTS(geometry,LINESTRING(1 2,3 4))", "NOT S_INTERSECTS(geometry,POINT(1 2))", "S_INTERSECTS(geometry,POLYGON((1 2,3 4,5 7,1 2)))",
		"name = 'a' AND open = true", "name = 'a' OR open = true", "name = 'a' AND (open = true OR größe = 1)", "(name = 'a' AND open = true) OR größe = 1",
	} {
		f, err := ParseText(text, schema())
		if err != nil {
			t.Errorf("%s: %v", text, err)
			continue
		}
		again, err := ParseText(text, schema())
		if err != nil || again.Key() != f.Key() {
			t.Errorf("%s has two keys: %s and %s", text, f.Key(), again.Key())
		}
		if other, known := keys[f.Key()]; known {
			t.Errorf("%s and %s have the same key: %s", text, other, f.Key())
		}
		keys[f.Key()] = text
		if other := (&Filter{Root: f.Root, EPSG: 3857}).Key(); other == f.Key() {
			t.Errorf("%s has the same key in another reference system", text)
		}
	}
}

func TestKeysOfIntervals(t *testing.T) {
	first := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	second := time.Date(2026, 1, 2, 0, 0, 0, 0, time.UTC)
	keys := map[string]bool{}
	intervals := []*During{
		{Property: "date"}, {Property: "day"}, {Property: "date", From: first}, {Property: "date", From: second}, {Property: "date", To: first},
		{Property: "date", From: first, To: second}, {Property: "date", From: first, To: second, Not: true},
	}
	for _, one := range intervals {
		keys[(&Filter{Root: one}).Key()] = true
	}
	if len(keys) != len(intervals) {
		t.Errorf("%d intervals have only these keys: %v", len(intervals), keys)
	}
}
