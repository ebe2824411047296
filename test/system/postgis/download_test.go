//go:build system

package postgis

import (
	"context"
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// snapshotReader is implemented by data sources that can read all features of a query from one database snapshot. Honua
// uses it when a client downloads a layer as a file.
type snapshotReader interface {
	ReadSnapshot(ctx context.Context, layer *model.Layer, q geo.Query, emit func([]byte) error) error
}

// loadTowns returns SQL that inserts `count` rows, with ids starting at `from`. Every row has the text `load` as its
// name. In every seventh row, the column "rank" is NULL.
func loadTowns(table, load string, from, count int) string {
	return fmt.Sprintf(`INSERT INTO %s SELECT i, '%s', NULLIF(i %% 7, 0), ST_Point(i %% 180, i %% 80, 4326) FROM generate_series(%d, %d) i;`,
		table, load, from, from+count-1)
}

func townsSchema(table string, count int) string {
	return "CREATE TABLE " + table + " (id int PRIMARY KEY, name text, rank int, geom geometry(Point, 4326));" + loadTowns(table, "first", 1, count)
}

// download reads the features of a table that match q, as Honua does for a client's download. It calls `meanwhile`, if
// not nil, after the first feature has arrived.
func download(ctx context.Context, source registry.Source, table string, q geo.Query, meanwhile func()) (features []string, err error) {
	if q.Limit == 0 {
		q.Limit = geo.NoLimit
	}
	err = source.(snapshotReader).ReadSnapshot(ctx, pointsOf(table), q, func(feature []byte) error {
		features = append(features, string(feature))
		if len(features) == 1 && meanwhile != nil {
			meanwhile()
		}
		return nil
	})
	return features, err
}

// I31: a download does not see changes that are committed to its table while it runs, even if the download is sorted or
// goes through a connection pooler.
func TestDownloadReadsOneSnapshot(t *testing.T) {
	const rows = 12_000
	d := newDatabase(t, postgres.ForTest(t), "snapshot", townsSchema("towns", rows))
	load := "first"
	for name, connection := range map[string]string{"direct": d.connection(), "pooled": startPooler(t, d, "transaction", "")} {
		source, err := openSource(t, connection)
		if err != nil {
			t.Fatal(err)
		}
		for _, sort := range [][]geo.Sort{nil, {{Property: "rank", Descending: true}}} {
			next := fmt.Sprint(name, len(sort))
			features, err := download(t.Context(), source, "towns", geo.Query{Sort: sort}, func() {
				d.run("DELETE FROM towns;" + loadTowns("towns", next, len(next)*rows+len(sort), rows))
			})
			if count := strings.Count(strings.Join(features, ""), `"`+load+`"`); err != nil || count != rows || len(features) != rows {
				t.Errorf("%s: %d features, %d of them from before the load: %v", next, len(features), count, err)
			}
			load = next
		}
	}
}

func TestDownloadHasTheFeaturesOfThePages(t *testing.T) {
	source := newDatabase(t, postgres.ForTest(t), "same", townsSchema("towns", 500)).open()
	for _, sort := range [][]geo.Sort{nil, {{Property: "rank"}}, {{Property: "rank", Descending: true}, {Property: "id", Descending: true}}} {
		queries := []geo.Query{{Limit: 1000}, {Limit: 30, Offset: 410}, {Limit: 1000, BBox: &geo.BBox{MinX: 9, MinY: 9, MaxX: 60, MaxY: 60}}}
		for _, offset := range []int{100, 420, 460} { // before, across and after the first row without a rank
			_, page := ask(t, source, pointsOf("towns"), geo.Query{Limit: 20, Offset: offset, Sort: sort})
			queries = append(queries, geo.Query{Limit: 1000, From: page.Next}, geo.Query{Limit: 50, From: page.Previous})
		}
		for _, q := range queries {
			q.Sort = sort
			want, _ := ask(t, source, pointsOf("towns"), q)
			got, err := download(t.Context(), source, "towns", q, nil)
			if err != nil || len(want) == 0 || !slices.Equal(got, want) {
				t.Errorf("%+v: %d features instead of %d, or others: %v", q, len(got), len(want), err)
			}
		}
	}
}

// csvOfCities downloads the layer "cities" as CSV, and returns the names of its features.
func (s *serving) csvOfCities(ctx context.Context) (status int, names []string, err error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, s.server.URL+"/ogc/collections/cities/items?f=csv", nil)
	if err != nil {
		return 0, nil, err
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		return 0, nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		_, err = io.Copy(io.Discard, response.Body)
		return response.StatusCode, nil, err
	}
	rows, err := csv.NewReader(response.Body).ReadAll()
	if err != nil {
		return 0, nil, err
	}
	for _, row := range rows[1:] {
		names = append(names, row[1])
	}
	return response.StatusCode, names, nil
}

