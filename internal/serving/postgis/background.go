package postgis

import (
	"context"
	"errors"

	"github.com/honua-io/honua-gitops/internal/geo"
)

const (
	// backgroundQueue is the limiter's key for all probes, profiles and checks, which together get the share of one table.
	backgroundQueue = "background checks"
	// backgroundLockTimeout is short, so that locked tables do not occupy connections.
	backgroundLockTimeout = "100ms"
)

// inBackground runs statements for which no client waits, and converts their error. It repeats them once if the
// connection had broken unnoticed, or after a recovery conflict.
func (s *source) inBackground(ctx context.Context, do func(*session) error) error {
	for attempt := 0; ; attempt++ {
		var err error
		unavailable := s.borrow(ctx, backgroundQueue, func(conn *session) error {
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

// readOnly calls do in a read-only transaction with backgroundLockTimeout.
func (s *source) readOnly(ctx context.Context, conn *session, do func() error) error {
	defer conn.rollback(ctx)
	if err := conn.begin(ctx, timeouts{statement: s.timeouts.statement, lock: backgroundLockTimeout}); err != nil {
		return err
	}
	return do()
}
