//go:build system

package postgis

import (
	"flag"
	"fmt"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

var largePoints = flag.Int("points", 100_000, "how many points the table of TestWebMapOfALargeTable has")

// A web map asks for 25 tiles of a large table at once, while an import has locked another table of the same database and a
// program waits for that one. All tiles arrive.
func TestWebMapOfALargeTable(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "large", fmt.Sprintf(`
CREATE TABLE locked (id int PRIMARY KEY, geom geometry(Point, 4326)); INSERT INTO locked VALUES (1, 'SRID=4326;POINT(1 1)');
CREATE TABLE points AS SELECT i AS id, 'point ' || i AS name, ST_SetSRID(ST_Point(random() * 360 - 180, random() * 160 - 80), 4326)::geometry(Point, 4326) AS geom
  FROM generate_series(1, %d) i;
ALTER TABLE points ADD PRIMARY KEY (id); CREATE INDEX ON points USING gist (geom); ANALYZE points`, *largePoints))
	source := d.open()
	d.lock("locked")
	var all sync.WaitGroup
	for range 12 {
		all.Go(func() {
			if _, _, err := tryAsk(t.Context(), source, pointsOf("locked"), geo.Query{}); err == nil {
				t.Error("the locked table was read")
			}
		})
	}
	begun := time.Now()
	for row := range 5 {
		for column := range 5 {
			all.Go(func() {
				tile, err := source.(registry.Tiler).Tile(t.Context(), pointsOf("points"), geo.Tile{Matrix: 3, Row: row + 1, Column: column + 1, Name: "points", Limit: 3500})
				if err != nil || len(tile) == 0 {
					t.Errorf("the tile %d/%d has %d bytes: %v", row, column, len(tile), err)
				}
			})
		}
	}
	wait.DoneWithin(t, 5*wait.Limit, all.Wait)
	t.Logf("25 tiles of %d points took %v", *largePoints, time.Since(begun))
}
