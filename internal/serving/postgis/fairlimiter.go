package postgis

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const (
	// queueTimeout is how long a request waits for its turn. A web map asks for 25 tiles at once, and all of them should
	// arrive, even if each takes a second.
	queueTimeout = 30 * time.Second
	// openAfter is how long the requests for a table that has connections wait for one of those that are open, before another is
	// opened. A new process of the database needs as much CPU time as several tiles, and a web map asks for all its tiles at once.
	openAfter = 50 * time.Millisecond
	// maxWaiting is the number of requests that may wait for one database before readers are refused.
	maxWaiting = 1000
)

// fairLimiter decides which request may take the next connection to a database. A table never gets all of them, and the request
// whose table has the fewest comes first. So a slow table, or one that an import has locked, does not take the others away.
// Between equal tables, the node's own work comes first, and then clients take turns.
type fairLimiter struct {
	slots *admission.Limiter
	total int // connections of the pool
}

// newFairLimiter returns a limiter for a pool of total connections. `open` returns how many of them are open.
func newFairLimiter(total int, open func() int) *fairLimiter {
	return &fairLimiter{total: total, slots: admission.NewLimiter(admission.Limits{
		Total: total, PerClient: total, PerResource: total, Timeout: queueTimeout,
		ResourceTotal: max(1, total-max(1, total/4)),
		Reserved:      1,
		Open:          func() int { return max(warmConnections, open()) },
		OpenAfter:     openAfter,
	})}
}

// take waits until a request for a table may use a connection. After a success, the caller must call done with the result
// of the request. If that says that the table is locked, the requests that wait for the table get the same error.
func (l *fairLimiter) take(ctx context.Context, table string) (done func(error), err error) {
	// Even a full queue accepts the node's own work (I33), and one request for each table.
	if waiting, forTable := l.slots.Waiting(table); waiting >= maxWaiting && forTable && admission.Client(ctx) != "" {
		return nil, l.busy()
	}
	release, err := l.slots.Acquire(ctx, table)
	switch {
	case isLocked(err):
		return nil, err
	case err != nil && ctx.Err() != nil:
		return nil, fmt.Errorf("%w: %w", l.busy(), ctx.Err())
	case err != nil:
		return nil, l.busy()
	}
	return func(result error) {
		if !isLocked(result) || table == backgroundQueue { // that queue is shared by all tables
			result = nil
		}
		l.slots.SetBlocked(table, result)
		release()
	}, nil
}

// busy returns the error for a request that has waited too long. It names the tables that have the connections.
func (l *fairLimiter) busy() error {
	held := l.slots.Held()
	waiting, _ := l.slots.Waiting("")
	var users []string
	for _, table := range slices.Sorted(maps.Keys(held)) {
		users = append(users, fmt.Sprintf("%s %d", table, held[table]))
	}
	return fmt.Errorf("%w: the database answers, but all connections of this node are in use (%s), and %d requests wait; "+
		"Maximum Pool Size or pool_max_conns in the connection string allows more than %d", registry.ErrBusy, strings.Join(users, ", "), waiting, l.total)
}
