//go:build system

package postgis

import (
	"log/slog"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/postgis"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// Before the first request comes, there are connections that have already read the layer.
func TestConnectionsAreReadied(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "warm", `CREATE TABLE warm (id integer PRIMARY KEY, geom geometry(Point, 4326)); INSERT INTO warm VALUES (1, ST_SetSRID(ST_Point(1, 2), 4326));`)
	source := d.open()
	driver, err := postgis.New(postgis.Config{Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	layer := &model.Layer{ID: "warm", Table: "warm", GeometryColumn: "geom", GeometryType: "Point", SRID: 4326}
	missing := &model.Layer{ID: "missing", Table: "missing", GeometryColumn: "geom", SRID: 4326}
	driver.Warm(t.Context(), source, []*model.Layer{missing, layer})
	conn, err := pgx.Connect(t.Context(), d.server.URL(postgres.Admin, postgres.AdminPassword, d.name))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close(t.Context())
	rows, err := conn.Query(t.Context(), "SELECT query FROM pg_stat_activity WHERE application_name = 'honua'")
	if err != nil {
		t.Fatal(err)
	}
	last, err := pgx.CollectRows(rows, pgx.RowTo[string])
	if err != nil || len(last) != 4 {
		t.Fatalf("%d connections, %v", len(last), err)
	}
	for _, statement := range last {
		if !strings.Contains(statement, `"warm"`) {
			t.Errorf("a connection has done nothing but %s", statement)
		}
	}
}

// I33: the spare connections stay free for the verification that follows an activation.
func TestBusyPoolIsNotWarmed(t *testing.T) {
	t.Parallel()
	d := newDatabase(t, postgres.ForTest(t), "hot", homesSchema+"; CREATE TABLE cold (LIKE homes INCLUDING ALL)")
	source := d.open()
	var hold func(connections int) error
	hold = func(connections int) error {
		if connections == 0 {
			new(postgis.Driver).Warm(t.Context(), source, []*model.Layer{layerOfPoints("cold", 25832)})
			return nil
		}
		_, err := source.Query(t.Context(), layerOfPoints("homes", 25832), geo.Query{Limit: 1}, func([]byte) error {
			return hold(connections - 1)
		})
		return err
	}
	if err := hold(4); err != nil {
		t.Fatal(err)
	}
	last := d.psql("SELECT query FROM pg_stat_activity WHERE application_name = 'honua'")
	if !strings.Contains(last, `"homes"`) || strings.Contains(last, `"cold"`) {
		t.Errorf("the last statements of the connections are:\n%s", last)
	}
}
