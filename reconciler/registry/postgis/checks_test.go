package postgis

import (
	"context"
	"errors"
	"io"
	"log/slog"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
	"github.com/honua-io/honua-gitops/reconciler/registry/cql"
)

// In each case of these tests, one check alone decides. None of them needs a database.

// A condition that a column cannot meet selects no row, instead of every row or an error.
func TestConditionsThatNothingMeets(t *testing.T) {
	p := cityPlan(t)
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
		if (&selection{s, p, registry.WGS84, false}).add(test.node); string(s.sql) != test.want || len(s.values) > 0 {
			t.Errorf("%s: %s", name, s.sql)
		}
	}
}

func TestIDsThatNoRowHas(t *testing.T) {
	p := cityPlan(t)
	for kind, ids := range map[string][]string{
		"int4": {"7", "07", "x", "7\x00"}, "uuid": {"017f22e2-79b0-7cc3-98c4-dc0c0c07398f", "7", "017f22e2-79b0-7cc3-98c4-dc0c0c07398f\x00"}, "text": {"a", "a\x00", "\xff"},
	} {
		id := *p.id
		id.typeName = kind
		other := &plan{id: &id}
		for i, text := range ids {
			c := &conditions{}
			if c.id(other, text); c.none != (i > 0) {
				t.Errorf("%s %q: no row has it: %t", kind, text, c.none)
			}
		}
	}
}

