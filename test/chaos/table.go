//go:build linux

package chaos

import (
	"context"
	"fmt"

	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// databaseDir is on the cell's own file system, and disappears with it. All hosts reach the database through the socket in it.
const databaseDir = "/run/database"

// table is the captured table of a round.
type table struct{ server *postgres.Server }

// startTable starts a database with a good load.
func startTable(ctx context.Context) (*table, error) {
	server, err := postgres.New(ctx, databaseDir, 0)
	if err != nil {
		return nil, err
	}
	const schema = "CREATE EXTENSION postgis; CREATE TABLE places (id integer PRIMARY KEY, geom geometry(Point, 4326))"
	if err := server.Run(ctx, "postgres", schema); err != nil {
		return nil, err
	}
	t := &table{server}
	return t, t.Load(ctx, 1000)
}

// Load replaces the rows in one transaction.
func (t *table) Load(ctx context.Context, rows int) error {
	const load = "TRUNCATE places; INSERT INTO places SELECT i, ST_Point(10 + i / 1e3, 50 + i %% 7 / 1e2, 4326) FROM generate_series(1, %d) i"
	return t.server.Run(ctx, "postgres", fmt.Sprintf(load, rows))
}

// define adds the table's layer to a repository.
func (t *table) define(repo *harness.Repo) {
	repo.AddTable(history.TableEnvironment, map[string]any{
		"id": history.TableLayer, "title": "Places", "datasource": "gis", "table": "places",
		"geometryColumn": "geom", "geometryType": "Point", "srid": 4326,
	}, map[string]any{
		"id": "gis", "type": "PostgreSQL", "capture": map[string]any{},
		"connectionString": t.server.Socket(postgres.Admin, postgres.AdminPassword, "postgres"),
	})
}