// The test repeatedly truncates and reloads a table. Every download during that time must have all rows of one load.
// TRUNCATE is not MVCC-safe: a download that took its snapshot and then waited for the TRUNCATE's lock would see an
// empty table.
func TestReloadsFinishBesideVisitorsWhoDownloadWithoutPause(t *testing.T) {
	const rows = 3000
	d := newDatabase(t, postgres.ForTest(t), "reload", townsSchema("cities", rows))
	s := serve(t, d.connection())
	s.deploy("digest", "Cities", "name")
	ctx, stop := context.WithCancel(t.Context())
	var visitors sync.WaitGroup
	var latest atomic.Value
	for range 4 {
		visitors.Go(func() {
			for ctx.Err() == nil {
				status, names, err := s.csvOfCities(ctx)
				switch {
				case ctx.Err() != nil, status == http.StatusServiceUnavailable:
				case err != nil || len(names) != rows || len(slices.Compact(names)) != 1:
					t.Errorf("status %d, %d rows: %v", status, len(names), err)
					return
				default:
					latest.Store(names[0])
				}
			}
		})
	}
	for i := range 5 {
		load := fmt.Sprint("load ", i)
		d.run("SET lock_timeout = '20s'; TRUNCATE cities;" + loadTowns("cities", load, i*rows, rows))
		wait.Until(t, "a download of "+load, func() bool { return latest.Load() == load })
	}
	stop()
	wait.Done(t, visitors.Wait)
}

// A download must abort when a TRUNCATE is waiting for the lock on its table. Honua has two ways to detect the waiting
// TRUNCATE. The test covers each with a download that would take minutes to finish:
//   - The sorted download is stuck in its first FETCH, so Honua has to check from a second connection.
//   - The unsorted download has a pool of one connection, so Honua has to check between two FETCH statements.
func TestDownloadGivesWayToATruncate(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "giveway", townsSchema("towns", 100_000)+`
CREATE FUNCTION slow(int) RETURNS int LANGUAGE sql VOLATILE AS 'SELECT $1 FROM pg_sleep(0.001)';
CREATE VIEW slow AS SELECT id, name, slow(rank) AS rank, geom FROM towns`)
	d.onEachRoute(t, checkDownloadGivesWay)
}

func checkDownloadGivesWay(t *testing.T, d *database) {
	observer, err := pgx.Connect(t.Context(), d.server.URL(postgres.Admin, postgres.AdminPassword, d.name))
	if err != nil {
		t.Fatal(err)
	}
	defer observer.Close(t.Context())
	for name, test := range map[string]struct {
		table, settings string
		sort            []geo.Sort
	}{
		"between fetches": {"towns", ";Maximum Pool Size=1", nil},
		"during a fetch":  {"slow", ";Command Timeout=600", []geo.Sort{{Property: "rank"}}},
	} {
		source, err := openSource(t, d.connection()+test.settings)
		if err != nil {
			t.Fatal(err)
		}
		ended := make(chan error, 1)
		go func() {
			q := geo.Query{Limit: geo.NoLimit, Sort: test.sort}
			ended <- source.(snapshotReader).ReadSnapshot(t.Context(), pointsOf(test.table), q, func([]byte) error {
				clock.Sleep(t.Context(), time.Millisecond) // a slow disk
				return nil
			})
		}()
		wait.Until(t, "the download", func() (fetches bool) {
			const running = "SELECT EXISTS (SELECT FROM pg_stat_activity WHERE query LIKE 'FETCH%' AND xact_start IS NOT NULL)"
			return observer.QueryRow(t.Context(), running).Scan(&fetches) == nil && fetches
		})
		d.run("BEGIN; SET LOCAL lock_timeout = '20s'; TRUNCATE towns; ROLLBACK")
		if err := wait.Receive(t, ended); !errors.Is(err, registry.ErrLocked) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

func TestDownloadsLeaveAConnectionForOtherReaders(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "leave", townsSchema("towns", 10)+townsSchema("villages", 10))
	source, err := openSource(t, d.connection()+";Maximum Pool Size=2")
	if err != nil {
		t.Fatal(err)
	}
	begun := make(chan struct{}, 2)
	finish := make(chan struct{})
	var downloads sync.WaitGroup
	for _, table := range []string{"towns", "villages"} {
		downloads.Go(func() {
			_, err := download(t.Context(), source, table, geo.Query{}, func() {
				begun <- struct{}{}
				<-finish
			})
			if err != nil {
				t.Error(err)
			}
		})
	}
	wait.Receive(t, begun)
	for range 10 {
		ask(t, source, pointsOf("towns"), geo.Query{})
		ask(t, source, pointsOf("villages"), geo.Query{})
	}
	close(finish)
	wait.Done(t, downloads.Wait)
}

// If PostGIS cannot transform one geometry, the first call of ReadSnapshot fails with geo.ErrRestart. The second call
// returns all rows, with a null geometry in the affected row.
func TestDownloadStartsAgainAfterAnUnconvertibleGeometry(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "unconvertible", `
CREATE TABLE plots (id int PRIMARY KEY, geom geometry(Point, 25832));
INSERT INTO plots SELECT i, ST_Point(CASE i WHEN 700 THEN 1e20 ELSE 500000 + i END, 5600000, 25832) FROM generate_series(1, 1000) i`)
	source := d.open().(snapshotReader)
	layer := pointsOf("plots")
	layer.SRID = 25832
	read := func() (all string, err error) {
		err = source.ReadSnapshot(t.Context(), layer, geo.Query{Limit: geo.NoLimit}, func(feature []byte) error {
			all += string(feature)
			return nil
		})
		return all, err
	}
	if _, err := read(); !errors.Is(err, geo.ErrRestart) {
		t.Fatalf("the first attempt: %v", err)
	}
	all, err := read()
	if err != nil || strings.Count(all, `"Feature"`) != 1000 || strings.Count(all, `"geometry":null`) != 1 {
		t.Errorf("%d features, %v", strings.Count(all, `"Feature"`), err)
	}
}
