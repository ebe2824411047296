//go:build linux

package sick

import (
	"context"
	"fmt"
	"io"
	"net"
	"sync"

	"github.com/honua-io/honua-gitops/test/lib/cell"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

const (
	databasePort = 5432
	schema       = `
		CREATE TABLE sites (id integer PRIMARY KEY, geom geometry(Point, 4326));
		INSERT INTO sites SELECT i, ST_Point(10, 50 + i / 100.0, 4326) FROM generate_series(1, 20) i`
	// siteFilter hides the row at hiddenSitePath.
	siteFilter     = "id < 10"
	hiddenSitePath = "/ogc/collections/sites/items/15"
)

// startDatabase starts PostGIS on the hub. It listens on loopback, so a proxy makes it reachable for the nodes.
func (s *Site) startDatabase() {
	server := postgres.ForTest(s.t)
	s.must(server.Run(s.t.Context(), "postgres", "CREATE DATABASE gis TEMPLATE "+postgres.Template))
	s.must(server.Run(s.t.Context(), "gis", schema))
	listener, err := net.Listen("tcp", fmt.Sprintf("%s:%d", cell.Host(cell.Hub), databasePort))
	s.must(err)
	s.background(func(ctx context.Context) error {
		proxy(ctx, listener, fmt.Sprintf("127.0.0.1:%d", server.Port))
		return nil
	})
	s.database = fmt.Sprintf("postgres://%s:%s@%s/gis?sslmode=disable", postgres.Admin, postgres.AdminPassword, listener.Addr())
}

// proxy forwards connections to an address until the context ends.
func proxy(ctx context.Context, listener net.Listener, address string) {
	var copies sync.WaitGroup
	defer copies.Wait()
	context.AfterFunc(ctx, func() { listener.Close() })
	forward := func(to, from net.Conn) {
		defer to.Close()
		_, _ = io.Copy(to, from) // either end notices an error itself
	}
	for {
		client, err := listener.Accept()
		if err != nil {
			return
		}
		server, err := net.Dial("tcp", address)
		if err != nil {
			client.Close()
			continue
		}
		context.AfterFunc(ctx, func() { client.Close() })
		copies.Go(func() { forward(server, client) })
		copies.Go(func() { forward(client, server) })
	}
}
