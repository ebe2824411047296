package postgis

import (
	"context"
	"sync"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// signalDelay is the time for an acknowledged cancellation to reach its backend, so that it cannot hit the next statement.
const signalDelay = 100 * time.Millisecond

// canceller cancels a statement whose context has ended. Like libpq, it waits for the response to its cancel request.
// pgx's own handler hangs up as soon as the statement ends, which makes PgBouncer 1.18 exit with "bad client state".
type canceller struct {
	conn           *pgconn.PgConn
	statementEnded context.CancelFunc
	request        sync.WaitGroup
}

// HandleCancel implements ctxwatch.Handler.
func (c *canceller) HandleCancel(ctx context.Context) {
	ctx = context.WithoutCancel(ctx)
	deadline := time.Now().Add(cancelDelay + cancelGrace)
	_ = c.conn.Conn().SetDeadline(deadline) // it fails only on a closed connection
	running, ended := context.WithCancel(ctx)
	c.statementEnded = ended
	c.request.Go(func() {
		if !clock.Sleep(running, cancelDelay) {
			return
		}
		bounded, cancel := context.WithDeadline(ctx, deadline)
		defer cancel()
		_ = c.conn.CancelRequest(bounded) // if it fails, the deadline closes the connection
		clock.Sleep(ctx, signalDelay)
	})
}

// HandleUnwatchAfterCancel implements ctxwatch.Handler.
func (c *canceller) HandleUnwatchAfterCancel() {
	c.statementEnded()
	c.request.Wait()
	_ = c.conn.Conn().SetDeadline(time.Time{})
}
