package captures

import (
	"context"
	"strconv"
	"sync"
	"time"

	"github.com/honua-io/honua-gitops/internal/syntax/connstring"
)

// defaultTurn is the default of Command Timeout.
const defaultTurn = 30 * time.Second

// awaitTurn waits until no other table of a database is read. A turn ends with the read, or after the data source's Command
// Timeout: a slow read then goes on beside the others.
func (t *tenure) awaitTurn(ctx context.Context, connection string) (end func(), err error) {
	known, _ := t.databases.LoadOrStore(connstring.Digest(connection), make(chan struct{}, 1))
	turn := known.(chan struct{})
	select {
	case turn <- struct{}{}:
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	release := sync.OnceFunc(func() { <-turn })
	timer := time.AfterFunc(turnLength(connection), release)
	return func() {
		timer.Stop()
		release()
	}, nil
}

func turnLength(connection string) time.Duration {
	parsed, _ := connstring.Parse(connection) // the read reports a string that is invalid
	if milliseconds, err := strconv.Atoi(parsed.Settings["statement_timeout"]); err == nil && milliseconds > 0 {
		return time.Duration(milliseconds) * time.Millisecond
	}
	return defaultTurn
}
