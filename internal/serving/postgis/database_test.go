package postgis

import (
	"context"
	"encoding/binary"
	"errors"
	"math"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/paulmach/orb"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/mvt"
)

// In each case of these tests, one check alone decides what follows from a database's answers.

const patient = time.Minute

// int8Of returns a whole number as the binary format of int8 has it.
func int8Of(n uint64) []byte { return binary.BigEndian.AppendUint64(nil, n) }

func TestTablesThatDoNotExist(t *testing.T) {
	db := startServer(t, func(string, string) reply { return reply{} })
	s := db.open(t, patient)
	db.change(func() { db.hidden = true })
	if _, err := read(t, s, geo.Query{}); !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), "table public.cities: it does not exist") {
		t.Errorf("a page: %v", err)
	}
	if findings, err := s.Check(t.Context(), cityLayer()); err != nil || len(findings) != 1 || findings[0].Field != "table" {
		t.Errorf("a check: %+v, %v", findings, err)
	}
}

// A statement that failed before it returned anything is repeated once, because the table may have changed. Features that a
// client has got are never sent again.
func TestStatementsThatAreRepeated(t *testing.T) {
	gone := refuse(codeUndefinedColumn, `column t.name does not exist`)
	for name, test := range map[string]struct {
		answers []reply
		shown   int
		asked   int
		fine    bool
	}{
		"the table was just altered": {[]reply{gone, {rows: [][][]byte{city(t, 1, "Paris")}}}, 1, 2, true},
		"it never works":             {[]reply{gone}, 0, 2, false},
		"it fails in the middle":     {[]reply{{rows: [][][]byte{city(t, 1, "Paris")}, code: gone.code}}, 1, 1, false},
	} {
		asked := 0
		db := startServer(t, func(string, string) reply {
			asked++
			return test.answers[min(asked, len(test.answers))-1]
		})
		features, err := read(t, db.open(t, patient), geo.Query{})
		if n := db.count("LIMIT"); (err == nil) != test.fine || len(features) != test.shown || n != test.asked {
			t.Errorf("%s: %d features after %d statements: %v", name, len(features), n, err)
		}
	}
}

func TestRecoveryConflictIsRetriedOnce(t *testing.T) {
	conflict := refuse("40001", "canceling statement due to conflict with recovery")
	paris := [][][]byte{city(t, 1, "Paris")}
	lyon := [][][]byte{city(t, 2, "Lyon")}
	for name, test := range map[string]struct {
		answers        [2]reply
		shown, resumed int
	}{
		"before the first row": {[2]reply{conflict, {rows: paris}}, 1, 0},
		"after the first row":  {[2]reply{{rows: paris, code: conflict.code}, {rows: lyon}}, 2, 1},
		"twice":                {[2]reply{conflict, conflict}, 0, 0},
	} {
		asked := 0
		db := startServer(t, func(string, string) reply {
			asked++
			return test.answers[min(asked, 2)-1]
		})
		features, err := read(t, db.open(t, patient), geo.Query{})
		if (err == nil) != (test.shown > 0) || len(features) != test.shown || db.count("LIMIT") != 2 {
			t.Errorf("%s: %d features after %d statements: %v", name, len(features), db.count("LIMIT"), err)
		}
		if db.count(`t."id" > `) != test.resumed || db.count("OFFSET") > 0 {
			t.Errorf("%s: the page does not continue after the last id", name)
		}
	}
}

// The statement of a client that has gone ends, but that says nothing about the connections of others.
func TestConnectionsOutliveClients(t *testing.T) {
	s := startServer(t, func(string, string) reply { return reply{} }).open(t, patient)
	ctx, cancel := context.WithCancel(t.Context())
	made := s.pool.Stat().NewConnsCount()
	err := s.withConnection(ctx, cityLayer(), func(*session, *table) error {
		cancel()
		return s.classify(ctx, ctx.Err())
	})
	if !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
	withConn(t, s, func(*session) {})
	if n := s.pool.Stat().NewConnsCount(); n != made {
		t.Errorf("%d new connections", n-made)
	}
}

