package admission

import (
	"context"
	"slices"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

func enter(t *testing.T, g *CPUQueue, resource string) context.Context {
	t.Helper()
	ctx, err := g.Enter(t.Context(), resource)
	if err != nil {
		t.Error(err)
	}
	return ctx
}

// None of these requests ends its turn, as if each waited for a slow client.
func TestBlockedRequestsLoseTheirTurns(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stats Stats
		g := NewCPUQueue(2, 2, &stats)
		var entered atomic.Int64
		for range 6 {
			go func() {
				enter(t, g, "layer")
				entered.Add(1)
			}()
		}
		for _, want := range []int64{2, 4, 6} {
			synctest.Wait()
			if entered.Load() != want || stats.Queued.Load() != 6-want {
				t.Errorf("%d have entered and %d wait, want %d and %d", entered.Load(), stats.Queued.Load(), want, 6-want)
			}
			time.Sleep(turnLength)
		}
		if waited := stats.WaitedMicroseconds.Load(); waited != (2+2*2)*turnLength.Microseconds() {
			t.Errorf("they waited for %d µs", waited)
		}
	})
}

func TestOtherLayersAndBegunRequestsPassAFlood(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := NewCPUQueue(1, 1, &Stats{})
		begun := enter(t, g, "flooded")
		EndTurn(begun)
		order := make(chan string, 52)
		for _, resource := range append(slices.Repeat([]string{"flooded"}, 50), "small") {
			go func() {
				enter(t, g, resource)
				order <- resource
			}()
			synctest.Wait()
		}
		Pace(begun)
		order <- "begun"
		time.Sleep(time.Second)
		var got []string
		for len(order) > 0 {
			got = append(got, <-order)
		}
		if want := []string{"flooded", "flooded", "small", "begun", "flooded"}; !slices.Equal(got[:5], want) {
			t.Errorf("the order begins with %v, want %v", got[:5], want)
		}
	})
}

func TestWaitingForASlotEndsTheTurn(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var stats Stats
		g := NewCPUQueue(1, 1, &stats)
		full := NewLimiter(Limits{Timeout: time.Minute})
		waiting := enter(t, g, "layer")
		go func() { _, _ = full.Acquire(waiting, "layer") }()
		synctest.Wait()
		enter(t, g, "layer")
		if stats.Queued.Load() != 1 || stats.WaitedMicroseconds.Load() != 0 {
			t.Errorf("%d requests wait, and the second one waited for %d µs", stats.Queued.Load(), stats.WaitedMicroseconds.Load())
		}
	})
}

// The requests for busy tables hold their long turns until they expire, which simulates large results.
func TestQuietTableDoesNotWaitForALongTurn(t *testing.T) {
	for name, busy := range map[string][]string{
		"one busy table":    {"parcels"},
		"two busy tables":   {"parcels", "buildings"},
		"three busy tables": {"parcels", "buildings", "streets"},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var stats Stats
				g := NewCPUQueue(3, 2, &stats)
				var requests []context.Context
				for i := range 6 {
					requests = append(requests, enter(t, g, busy[i%len(busy)]))
					EndTurn(requests[i]) // it waits for the database
				}
				for _, request := range requests {
					go PaceLong(request)
					synctest.Wait()
				}
				for _, want := range []int64{4, 2, 0} {
					start := time.Now()
					quiet := enter(t, g, "stations")
					PaceLong(quiet)
					EndTurn(quiet)
					g.Leave(quiet)
					synctest.Wait()
					if waited := time.Since(start); waited > 0 {
						t.Errorf("the quiet table waited for %v", waited)
					}
					if got := stats.Queued.Load(); got != want {
						t.Errorf("%d requests for busy tables wait, want %d", got, want)
					}
					synctest.Sleep(longTurnLength)
				}
			})
		})
	}
}
