//go:build system

package postgis

import (
	"errors"
	"fmt"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// awaitTrue waits until a condition in SQL holds.
func (d *database) awaitTrue(t *testing.T, condition string) {
	t.Helper()
	wait.Until(t, condition, func() bool {
		return d.server.Run(t.Context(), d.name, "DO $$ BEGIN ASSERT "+condition+"; END $$") == nil
	})
}

const somebodyWaits = "EXISTS (SELECT FROM pg_locks WHERE NOT granted)"

// slowDownload starts a download of the table towns that takes a millisecond for each row, and returns after its first row.
// The results are the number of rows so far, and a channel for the outcome.
func (d *database) slowDownload(t *testing.T) (*atomic.Int64, chan error) {
	t.Helper()
	rows := new(atomic.Int64)
	ended := make(chan error, 1)
	source := d.open().(snapshotReader)
	go func() {
		ended <- source.ReadSnapshot(t.Context(), pointsOf("towns"), geo.Query{Limit: geo.NoLimit}, func([]byte) error {
			rows.Add(1)
			clock.Sleep(t.Context(), time.Millisecond)
			return nil
		})
	}()
	wait.Until(t, "the download", func() bool { return rows.Load() > 0 })
	return rows, ended
}

func TestDownloadOnAStandbyGivesWayToReplay(t *testing.T) {
	primary := newDatabase(t, postgres.ForTest(t), "replay", townsSchema("towns", 100_000))
	primary.run("ALTER SYSTEM SET max_standby_streaming_delay = -1") // PostgreSQL itself never cancels the download
	standby := &database{t: t, server: primary.server.Standby(t), name: primary.name}
	_, ended := standby.slowDownload(t)
	primary.run("TRUNCATE towns")
	if err := wait.Receive(t, ended); !errors.Is(err, registry.ErrLocked) {
		t.Error(err)
	}
}

func TestDownloadGivesWayOnlyToAnIndexOfItsOwnTable(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "indexes", townsSchema("towns", 100_000)+townsSchema("villages", 10))
	rows, ended := d.slowDownload(t)
	indexed := make(chan error, 1)
	go func() { indexed <- d.server.Run(t.Context(), d.name, "CREATE INDEX CONCURRENTLY ON villages (name)") }()
	d.awaitTrue(t, somebodyWaits)
	enough := rows.Load() + 1500 // the download looks for waiting sessions at least twice meanwhile
	wait.Until(t, "more rows", func() bool { return rows.Load() > enough || len(ended) > 0 })
	if len(ended) > 0 {
		t.Fatalf("the index of another table has ended the download: %v", <-ended)
	}
	d.run("CREATE INDEX CONCURRENTLY ON towns (name)")
	if err := wait.Receive(t, ended); !errors.Is(err, registry.ErrLocked) {
		t.Error(err)
	}
	if err := wait.Receive(t, indexed); err != nil {
		t.Error(err)
	}
}

// I31: the download cannot lock the table behind a function, so its snapshot is older than the TRUNCATE.
func TestEmptyDownloadIsRepeated(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "repeated", townsSchema("towns", 200)+`
CREATE TABLE shape (LIKE towns);
CREATE FUNCTION chosen() RETURNS SETOF shape STABLE LANGUAGE plpgsql AS 'BEGIN RETURN QUERY SELECT * FROM towns; END';
CREATE VIEW computed AS SELECT * FROM chosen()`)
	d.onEachRoute(t, checkEmptyDownloadIsRepeated)
}

func checkEmptyDownloadIsRepeated(t *testing.T, d *database) {
	source := d.open()
	ask(t, source, pointsOf("computed"), geo.Query{}) // so that only the cursor has to wait
	commit := d.server.Begin(t, d.name, "TRUNCATE towns;"+loadTowns("towns", "second", 1, 300))
	result := make(chan string, 1)
	go func() {
		features, err := download(t.Context(), source, "computed", geo.Query{}, nil)
		result <- fmt.Sprint(len(features), err)
	}()
	d.awaitTrue(t, somebodyWaits)
	commit()
	if got := wait.Receive(t, result); got != "300 <nil>" {
		t.Errorf("got %s, want 300 features", got)
	}
}