// A table that changed after a deployment was checked is not read with what is left of it.
func TestTablesThatNoLongerFit(t *testing.T) {
	p := cityPlan(t)
	good := catalog.Layer{Table: "public.cities", GeometryColumn: "geom", SRID: registry.WGS84, Properties: []catalog.Property{{Name: "name", Type: "string"}, {Name: "area", Type: "number"}}}
	for name, spoil := range map[string]func(*table, *catalog.Layer){
		"":                               func(*table, *catalog.Layer) {},
		"its id column is gone":          func(_ *table, l *catalog.Layer) { l.IDColumn = "gone" },
		"its geometry column is gone":    func(_ *table, l *catalog.Layer) { l.GeometryColumn = "gone" },
		"its geometry became a text":     func(_ *table, l *catalog.Layer) { l.GeometryColumn = "name" },
		"PostGIS is gone":                func(t *table, _ *catalog.Layer) { t.postgis = "" },
		"a column is gone":               func(_ *table, l *catalog.Layer) { l.Properties[1].Name = "gone" },
		"a column became something else": func(_ *table, l *catalog.Layer) { l.Properties[1].Type = "date" },
	} {
		layer := good
		layer.Properties = slices.Clone(good.Properties)
		changed := &table{schema: "public", name: "cities", key: "id", postgis: p.table.postgis, columns: p.table.columns}
		spoil(changed, &layer)
		if _, err := changed.newPlan(&layer); errors.Is(err, registry.ErrUnavailable) != (name != "") {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// Without declared properties, a layer shows all columns except those that are no values.
func TestColumnsThatAreNotShown(t *testing.T) {
	for kind, want := range map[string]string{"geometry": "", "bytea": "", "raster": "", "inet": "string", "int4": "integer"} {
		if got := (&column{typeName: kind}).natural(); got != want {
			t.Errorf("%s is shown as %q", kind, got)
		}
	}
	for _, days := range []int32{math.MaxInt32, math.MinInt32} {
		raw := []byte{byte(uint32(days) >> 24), byte(uint32(days) >> 16), byte(uint32(days) >> 8), byte(uint32(days))}
		if day, ok := dayOf(raw); ok {
			t.Errorf("infinity is shown as %s", day)
		}
	}
}

func TestSmallBoxes(t *testing.T) {
	for box, want := range map[registry.BBox]bool{
		{MaxX: smallBox, MaxY: smallBox}: true, {MaxX: smallBox * 1.1, MaxY: 1}: false, {MaxX: 1, MaxY: smallBox * 1.1}: false,
		{MinY: -polarLimit - 0.1, MaxY: -polarLimit + 0.1}: false, {MinY: polarLimit - 0.1, MaxY: polarLimit + 0.1}: false,
	} {
		if isSmall(box) != want {
			t.Errorf("%+v is small: %t", box, !want)
		}
	}
}

// What a database answers says who is to blame: a row, the server, or the connection.
func TestAnswersOfADatabase(t *testing.T) {
	answer := func(code, message string) error { return &pgconn.PgError{Code: code, Message: message} }
	plain := errors.New("no more connections allowed")
	for name, test := range map[string]struct {
		err       error
		row, full bool
	}{
		"a geometry":         {answer(codeInternal, "transform: out of range"), true, false},
		"an unknown system":  {answer(codeInternal, "Cannot find SRID in spatial_ref_sys"), false, false},
		"another error":      {answer("42P01", "no such table"), false, false},
		"too many":           {answer(codeTooMany, "sorry"), false, true},
		"PgBouncer is full":  {answer("08P01", "no more connections allowed (max_client_conn)"), false, true},
		"no database at all": {plain, false, false},
	} {
		if isUnconvertible(test.err) != test.row || isFull(test.err) != test.full {
			t.Errorf("%s: a row %t, full %t", name, isUnconvertible(test.err), isFull(test.err))
		}
	}
	if !refusesSettings(answer("08P01", "Unsupported startup parameter: jit")) || refusesSettings(answer("08P01", strings.ToUpper("other"))) || refusesSettings(errors.New("unsupported startup parameter")) {
		t.Error("what a pooler refuses is not told apart")
	}
}

func TestSettings(t *testing.T) {
	good := Config{Logger: slog.New(slog.DiscardHandler)}
	for name, spoil := range map[string]func(*Config){
		"": func(*Config) {}, "no logger": func(c *Config) { c.Logger = nil },
		"a negative wait": func(c *Config) { c.AcquireTimeout = -1 }, "a negative interval": func(c *Config) { c.RefreshInterval = -1 },
	} {
		config := good
		spoil(&config)
		if err := config.Validate(); errors.Is(err, ErrConfig) != (name != "") {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// Values that people leave empty, or set to 0, mean what they mean in Npgsql.
func TestValuesOfConnectionStrings(t *testing.T) {
	c, err := parseConnection("Host=db;Port=;SSL Mode=;Connection Idle Lifetime=0")
	if err != nil || c.ConnConfig.Port != 5432 || c.MaxConnIdleTime < 24*time.Hour {
		t.Errorf("port %d, idle for %v, %v", c.ConnConfig.Port, c.MaxConnIdleTime, err)
	}
	if _, err := parseConnection("Host=db;Password=half;hidden;Port=5433"); err == nil || !strings.Contains(err.Error(), "put a value that holds ; into quotes") {
		t.Error(err)
	}
}

func TestWhatATableNameCanMean(t *testing.T) {
	for _, test := range []struct {
		name    string
		schemas []string
		first   catalog.TableName
	}{
		{"public.cities", []string{"gis"}, catalog.TableName{Schema: "public", Table: "cities"}},
		{"cities", []string{"gis", "public"}, catalog.TableName{Schema: "gis", Table: "cities"}},
		{"cities", nil, catalog.TableName{Table: "cities"}},
	} {
		if all := candidates(test.name, test.schemas); len(all) == 0 || all[0] != test.first {
			t.Errorf("%+v: %+v", test, all)
		}
	}
}

// Rows of another system, and those whose coordinates are no numbers, have warnings of their own. They do not show that a
// table has metres instead of degrees.
func TestRowsThatShowNoUnits(t *testing.T) {
	p := cityPlan(t)
	layer := &catalog.Layer{Table: "public.cities", GeometryColumn: "geom", GeometryType: "Point", SRID: registry.WGS84}
	good := sample{Kind: "ST_Point", SRID: registry.WGS84, Degrees: true, Finite: true, Count: 10, ID: "1", X: 7, Y: 51}
	metres := sample{Kind: "ST_Point", SRID: registry.WGS84, Finite: true, Count: 10, ID: "2", X: 400_000, Y: 5_700_000}
	foreign, endless := metres, metres
	foreign.SRID, endless.Finite = 25832, false
	for name, test := range map[string]struct {
		other sample
		said  bool
	}{"metres": {metres, true}, "another system": {foreign, false}, "no numbers": {endless, false}} {
		findings := p.table.checkGroups(p.geometry, layer, []sample{good, test.other})
		if said := slices.ContainsFunc(findings, func(f registry.Finding) bool { return strings.Contains(f.Message, "position [") }); said != test.said {
			t.Errorf("%s: %v", name, findings)
		}
	}
}

// If the database has no estimate, its planner decides how to search.
func TestSearchesWithoutAnEstimate(t *testing.T) {
	town := []registry.BBox{{MinX: 7, MinY: 51, MaxX: 7.1, MaxY: 51.1}}
	world := registry.BBox{MinX: -180, MinY: -90, MaxX: 180, MaxY: 90}
	if (columnStats{extent: world}).indexed(town, 10) || !(columnStats{rows: 1000, extent: world}).indexed(town, 10) {
		t.Error("an index is used for a table of unknown size, or not for a town")
	}
}

func TestTooManyRequestsWait(t *testing.T) {
	busy := newFairLimiter(1, func() int { return 1 })
	busy.taken, busy.held["cities"] = 1, 1
	busy.waiting = slices.Repeat([]*waiter{{table: "cities"}}, maxWaiting)
	if err := busy.take(t.Context(), "towns"); !errors.Is(err, registry.ErrUnavailable) || !strings.Contains(err.Error(), "(cities 1), and 1000 requests wait") {
		t.Error(err)
	}
}

// An error says whether the request has ended, the database refused it, or nobody answers. Some can be tried again.
func TestErrorsOfStatements(t *testing.T) {
	s := &source{config: Config{Logger: slog.New(slog.DiscardHandler)}, where: `host "db"`}
	answer := func(code string) error { return &pgconn.PgError{Code: code, Message: "no"} }
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	for name, err := range map[string]error{"a connection": unreachable(ended, s.where, io.EOF), "a statement": failed(ended, s.where, answer("57014"))} {
		if !errors.Is(err, context.Canceled) {
			t.Errorf("%s of a request that has ended: %v", name, err)
		}
	}
	for name, test := range map[string]struct {
		err   error
		again bool
		want  string
	}{
		"a broken connection":     {io.EOF, true, "EOF"},
		"a server that restarts":  {answer("57P01"), true, "57P01"},
		"a table that is gone":    {answer(codeUndefinedTable), true, codeUndefinedTable},
		"a plan of another table": {answer(codeStalePlan), true, codeStalePlan},
		"a pooler":                {answer(codeUnknownStatement), true, codeUnknownStatement},
		"a cursor of other ids":   {answer(codeInvalidText), false, registry.ErrCursor.Error()},
		"anything else":           {answer("42501"), false, "the database refused the statement: no (SQLSTATE 42501)"},
	} {
		if err := s.classify(t.Context(), test.err); errors.Is(err, errAgain) != test.again || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
	if s.shared.Load() == nil {
		t.Error("the pooler was not recognized")
	}
	if isRefused(answer("08006")) || isRefused(io.EOF) || !isRefused(answer("42883")) {
		t.Error("a refused statement is not told from a lost connection")
	}
}

// A cursor counts only for the ids for which it was made.
func TestCursorsOfOtherIDs(t *testing.T) {
	s, p := &source{}, mapPlan(t, "Point", registry.WGS84)
	for name, test := range map[string]struct {
		key    string
		unique []string
		wrong  bool
	}{"": {"id", []string{"id"}, false}, "another column": {"name", []string{"id"}, true}, "ids that are not unique": {"", nil, true}} {
		p.table.unique = test.unique
		err := s.seek(t.Context(), nil, p, registry.Query{From: &registry.Cursor{Key: test.key, Value: "7"}}, &conditions{})
		if errors.Is(err, registry.ErrCursor) != test.wrong {
			t.Errorf("%q: %v", name, err)
		}
	}
	if _, compares := p.foreignAreas(nil); compares {
		t.Error("no filter has areas")
	}
}
