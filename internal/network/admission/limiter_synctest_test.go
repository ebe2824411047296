package admission

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"
)

// A step such as "ax1" is the first request of client a for resource x, and "-ax1" is its end.
func TestWhoIsAdmitted(t *testing.T) {
	for name, test := range map[string]struct{ steps, admitted string }{
		"one resource":                    {"ax1 ax2 ax3 bx1", "ax1 ax2 bx1"},
		"one client":                      {"ax1 ay1 az1 aw1 bw1", "ax1 ay1 az1 bw1"},
		"all clients":                     {"ax1 bx1 cx1 dx1 ex1", "ax1 bx1 cx1 dx1"},
		"the resource is free again":      {"ax1 ax2 ax3 ax4 -ax1", "ax1 ax2 ax3"},
		"the fewest come first":           {"ax1 bx1 cx1 dx1 ax2 ex1 fx1 -bx1", "ax1 bx1 cx1 dx1 ex1"},
		"a request that gave up":          {"ax1 ax2 ax3 ax4 -ax3 -ax1", "ax1 ax2 ax4"},
		"giving up frees no slot":         {"ax1 ax2 ax3 ax4 -ax3", "ax1 ax2"},
		"a blocked request blocks none":   {"ax1 ax2 ax3 ay1", "ax1 ax2 ay1"},
		"two busy resources leave a slot": {"ax1 ay1 ax2 ay2 az1", "ax1 ay1 az1"},
		"the idle resource comes first":   {"ax1 ax2 bx1 bx2 ax3 ay1 -ax1", "ax1 ax2 bx1 bx2 ay1"},
	} {
		synctest.Test(t, func(t *testing.T) {
			l := NewLimiter(Limits{Total: 4, PerClient: 3, PerResource: 2, Timeout: time.Minute})
			all, stop := context.WithCancel(t.Context())
			admitted := make(chan string, 10)
			ends := map[string]func(){}
			for step := range strings.FieldsSeq(test.steps) {
				if request, over := strings.CutPrefix(step, "-"); over {
					ends[request]()
				} else {
					ctx, end := context.WithCancel(WithClient(all, step[:1]))
					ends[step] = end
					go func() {
						if release, err := l.Acquire(ctx, step[1:2]); err == nil {
							admitted <- step
							<-ctx.Done()
							release()
							release()
						}
					}()
				}
				synctest.Wait()
			}
			var got []string
			for len(admitted) > 0 {
				got = append(got, <-admitted)
			}
			stop()
			synctest.Wait()
			if strings.Join(got, " ") != test.admitted || len(l.running)+l.queued+len(l.queue.clients)+len(l.queue.resources)+len(l.queue.flows) != 0 {
				t.Errorf("%s: admitted %v, want %s; %d requests of %d clients are left", name, got, test.admitted, len(l.running), len(l.queue.clients))
			}
		})
	}
}

// A crowd at one resource leaves another one a slot, and a place in the queue.
func TestCrowdBlocksNoOtherResource(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLimiter(Limits{Total: 3, PerClient: 2, PerResource: 1, Reserved: 1, Timeout: time.Minute})
		var admitted, refused atomic.Int64
		for i := range 2 + maxQueuedInTotal + 5 {
			go func() {
				if _, err := l.Acquire(WithClient(t.Context(), strconv.Itoa(i)), "crowded"); err == nil {
					admitted.Add(1)
				} else {
					refused.Add(1)
				}
			}()
		}
		time.Sleep(time.Second)
		if admitted.Load() != 2 || refused.Load() != 5 {
			t.Errorf("%d are admitted and %d refused, want 2 and 5", admitted.Load(), refused.Load())
		}
		release, err := l.Acquire(t.Context(), "quiet")
		if err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Second, release)
		if _, err := l.Acquire(t.Context(), "also quiet"); err != nil {
			t.Error(err)
		}
	})
}

func TestDeferredWorkTakesASlotOnlyWhileItComputes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLimiter(Limits{Total: 1, PerClient: 1, PerResource: 1, Timeout: time.Minute})
		first := l.Defer(t.Context(), "a")
		second := l.Defer(t.Context(), "b")
		nothing := func() error { return nil }
		if err := Compute(first, func() error { return Compute(second, nothing) }); !errors.Is(err, ErrBusy) {
			t.Errorf("beside another computation: %v", err)
		}
		if err := Compute(second, func() error { return Compute(t.Context(), nothing) }); err != nil {
			t.Errorf("the node's own work needs a slot: %v", err)
		}
	})
}

func TestWaitingIsBounded(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l := NewLimiter(Limits{Total: 1, PerClient: 1, PerResource: 1, Timeout: time.Minute})
		var busy atomic.Int64
		ask := func(client string) {
			if _, err := l.Acquire(WithClient(t.Context(), client), ""); errors.Is(err, ErrBusy) {
				busy.Add(1)
			}
		}
		for range 1 + maxQueued + 2 {
			go ask("a")
		}
		synctest.Wait()
		go ask("b")
		time.Sleep(59 * time.Second)
		if busy.Load() != 2 {
			t.Errorf("%d requests are refused before the timeout, want 2", busy.Load())
		}
		time.Sleep(2 * time.Second)
		if busy.Load() != maxQueued+3 {
			t.Errorf("%d requests are refused after the timeout", busy.Load())
		}
	})
}
