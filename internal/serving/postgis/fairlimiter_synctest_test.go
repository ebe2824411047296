package postgis

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// testLimiter lets a test return any connection of a table, whichever goroutine has taken it.
type testLimiter struct {
	*fairLimiter

	mu    sync.Mutex
	taken map[string][]func(error)
}

func newTestLimiter(total int, open func() int) *testLimiter {
	return &testLimiter{fairLimiter: newFairLimiter(total, open), taken: map[string][]func(error){}}
}

func (l *testLimiter) take(ctx context.Context, table string) error {
	done, err := l.fairLimiter.take(ctx, table)
	if err != nil {
		return err
	}
	l.mu.Lock()
	defer l.mu.Unlock()
	l.taken[table] = append(l.taken[table], done)
	return nil
}

func (l *testLimiter) done(table string, err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.taken[table][0](err)
	l.taken[table] = l.taken[table][1:]
}

// A slow table leaves connections to the others, and its own requests all get their turn.
func TestBusyTableLeavesConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newTestLimiter(10, func() int { return 10 })
		served := make(chan time.Duration, 25)
		begun := time.Now()
		for range 25 {
			go func() {
				if err := limiter.take(t.Context(), "busy"); err != nil {
					t.Error(err)
				}
				time.Sleep(5 * time.Second)
				limiter.done("busy", nil)
				served <- time.Since(begun)
			}()
		}
		synctest.Wait()
		for _, table := range []string{"quiet", "other"} {
			if err := limiter.take(t.Context(), table); err != nil || time.Since(begun) > 0 {
				t.Errorf("%s waited for %v: %v", table, time.Since(begun), err)
			}
		}
		limiter.done("quiet", nil)
		limiter.done("other", nil)
		for range 25 {
			<-served
		}
		if took := time.Since(begun); took != 20*time.Second { // in rounds of eight
			t.Errorf("25 requests took %v", took)
		}
		if waiting, _ := limiter.slots.Waiting("busy"); waiting != 0 || len(limiter.slots.Held()) != 0 {
			t.Errorf("%d requests wait, and tables hold %v", waiting, limiter.slots.Held())
		}
	})
}

// Requests for a locked table fail together, and then one at a time tries it.
func TestLockedTableIsTriedByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newTestLimiter(4, func() int { return 4 })
		locked := &pgconn.PgError{Code: codeLocked}
		results := make(chan error, 10)
		for range 10 {
			go func() {
				err := limiter.take(t.Context(), "locked")
				if err == nil {
					time.Sleep(time.Second)
					limiter.done("locked", locked)
					err = locked
				}
				results <- err
			}()
		}
		for range 10 {
			if err := <-results; !errors.Is(err, locked) {
				t.Error(err)
			}
		}
		if err := limiter.take(t.Context(), "locked"); err != nil {
			t.Fatal(err)
		}
		ctx, cancel := context.WithTimeout(t.Context(), time.Second)
		defer cancel()
		if err := limiter.take(ctx, "locked"); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a second request tries it too: %v", err)
		}
		limiter.done("locked", nil)
		for range 3 {
			if err := limiter.take(t.Context(), "locked"); err != nil {
				t.Error(err)
			}
		}
		if err := limiter.take(t.Context(), "locked"); !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), "in use (locked 3)") {
			t.Errorf("%v", err)
		}
	})
}

// Many short requests for a table share the connections that are open. Another one is opened if that takes long, and at once for
// a table that has none.
func TestConnectionsAreOpenedSlowly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var peak atomic.Int64 // connections that were in use at the same time, and are now open
		limiter := newTestLimiter(10, func() int { return int(peak.Load()) })
		used := func() int {
			limiter.mu.Lock()
			defer limiter.mu.Unlock()
			taken := 0
			for _, count := range limiter.slots.Held() {
				taken += count
			}
			peak.Store(max(peak.Load(), int64(taken)))
			return int(peak.Load())
		}
		ask := func(table string, count int, takes time.Duration) time.Duration {
			begun := time.Now()
			var all sync.WaitGroup
			for range count {
				all.Go(func() {
					if err := limiter.take(t.Context(), table); err != nil {
						t.Error(err)
					}
					used()
					time.Sleep(takes)
					limiter.done(table, nil)
				})
			}
			wait.Done(t, all.Wait)
			return time.Since(begun)
		}
		if took := ask("tiles", 16, 10*time.Millisecond); used() != warmConnections || took != 40*time.Millisecond {
			t.Errorf("16 short requests took %v with %d connections", took, used())
		}
		var slow sync.WaitGroup
		slow.Go(func() { ask("slow", 16, time.Second) })
		synctest.Wait()
		if took := ask("quiet", 1, 0); took != 0 || used() != warmConnections+1 {
			t.Errorf("a table without a connection waited for %v with %d connections", took, used())
		}
		synctest.Sleep(5 * openAfter)
		if used() != 8 {
			t.Errorf("a slow table has %d connections, not 8", used())
		}
		wait.Done(t, slow.Wait)
	})
}

func TestClientsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newTestLimiter(1, func() int { return 1 })
		admitted := make(chan rune)
		ask := func(clients string) {
			for _, client := range clients {
				go func() {
					if err := limiter.take(admission.WithClient(t.Context(), string(client)), "towns"); err != nil {
						t.Error(err)
					}
					admitted <- client
				}()
				synctest.Wait()
			}
		}
		ask("aaaaabb")
		order := ""
		for i := range 9 {
			order += string(<-admitted)
			if i == 4 {
				ask("cc") // a newcomer gets no credit for the rounds before it
			}
			limiter.done("towns", nil)
		}
		if order != "aababacac" {
			t.Errorf("the order is %s", order)
		}
	})
}

func TestTwoBusyTablesLeaveAConnection(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newTestLimiter(10, func() int { return 10 })
		for i := range 20 {
			go func() { _ = limiter.take(t.Context(), fmt.Sprint("busy", i%2)) }()
		}
		synctest.Wait()
		if err := limiter.take(t.Context(), "quiet"); err != nil {
			t.Error(err)
		}
	})
}

// fillQueue starts a reader of "cities" for each place in the queue, and for each connection that the table may have.
func fillQueue(t *testing.T, limiter *testLimiter, connections int) {
	t.Helper()
	for i := range connections + maxWaiting {
		go func() { _ = limiter.take(admission.WithClient(t.Context(), fmt.Sprint("reader", i)), "cities") }()
	}
	synctest.Wait()
}

func TestFullQueueRefusesOnlyReadersOfTheBusyTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newTestLimiter(10, func() int { return 10 })
		fillQueue(t, limiter, 8)
		late := admission.WithClient(t.Context(), "late")
		begun := time.Now()
		err := limiter.take(late, "cities")
		if !errors.Is(err, geo.ErrUnavailable) || !strings.Contains(err.Error(), "(cities 8), and 1000 requests wait") {
			t.Errorf("the busy table: %v", err)
		}
		if err := limiter.take(late, "towns"); err != nil || time.Since(begun) > 0 {
			t.Errorf("another table, after %v: %v", time.Since(begun), err)
		}
	})
}

// I33: without a spare connection, the node's own work gets the next ones that become free.
func TestOwnWorkPassesAFullQueue(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newTestLimiter(1, func() int { return 1 })
		fillQueue(t, limiter, 1)
		var own sync.WaitGroup
		for _, queue := range []string{backgroundQueue, backgroundQueue, captureQueue} {
			own.Go(func() {
				if err := limiter.take(t.Context(), queue); err != nil {
					t.Errorf("%s: %v", queue, err)
					return
				}
				limiter.done(queue, &pgconn.PgError{Code: codeLocked}) // which must not fail the check of another table
			})
		}
		synctest.Wait()
		limiter.done("cities", nil)
		wait.Done(t, own.Wait)
	})
}

// A free connection goes to the table that has the fewest, even if its reader has more than the others.
func TestTablesCountBeforeClients(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newTestLimiter(8, func() int { return 8 })
		start := func(client string, tables ...string) {
			for _, table := range tables {
				go func() { _ = limiter.take(admission.WithClient(t.Context(), client), table) }()
				synctest.Wait()
			}
		}
		start("greedy", "cities", "cities", "cities", "roads", "roads", "roads", "towns")
		start("modest", "cities")
		start("greedy", "towns")
		limiter.done("roads", nil)
		if held := limiter.slots.Held(); held["towns"] != 2 || held["cities"] != 3 {
			t.Errorf("tables hold %v", held)
		}
	})
}
