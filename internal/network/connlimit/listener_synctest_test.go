package connlimit

import (
	"errors"
	"log/slog"
	"net"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

func (*arrivals) Close() error { return nil }

// I33. A load balancer that is not configured as a proxy has only the share of one host.
func TestHostAtItsLimitReplacesOnlyItsIdleConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner := &arrivals{}
		l := New(inner, Limits{Total: 10, PerHost: 1}, Options{Logger: slog.New(slog.DiscardHandler)})
		connect := func() net.Conn {
			inner.addresses = []string{"192.0.2.1:1"}
			c, _ := l.Accept()
			return c
		}
		first := connect()
		for _, step := range []struct {
			state    http.ConnState
			lasts    time.Duration
			replaced bool
		}{
			{http.StateIdle, EvictAfter / 2, false},
			{http.StateActive, time.Minute, false},
			{http.StateIdle, EvictAfter, true},
		} {
			ConnState(first, step.state)
			time.Sleep(step.lasts)
			if replaced := connect() != nil; replaced != step.replaced {
				t.Errorf("%s for %s: replaced is %t", step.state, step.lasts, replaced)
			}
		}
	})
}

func TestQueuedConnectionWaitsUntilAnotherOrTheListenerIsClosed(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		inner := &arrivals{addresses: []string{"192.0.2.1:1", "192.0.2.2:1", "192.0.2.3:1"}}
		l := New(inner, Limits{Total: 1, PerHost: 1}, Options{Queue: true, Logger: slog.New(slog.DiscardHandler)})
		first, err := l.Accept()
		if err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Second, func() { first.Close() })
		if _, err := l.Accept(); err != nil {
			t.Fatal(err)
		}
		time.AfterFunc(time.Second, func() { l.Close() })
		if _, err := l.Accept(); !errors.Is(err, net.ErrClosed) {
			t.Errorf("at the limit, Accept returns %v", err)
		}
	})
}

// I14. The inner listener can return a connection while Close runs. One connection could pass by chance, so the test uses many.
func TestCloseDropsNoConnectionWithinTheLimits(t *testing.T) {
	const connections = 64
	inner := &arrivals{addresses: slices.Repeat([]string{"192.0.2.1:1"}, connections)}
	l := New(inner, Limits{Total: connections, PerHost: connections}, Options{Queue: true, Logger: slog.New(slog.DiscardHandler)})
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
	for accepted := range connections {
		if _, err := l.Accept(); err != nil {
			t.Fatalf("accepted %d of %d connections: %v", accepted, connections, err)
		}
	}
}
