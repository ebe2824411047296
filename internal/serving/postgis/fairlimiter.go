package postgis

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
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
	total int        // connections of the pool
	limit int        // that one table may have
	open  func() int // how many of them are open

	mu      sync.Mutex
	held    map[string]int // by table
	taken   int
	round   int              // the latest in which a request went on
	blocked map[string]error // tables that another session has locked, with the error of the last request
	waiting []*waiter        // in the order of their arrival
	crowded time.Time        // since when requests wait for an open connection, or since when another was opened; zero if none waits
	looking bool             // a timer will call next
}

// waiter is a request that waits.
type waiter struct {
	table, client string
	round         int        // each client has one request in a round; 0 for the node's own work
	ready         chan error // nil if the request may go on
}

func newFairLimiter(total int, open func() int) *fairLimiter {
	return &fairLimiter{
		total: total, limit: max(1, total-max(1, total/4)), open: open, held: make(map[string]int), blocked: make(map[string]error),
	}
}

// take waits until a request for a table may use a connection. After a success, the caller must call done.
func (t *fairLimiter) take(ctx context.Context, table string) error {
	defer admission.Queued(ctx)()
	one := &waiter{table: table, client: admission.Client(ctx), ready: make(chan error, 1)}
	if err := t.enqueue(one); err != nil {
		return err
	}
	select {
	case err := <-one.ready:
		return err
	case <-time.After(queueTimeout):
	case <-ctx.Done():
	}
	t.mu.Lock()
	defer t.mu.Unlock()
	at := slices.Index(t.waiting, one)
	switch {
	case at >= 0:
		t.waiting = slices.Delete(t.waiting, at, at+1)
	default: // the answer came at the last moment
		if err := <-one.ready; err != nil {
			return err
		}
		t.release(table)
	}
	if ctx.Err() != nil {
		return fmt.Errorf("%w: %w", t.busy(), ctx.Err())
	}
	return t.busy()
}

// enqueue adds a request to the queue. Even a full queue accepts the node's own work (I33), and one request for each table.
func (t *fairLimiter) enqueue(one *waiter) error {
	t.mu.Lock()
	defer t.mu.Unlock()
	if one.client != "" {
		sameTable := func(other *waiter) bool { return other.table == one.table }
		if len(t.waiting) >= maxWaiting && slices.ContainsFunc(t.waiting, sameTable) {
			return t.busy()
		}
		one.round = t.nextRound(one.client)
	}
	t.waiting = append(t.waiting, one)
	t.next()
	return nil
}

// nextRound returns the first round in which a client has no request yet.
func (t *fairLimiter) nextRound(client string) int {
	last := t.round
	for _, other := range t.waiting {
		if other.client == client {
			last = max(last, other.round)
		}
	}
	return last + 1
}

// done returns a connection. err is the result of the request. If the table is locked, the requests that wait for it get the
// same error, and one request at a time finds out whether it still is.
func (t *fairLimiter) done(table string, err error) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if !isLocked(err) || table == backgroundQueue { // that queue is shared by all tables
		delete(t.blocked, table)
		t.release(table)
		return
	}
	t.blocked[table] = err
	t.waiting = slices.DeleteFunc(t.waiting, func(one *waiter) bool {
		if one.table == table {
			one.ready <- err
		}
		return one.table == table
	})
	t.release(table)
}

func (t *fairLimiter) release(table string) {
	t.taken--
	t.held[table]--
	if t.held[table] == 0 {
		delete(t.held, table)
	}
	t.next()
}

// next lets requests go on as long as there are connections for them.
func (t *fairLimiter) next() {
	for t.taken < t.total {
		reserved := t.taken == t.total-1 // the last connection is for a table that has none
		chosen := -1
		for i, one := range t.waiting {
			limit := t.limit
			if t.blocked[one.table] != nil || reserved {
				limit = 1
			}
			if held := t.held[one.table]; held < limit && (chosen < 0 || cmp.Or(held-t.held[t.waiting[chosen].table], one.round-t.waiting[chosen].round) < 0) {
				chosen = i
			}
		}
		if chosen < 0 {
			t.crowded = time.Time{}
			return
		}
		one := t.waiting[chosen]
		if t.held[one.table] > 0 && t.taken >= max(warmConnections, t.open()) && !t.mayOpen() {
			t.lookAgain()
			return
		}
		t.waiting = slices.Delete(t.waiting, chosen, chosen+1)
		t.taken++
		t.round = max(t.round, one.round)
		t.held[one.table]++
		one.ready <- nil
	}
}

// lookAgain calls next when it is time to open another connection. One timer serves all waiting requests.
func (t *fairLimiter) lookAgain() {
	if t.looking {
		return
	}
	t.looking = true
	time.AfterFunc(openAfter-time.Since(t.crowded), func() {
		t.mu.Lock()
		defer t.mu.Unlock()
		t.looking = false
		t.next()
	})
}

// mayOpen reports whether requests have waited so long for an open connection that another one is to be opened.
func (t *fairLimiter) mayOpen() bool {
	now := time.Now()
	if !t.crowded.IsZero() && now.Sub(t.crowded) < openAfter {
		return false
	}
	opens := !t.crowded.IsZero()
	t.crowded = now
	return opens
}

// busy returns the error for a request that has waited too long. It names the tables that have the connections.
func (t *fairLimiter) busy() error {
	var users []string
	for _, table := range slices.Sorted(maps.Keys(t.held)) {
		users = append(users, fmt.Sprintf("%s %d", table, t.held[table]))
	}
	return fmt.Errorf("%w: the database answers, but all connections of this node are in use (%s), and %d requests wait; "+
		"Maximum Pool Size or pool_max_conns in the connection string allows more than %d", registry.ErrBusy, strings.Join(users, ", "), len(t.waiting), t.total)
}
