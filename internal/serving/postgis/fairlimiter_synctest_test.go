package postgis

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/network/admission"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// A slow table leaves connections to the others, and its own requests all get their turn.
func TestBusyTableLeavesConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newFairLimiter(10, func() int { return 10 })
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
		if limiter.taken != 0 || len(limiter.held) != 0 || len(limiter.waiting) != 0 {
			t.Errorf("something is left: %+v", limiter)
		}
	})
}

// Requests for a locked table fail together, and then one at a time tries it.
func TestLockedTableIsTriedByOne(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter, locked := newFairLimiter(4, func() int { return 4 }), &pgconn.PgError{Code: codeLocked}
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
		peak := 0 // connections that were in use at the same time, and are now open
		limiter := newFairLimiter(10, func() int { return peak })
		used := func() int {
			limiter.mu.Lock()
			defer limiter.mu.Unlock()
			peak = max(peak, limiter.taken)
			return peak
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
		time.Sleep(5 * openAfter)
		synctest.Wait()
		if used() != limiter.limit {
			t.Errorf("a slow table has %d connections, not %d", used(), limiter.limit)
		}
		wait.Done(t, slow.Wait)
	})
}

func TestClientsTakeTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newFairLimiter(1, func() int { return 1 })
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
		limiter := newFairLimiter(10, func() int { return 10 })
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
func fillQueue(t *testing.T, limiter *fairLimiter) {
	t.Helper()
	for i := range limiter.limit + maxWaiting {
		go func() { _ = limiter.take(admission.WithClient(t.Context(), fmt.Sprint("reader", i)), "cities") }()
	}
	synctest.Wait()
}

func TestFullQueueRefusesOnlyReadersOfTheBusyTable(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		limiter := newFairLimiter(10, func() int { return 10 })
		fillQueue(t, limiter)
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
		limiter := newFairLimiter(1, func() int { return 1 })
		fillQueue(t, limiter)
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
