package postgis

import (
	"context"
	"errors"
	"strconv"
	"time"

	"github.com/jackc/pgx/v5/pgxpool"

	"github.com/honua-io/honua-gitops/internal/geo"
)

const (
	// backgroundQueue is the limiter's key for all probes, profiles and checks, which together get the share of one table.
	backgroundQueue = "background checks"
	// backgroundLockTimeout is short, so that locked tables do not occupy connections.
	backgroundLockTimeout = 100 * time.Millisecond
)

// inBackground runs statements for which no client waits, and converts their error. It repeats them once if the
// connection had broken unnoticed, or after a recovery conflict.
func (s *source) inBackground(ctx context.Context, do func(*pgxpool.Conn) error) error {
	for attempt := 0; ; attempt++ {
		var err error
		unavailable := s.borrow(ctx, backgroundQueue, func(conn *pgxpool.Conn) error {
			err = do(conn)
			return nil
		})
		switch {
		case unavailable != nil:
			return unavailable
		case err == nil || errors.Is(err, geo.ErrUnavailable) || errors.Is(err, errors.ErrUnsupported):
			return err
		case attempt > 0 || ctx.Err() != nil:
			return failed(ctx, s.where, err)
		case isBroken(err):
			s.pool.Reset()
		case !isRecoveryConflict(err):
			return failed(ctx, s.where, err)
		}
	}
}

// readOnly calls do in a read-only transaction with statement and lock timeouts, which also apply behind a pooler.
func (s *source) readOnly(ctx context.Context, conn *pgxpool.Conn, do func() error) error {
	const limits = "SELECT pg_catalog.set_config('statement_timeout', $1, true), pg_catalog.set_config('lock_timeout', $2, true)"
	if _, err := conn.Exec(ctx, "BEGIN READ ONLY"); err != nil {
		return err
	}
	// If this fails, the pool discards the connection.
	defer func() { _, _ = conn.Exec(ctx, "ROLLBACK") }()
	if _, err := conn.Exec(ctx, limits, s.timeout, strconv.FormatInt(backgroundLockTimeout.Milliseconds(), 10)); err != nil {
		return err
	}
	return do()
}
