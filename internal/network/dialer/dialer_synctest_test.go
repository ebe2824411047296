package dialer

import (
	"context"
	"errors"
	"net"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// fakeNetwork resolves every name to its addresses, after a delay. Connections to 192.0.2.1 hang.
type fakeNetwork struct {
	delay     time.Duration
	addresses []string
}

type namedConn struct {
	net.Conn
	address string
}

func (n *fakeNetwork) dialer() *Dialer {
	return &Dialer{
		Lookup: func(ctx context.Context, host string) ([]string, error) {
			if !clock.Sleep(ctx, n.delay) || len(n.addresses) == 0 {
				return nil, &net.DNSError{Name: host}
			}
			return n.addresses, nil
		},
		Connect: func(ctx context.Context, address string) (net.Conn, error) {
			if address == "192.0.2.1:7701" {
				<-ctx.Done()
				return nil, ctx.Err()
			}
			return namedConn{address: address}, nil
		},
	}
}

func TestDialSurvivesFaultsOfTheDNS(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var network fakeNetwork
		d := network.dialer()
		for _, step := range []struct {
			name    string
			network fakeNetwork
			want    string
		}{
			{"an unknown name", fakeNetwork{}, "lookup failed"},
			{"a slow first lookup", fakeNetwork{5 * time.Second, []string{"192.0.2.2"}}, "lookup failed"},
			{"that lookup has outlived its dial", fakeNetwork{5 * time.Second, []string{"192.0.2.2"}}, "192.0.2.2:7701"},
			{"the peer has moved", fakeNetwork{0, []string{"192.0.2.3"}}, "192.0.2.3:7701"},
			{"lookups fail", fakeNetwork{}, "192.0.2.3:7701"},
			{"lookups hang", fakeNetwork{delay: time.Hour}, "192.0.2.3:7701"},
			{"the first address hangs", fakeNetwork{0, []string{"192.0.2.1", "192.0.2.4"}}, "192.0.2.4:7701"},
		} {
			network = step.network
			ctx, cancel := context.WithTimeout(t.Context(), 900*time.Millisecond)
			conn, err := d.Dial(ctx, "peer.example:7701")
			cancel()
			got, _ := conn.(namedConn)
			if _, isLookup := errors.AsType[*net.DNSError](err); isLookup {
				got.address = "lookup failed"
			}
			if got.address != step.want {
				t.Errorf("%s: %q, %v; want %q", step.name, got.address, err, step.want)
			}
			synctest.Sleep(time.Minute)
		}
	})
}

func TestRedialsShareOneLookupPerSecond(t *testing.T) {
	for name, addresses := range map[string][]string{"a known name": {"192.0.2.2"}, "a name that is gone": nil} {
		synctest.Test(t, func(t *testing.T) {
			d := (&fakeNetwork{addresses: addresses}).dialer()
			resolve := d.Lookup
			lookups := 0
			d.Lookup = func(ctx context.Context, host string) ([]string, error) {
				lookups++
				return resolve(ctx, host)
			}
			for range 100 {
				if _, err := d.Dial(t.Context(), "peer.example:7701"); (err == nil) != (addresses != nil) {
					t.Fatalf("%s: %v", name, err)
				}
				time.Sleep(100 * time.Millisecond)
			}
			if lookups != 10 {
				t.Errorf("%s: %d lookups in ten seconds", name, lookups)
			}
		})
	}
}

func TestReusedLookupHasTheNewAddress(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var network fakeNetwork
		d := network.dialer()
		for _, ip := range []string{"192.0.2.2", "192.0.2.3"} {
			network.addresses = []string{ip}
			for range 20 {
				if conn, err := d.Dial(t.Context(), "peer.example:7701"); conn != (namedConn{address: ip + ":7701"}) {
					t.Fatalf("got %v, %v; want %s", conn, err, ip)
				}
				time.Sleep(50 * time.Millisecond)
			}
		}
	})
}

func TestRaceDiscardsLateConnections(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		connect := func(_ context.Context, takes time.Duration) (time.Duration, error) {
			time.Sleep(takes)
			return takes, nil
		}
		var discarded []time.Duration
		discard := func(late time.Duration) { discarded = append(discarded, late) }
		winner, err := Race(t.Context(), []time.Duration{time.Second, time.Millisecond, 0}, connect, discard)
		if err != nil || winner != time.Millisecond || !slices.Equal(discarded, []time.Duration{time.Second}) {
			t.Errorf("%s won, and %s were discarded: %v", winner, discarded, err)
		}
	})
}
