package postgis

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// A server that has no free session is asked again this often, at this interval. Meanwhile the other nodes, which stage the
// same commit, close their idle connections too.
const (
	fullRetries  = 12
	fullInterval = 250 * time.Millisecond
)

// openPools has the connection pools of a driver. While a commit changes a connection string, the old pool and the new one
// are both open, and the old one's idle connections must not keep the new one out.
type openPools struct {
	mu  sync.Mutex
	all []*pgxpool.Pool
}

// open is like the function open, but makes room at the server.
func (o *openPools) open(ctx context.Context, config *pgxpool.Config) (pool *pgxpool.Pool, shared bool, err error) {
	o.trim(ctx, config, config.MaxConns)
	pool, shared, err = open(ctx, config)
	for retry := 0; isFull(err) && retry < fullRetries; retry++ {
		o.trim(ctx, config, 0)
		if !clock.Sleep(ctx, fullInterval) {
			break
		}
		pool, shared, err = open(ctx, config)
	}
	if err != nil {
		return nil, false, err
	}
	o.mu.Lock()
	defer o.mu.Unlock()
	o.all = append(o.all, pool)
	return pool, shared, nil
}

func (o *openPools) close(pool *pgxpool.Pool) {
	o.mu.Lock()
	o.all = slices.DeleteFunc(o.all, func(other *pgxpool.Pool) bool { return other == pool })
	o.mu.Unlock()
	pool.Close()
}

// trim closes idle connections of the pools that log in as the same user, until each has at most keep. It reports whether
// it closed any. Hosts are not compared, because one server has many names.
func (o *openPools) trim(ctx context.Context, config *pgxpool.Config, keep int32) (closed bool) {
	o.mu.Lock()
	pools := slices.Clone(o.all)
	o.mu.Unlock()
	for _, pool := range pools {
		excess := pool.Stat().TotalConns() - keep
		if excess <= 0 || pool.Config().ConnConfig.User != config.ConnConfig.User {
			continue
		}
		for i, conn := range pool.AcquireAllIdle(ctx) {
			if i < int(excess) {
				_ = conn.Conn().Close(ctx) // the socket is closed in any case
				closed = true
			}
			conn.Release()
		}
	}
	return closed
}
