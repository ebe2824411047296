package gossip

import (
	"context"
	"log/slog"
	"net"
	"net/netip"
	"strconv"
	"testing"

	"github.com/hashicorp/memberlist"

	"github.com/honua-io/honua-gitops/test/lib/testports"
)

// Of the addresses of a name, the one that this machine has is told to others, then one of IPv4.
func TestPreferredAddress(t *testing.T) {
	parse := func(texts ...string) (all []netip.Addr) {
		for _, text := range texts {
			all = append(all, netip.MustParseAddr(text))
		}
		return all
	}
	own := parse("10.0.0.5", "fd00::5")
	for want, found := range map[string][]netip.Addr{
		"10.0.0.5":    parse("10.0.0.4", "::ffff:10.0.0.5"),
		"fd00::5":     parse("10.0.0.4", "fd00::5"),
		"203.0.113.7": parse("2001:db8::7", "203.0.113.7"),
		"127.0.0.1":   parse("10.0.0.4", "127.0.0.1"),
	} {
		if got := preferred(found, own).String(); got != want {
			t.Errorf("of %v it tells %s, not %s", found, got, want)
		}
	}
}

// As long as its name has no address, a node tells one at which other machines may reach it.
func TestProvisionalAddress(t *testing.T) {
	for want, own := range map[string][]string{
		"127.0.0.1": {"127.0.0.2", "::1", "fe80::5"},
		"fd00::5":   {"127.0.0.1", "169.254.0.5", "fd00::5"},
		"10.0.0.5":  {"127.0.0.1", "fe80::5", "fd00::5", "10.0.0.5"},
	} {
		var addresses []netip.Addr
		for _, text := range own {
			addresses = append(addresses, netip.MustParseAddr(text))
		}
		if got := provisional(addresses).String(); got != want {
			t.Errorf("of %v it tells %s, not %s", own, got, want)
		}
	}
}

// If a name first leads to an address that another machine had, or to none, the node corrects what it tells the others.
func TestAddressIsCorrected(t *testing.T) {
	for response, begins := range map[string]string{"192.0.2.9": "192.0.2.9", "": provisional(ownAddresses()).String()} {
		testCorrection(t, response, begins)
	}
}

func testCorrection(t *testing.T, response, begins string) {
	t.Helper()
	port := testports.ForTest(t).Port(0)
	g, err := New(Config{
		Self: Member{ID: "a", Incarnation: "a1", ClusterName: "c", Raft: "a:1", GRPC: "a:2", Gossip: "a.example.org:" + strconv.Itoa(port)},
		Bind: "127.0.0.1:" + strconv.Itoa(port), DataDirectory: t.TempDir(), Logger: slog.New(slog.DiscardHandler),
		Transport: func(string) (memberlist.Transport, error) { return nil, nil }, Changed: func() {},
		Lookup: func(context.Context, string) ([]netip.Addr, error) {
			address, err := netip.ParseAddr(response)
			return []netip.Addr{address}, err
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if err := g.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	defer g.Stop()
	tells := func() string { return g.list.Load().LocalNode().Addr.String() }
	if got := tells(); got != begins {
		t.Errorf("it begins with %s, not %s", got, begins)
	}
	response = "127.0.0.1"
	for range 2 { // the second time, nothing is to be done
		if err := g.correctAddress(t.Context()); err != nil || tells() != response {
			t.Errorf("it tells %s: %v", tells(), err)
		}
	}
}

// A lasting failure is logged once, and again if it returns after a success.
func TestOutageIsLoggedOnce(t *testing.T) {
	var address outage
	for i, test := range []struct {
		err  error
		want bool
	}{{nil, false}, {net.ErrClosed, true}, {net.ErrClosed, false}, {nil, false}, {net.ErrClosed, true}} {
		if got := address.begins(test.err); got != test.want {
			t.Errorf("after attempt %d: %v, not %v", i+1, got, test.want)
		}
	}
}