func TestClientsThatGoAway(t *testing.T) {
	db := startServer(t, func(string, string) reply { return reply{rows: [][][]byte{city(t, 1, "Paris"), city(t, 2, "Lyon")}} })
	away := errors.New("the client is away")
	if _, err := db.open(t, patient).Query(t.Context(), cityLayer(), geo.Query{Limit: 9}, func([]byte) error { return away }); err != away {
		t.Error(err)
	}
}

// far answers like a database in which the row 2 lies where it cannot be converted to Web Mercator.
func far(t *testing.T) func(sql, values string) reply {
	lyon := city(t, 2, "Lyon")
	lyon[1] = nil
	return func(sql, values string) reply {
		counts := strings.HasPrefix(sql, "SELECT count(*)")
		switch {
		case strings.HasPrefix(sql, `SELECT t."id"`+asText+" FROM"):
			return reply{rows: [][][]byte{texts("1"), texts("2")}}
		case strings.Contains(sql, "ST_Transform") && !strings.Contains(sql, "CASE WHEN") && (!counts || strings.Contains(values, `"2"`)):
			return refuse(codeInternal, "transform: tolerance condition error (-20)")
		case counts:
			return reply{rows: [][][]byte{{int8Of(2)}}}
		case strings.Contains(sql, " LIMIT 1") && !strings.Contains(sql, "$2"):
			return reply{rows: [][][]byte{lyon}}
		}
		paris := city(t, 1, "Paris")
		if strings.Contains(values, `{"1"`) {
			paris[1] = nil
		}
		return reply{rows: [][][]byte{paris, lyon}}
	}
}

// A place that cannot be converted hides neither its own feature nor the others.
func TestPlacesThatCannotBeConverted(t *testing.T) {
	mercator := geo.CRS{SRID: geo.WebMercator}
	db := startServer(t, far(t))
	s := db.open(t, patient)
	features, err := read(t, s, geo.Query{CRS: mercator})
	if err != nil || len(features) != 2 || !strings.Contains(features[1], `"geometry":null`) || !slices.Equal(s.damaged.Features(cityLayer()), []string{"2"}) {
		t.Errorf("a page: %s, %v, without %v", features, err, s.damaged.Features(cityLayer()))
	}
	if feature, err := db.open(t, patient).Get(t.Context(), cityLayer(), "2", mercator); err != nil || !strings.Contains(string(feature), `"name":"Lyon"`) {
		t.Errorf("one feature: %s, %v", feature, err)
	}
}

// If the search for the wrong places does not help, or fails itself, the request ends.
func TestConversionsThatNeverWork(t *testing.T) {
	for name, test := range map[string]struct {
		search reply
		pages  int
		want   string
	}{
		"whatever is left out":  {reply{rows: [][][]byte{texts("1")}}, 3, "SQLSTATE XX000"},
		"the search is refused": {refuse("42501", "permission denied"), 1, "SQLSTATE 42501"},
	} {
		answer := func(sql, values string) reply {
			if strings.Contains(sql, "hashtext(") {
				return reply{}
			}
			if strings.HasPrefix(sql, `SELECT t."id"`+asText+" FROM") {
				if offset := string(int8Of(0)); !strings.HasSuffix(values, offset) {
					return reply{} // the table has one row
				}
				return test.search
			}
			return refuse(codeInternal, "transform: out of range")
		}
		db := startServer(t, answer)
		_, err := read(t, db.open(t, patient), geo.Query{CRS: geo.CRS{SRID: geo.WebMercator}})
		if n := db.count(`, t."name"`); n != test.pages || err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: after %d pages: %v", name, n, err)
		}
		db = startServer(t, answer)
		_, err = db.open(t, patient).Tile(t.Context(), cityLayer(), geo.Tile{Limit: 10})
		if n := db.count(".ST_X("); n != test.pages || err == nil || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: after %d tiles: %v", name, n, err)
		}
	}
}

