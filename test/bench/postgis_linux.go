package main

import (
	"context"
	"errors"
	"fmt"
	"os"

	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// pointCount is the number of points in the table. They are spread evenly over the world.
const pointCount = 200_000

const (
	readerName     = "honua"
	readerPassword = "not-a-secret"
)

// pointTable creates the table that the example's layer reads, with more rows.
const pointTable = `CREATE EXTENSION postgis;
CREATE TABLE public.cities (id serial PRIMARY KEY, geom geometry(Point, 4326) NOT NULL, name text, population integer, country text);
INSERT INTO public.cities (geom, name, population, country)
  SELECT ST_SetSRID(ST_Point(random() * 360 - 180, random() * 180 - 90), 4326), 'Settlement ' || i, (random() * 1e7)::integer, 'Country ' || i %% 200
  FROM generate_series(1, %d) i;
CREATE INDEX ON public.cities USING gist (geom);
CREATE ROLE %s LOGIN PASSWORD '%s'; GRANT SELECT ON public.cities TO %[2]s`

// startDatabase starts an empty database. end stops it and deletes its files.
func startDatabase(ctx context.Context) (server *postgres.Server, end func() error, err error) {
	// The folder is not in the scratch folder, because the user that runs the database must be able to open it.
	dir, err := os.MkdirTemp("", "honua-bench-postgres")
	if err != nil {
		return nil, nil, err
	}
	server, err = postgres.New(ctx, dir, 0)
	if err != nil {
		return nil, nil, errors.Join(err, os.RemoveAll(dir))
	}
	return server, func() error { return errors.Join(server.Close(), os.RemoveAll(dir)) }, nil
}

// pointServer is startDatabase with the table.
func pointServer(ctx context.Context) (server *postgres.Server, end func() error, err error) {
	server, end, err = startDatabase(ctx)
	if err != nil {
		return nil, nil, err
	}
	for _, statement := range []string{fmt.Sprintf(pointTable, pointCount, readerName, readerPassword), "VACUUM ANALYZE public.cities"} {
		if err := server.Run(ctx, "postgres", statement); err != nil {
			return nil, nil, errors.Join(err, end())
		}
	}
	return server, end, nil
}

// postgis requests features from one node that reads them from a database. The node, the database and the client are on
// the same machine. The node reaches the database first over TCP, and then over its Unix socket.
func postgis(ctx context.Context, b *bench) (err error) {
	server, end, err := pointServer(ctx)
	if err != nil {
		return err
	}
	defer func() { err = errors.Join(err, end()) }()
	for _, way := range []struct{ name, connection string }{
		{"postgis", server.Net(readerName, readerPassword, "postgres")},
		{"postgis-socket", server.Socket(readerName, readerPassword, "postgres")},
	} {
		if err := askDatabase(ctx, b, way.name, way.connection, server.PID()); err != nil {
			return fmt.Errorf("%s: %w", way.name, err)
		}
	}
	return nil
}

// askDatabase starts a cluster that reads the table over this connection, and sends requests to its first node.
func askDatabase(ctx context.Context, b *bench, name, connection string, serverPID int) error {
	if err := os.Setenv(scaffold.ConnectionVariable, connection); err != nil {
		return err
	}
	cluster, err := b.smallOf(ctx, neverSeconds, scaffold.PostGISFiles)
	if err != nil {
		return err
	}
	defer cluster.stop()
	node := cluster.Nodes[0]
	return b.ask(ctx, map[string]int{"node": node.PID(), "postgres": serverPID}, node.HTTP, []asking{
		{name + "/collections", func() string { return collectionsPath }},
		// On average, a box of three degrees has 28 points, and one of thirty degrees has 2,800.
		{name + "/items-10", randomPage(itemsPath, area{3, 3, 10}, 10)},
		{name + "/items-1000", randomPage(itemsPath, area{30, 30, 200}, 1000)},
	})
}
