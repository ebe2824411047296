package postgis

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// warmConnections is the number of connections that are opened before requests need them. It is small, because every
	// node opens them at the same time, and a server allows 100 by default.
	warmConnections = 4
	// Each connection is prepared for at most warmLayers layers and for at most warmTime, because a view may take long to
	// return its first feature.
	warmLayers = 20
	warmTime   = 2 * time.Second
	// warmPatience is how long a prepared connection is kept from requests until the others are open too. The server may
	// not allow more connections.
	warmPatience = 500 * time.Millisecond
)

// Warm opens connections, and each of them reads features of the layers. Without this, the first request on a connection
// can take half a second on a busy machine: the server starts a process, loads PostGIS and plans the statements.
func (d *Driver) Warm(ctx context.Context, opened registry.Source, layers []*model.Layer) {
	s, ok := opened.(*source)
	if !ok {
		return
	}
	count := max(1, min(warmConnections, int(s.pool.Config().MaxConns)/2))
	if s.shared.Load() { // a pooler keeps connections to the server open
		count = 1
	}
	if int(s.pool.Stat().AcquiredConns()) >= count {
		return // enough connections are in use, and the verification of the deployment needs the spare ones (I33)
	}
	var all, taken sync.WaitGroup
	taken.Add(count)
	for range count {
		all.Go(func() {
			conn, err := s.takeNew(ctx)
			taken.Done()
			if err != nil {
				return // the server allows no more connections, or requests meet the same error
			}
			defer conn.Release()
			s.warmAll(ctx, &session{source: s, conn: conn.Conn()}, layers)
			// Keep the connection until all have one. Otherwise the pool would return the same connection again.
			await(&taken, warmPatience)
		})
	}
	all.Wait()
}

func (s *source) takeNew(ctx context.Context) (*pgxpool.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, s.config.AcquireTimeout)
	defer cancel()
	return s.pool.Acquire(ctx)
}

// await waits for the group, but not longer than atMost.
func await(others *sync.WaitGroup, atMost time.Duration) {
	done := make(chan struct{})
	go func() {
		others.Wait()
		close(done)
	}()
	select {
	case <-done:
	case <-time.After(atMost):
	}
}

func (s *source) warmAll(ctx context.Context, conn *session, layers []*model.Layer) {
	ctx, cancel := context.WithTimeout(ctx, warmTime)
	defer cancel()
	for _, layer := range layers[:min(warmLayers, len(layers))] {
		if s.warm(ctx, conn, layer) != nil {
			return // requests meet the same error
		}
	}
}

// warm reads the first feature of a layer, and prepares the statement for features in a box.
func (s *source) warm(ctx context.Context, conn *session, layer *model.Layer) error {
	t, err := s.tables.get(ctx, conn, layer.Table)
	if err != nil || t == nil {
		return err
	}
	p, err := t.mappingFor(layer)
	if err != nil {
		return nil //nolint:nilerr // the others may be right
	}
	if _, err := s.tables.wideOf(ctx, conn, t); err != nil {
		return err
	}
	q := geo.Query{Limit: 1}
	c, err := s.conditions(ctx, conn, layer, p, q, true)
	if err != nil {
		return err
	}
	if _, _, err := s.page(ctx, conn, layer, p, q, c, &geo.Page{}, func([]byte) error { return nil }); err != nil {
		return err
	}
	q.BBox = &geo.BBox{MaxX: 1, MaxY: 1}
	c, err = s.conditions(ctx, conn, layer, p, q, true)
	if err != nil || c.fresh || s.shared.Load() {
		return err
	}
	_, err = preparedOf(conn.pg()).get(ctx, conn.pg(), p.selectPage(q, c).sql)
	return err
}