// This program makes tiles of points itself, and reads the table once for it.
func TestTilesOfPoints(t *testing.T) {
	db := startServer(t, func(sql, _ string) reply {
		if strings.Contains(sql, ".ST_X(") {
			return reply{rows: [][][]byte{{int8Of(math.Float64bits(1)), int8Of(math.Float64bits(2)), int8Of(1)}}}
		}
		nowhere := city(t, 2, "Atlantis")
		nowhere[1] = nil
		return reply{rows: [][][]byte{city(t, 1, "Paris"), nowhere}}
	})
	tile, err := db.open(t, patient).Tile(t.Context(), cityLayer(), geo.Tile{Name: "cities", Limit: 10})
	if err != nil || !strings.Contains(string(tile), "Paris") || strings.Contains(string(tile), "Atlantis") {
		t.Errorf("%q, %v", tile, err)
	}
	if n := db.count(" FROM "); n != 2 || db.count("ST_AsMVT") > 0 {
		t.Errorf("%d statements: %q", n, db.executed)
	}
}

// Empty geometries, and those that are not on the map, are in no pixel.
func TestPixels(t *testing.T) {
	at := int8Of(math.Float64bits(0.25))
	never := int8Of(math.Float64bits(math.Inf(1)))
	hash := int8Of(7)
	db := startServer(t, func(string, string) reply {
		return reply{rows: [][][]byte{{nil, at, hash}, {at, nil, hash}, {never, at, hash}, {at, never, hash}, {at, at, hash}}}
	})
	s := db.open(t, patient)
	withConn(t, s, func(conn *session) {
		st := newStatement()
		st.add("SELECT pixels")
		town := geo.Tile{Matrix: 3}
		small, read, err := s.readPoints(t.Context(), conn, nil, town, st)
		if err != nil || read != 5 || len(small) != 1 || small[0] != (mvt.Small{Place: mvt.MortonCodeIn(town, 0.25, 0.25), Hash: 7, Key: 7}) {
			t.Errorf("%+v of %d, %v", small, read, err)
		}
	})
}

func withConn(t *testing.T, s *source, do func(*session)) {
	t.Helper()
	conn, err := s.pool.Acquire(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Release()
	do(&session{source: s, conn: conn.Conn()})
}

// Either all corners of an extent are converted, or none.
func TestCornersInDegrees(t *testing.T) {
	corners := reply{rows: [][][]byte{texts("7", "51"), texts("8", "52")}}
	for name, test := range map[string]struct {
		answer    reply
		converted bool
	}{"all": {corners, true}, "one": {reply{rows: corners.rows[:1]}, false}, "refused": {refuse(codeInternal, "transform"), false}} {
		s := startServer(t, func(string, string) reply { return test.answer }).open(t, patient)
		withConn(t, s, func(conn *session) {
			points := []orb.Point{{400_000, 5_700_000}, {500_000, 5_800_000}}
			if got := mapLayerMapping(t, "Point", utm32).inDegrees(t.Context(), conn, points); got != test.converted || (got && points[1] != (orb.Point{8, 52})) {
				t.Errorf("%s: %t, %v", name, got, points)
			}
		})
	}
}

// Behind a pooler, each statement has a transaction of its own, with its settings. That includes the four that inspect the table.
func TestStatementsBehindAPooler(t *testing.T) {
	db := startServer(t, func(string, string) reply { return reply{rows: [][][]byte{city(t, 1, "Paris")}} })
	s := db.open(t, patient)
	s.share(t.Context())
	features, err := read(t, s, geo.Query{})
	if err != nil || len(features) != 1 || db.count(setLocal) != 5 {
		t.Errorf("%s, %v: %q", features, err, db.executed)
	}
}

func TestSortedPagesThatDoNotFit(t *testing.T) {
	s := startServer(t, func(string, string) reply { return reply{} }).open(t, patient)
	byName := []geo.Sort{{Property: "name"}}
	unkeyed := geo.Query{Sort: byName}.Order("")
	for name, test := range map[string]struct {
		column string
		query  geo.Query
		want   error
	}{
		"a column that is gone":     {"", geo.Query{Sort: []geo.Sort{{Property: "mayor"}}}, geo.ErrUnavailable},
		"a cursor of another order": {"", geo.Query{Sort: byName, From: &geo.Cursor{Key: "id", Value: `["Paris","1"]`}}, geo.ErrCursor},
		"ids that are not unique":   {"name", geo.Query{Sort: byName, From: &geo.Cursor{Key: unkeyed, Value: `["Paris","1"]`}}, geo.ErrCursor},
	} {
		layer := cityLayer()
		layer.IDColumn = test.column
		test.query.Limit = 1
		if _, err := s.Query(t.Context(), layer, test.query, func([]byte) error { return nil }); !errors.Is(err, test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A page that is read backwards can begin among the rows with a name, and end among those without one.
func TestPagesThatEndWithRowsWithoutAName(t *testing.T) {
	db := startServer(t, func(sql, _ string) reply {
		if strings.Contains(sql, "NULL::pg_catalog.text") {
			return reply{rows: [][][]byte{{nil, []byte("5")}}}
		}
		return reply{rows: [][][]byte{texts("Paris", "4"), texts("Lyon", "3")}}
	})
	s := db.open(t, patient)
	p := mapLayerMapping(t, "Point", geo.WGS84)
	order := &sorting{p, p.terms([]geo.Sort{{Property: "name"}})}
	last := "6"
	withConn(t, s, func(conn *session) {
		before, err := s.sortKeyBefore(t.Context(), conn, order.parts(), &conditions{}, geo.SortKey{nil, &last}, 2)
		if err != nil || before.String() != `["Lyon","3"]` {
			t.Errorf("%s, %v", before, err)
		}
	})
}

// A server that refuses a session is not asked again and again, and one that is silent is not waited for longer than
// configured.
func TestSessionsThatDoNotBegin(t *testing.T) {
	for name, test := range map[string]struct {
		wait   time.Duration
		change func(*server)
		want   string
	}{
		"refused": {patient, func(db *server) { db.refuses = "28P01" }, "password authentication failed"},
		"silent":  {firstLook + 10*time.Millisecond, func(db *server) { db.deaf = true }, "no answer in time"},
	} {
		db := startServer(t, func(string, string) reply { return reply{} })
		s := db.open(t, test.wait)
		db.change(func() { test.change(db) })
		s.pool.Reset()
		if _, err := read(t, s, geo.Query{}); !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), test.want) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// Points that are kept in memory show the same in each tile. They are given up if they need too much memory or time.
func TestPointsInMemory(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	ends := false
	db := startServer(t, func(string, string) reply {
		if ends {
			cancel()
		}
		unnamed := city(t, 2, "")
		unnamed[2] = nil
		return reply{rows: [][][]byte{unnamed, city(t, 1, "Paris")}}
	})
	s := db.open(t, patient)
	load := func(limit int) (all *points, err error) {
		t.Helper()
		return all, s.withConnection(ctx, cityLayer(), func(conn *session, table *table) error {
			p, err := table.mappingFor(cityLayer())
			if err != nil {
				return err
			}
			st := newStatement()
			st.add("SELECT points")
			st.fresh = true
			all, err = s.allPoints(ctx, conn, p, st, 2, limit)
			return err
		})
	}
	all, err := load(1 << 30)
	if err != nil {
		t.Fatal(err)
	}
	if tile, ok := all.Tile(geo.Tile{Name: "cities", Limit: 10}); !ok || strings.Count(string(tile), "Paris") != 1 {
		t.Errorf("%q, %t", tile, ok)
	}
	if _, ok := all.Tile(geo.Tile{Matrix: mvt.FinestMatrix + 1}); ok {
		t.Error("it draws a tile that is finer than the places that it keeps")
	}
	if _, err := load(100); !errors.Is(err, errHeavy) {
		t.Errorf("with little memory: %v", err)
	}
	db.change(func() { ends = true })
	if _, err := load(1 << 30); !errors.Is(err, errHeavy) {
		t.Errorf("without more time: %v", err)
	}
}
