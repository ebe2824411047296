package gossip

import (
	"context"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/memberlist"

	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

// Pods that replace others get their predecessors' addresses from the DNS at first, so they suspect each other. Whenever
// they correct their addresses, none of those suspicions may outlive the correction.
func TestPeersAreAliveAfterBothCorrectedTheirAddresses(t *testing.T) {
	for stale := time.Second; stale <= 30*time.Second; stale += RejoinInterval {
		synctest.Test(t, func(t *testing.T) {
			network := memnet.New()
			corrected := time.Now().Add(stale)
			start := func(id, old, current, peer string) *Members {
				g := newMembers(t, func(c *Config) {
					c.Self.ID = id
					c.Self.Gossip = id + ".example.org:7702"
					c.Bind = ":7702"
					c.Join = []string{peer + ":7702"}
					c.ListensAt = func(string, string) bool { return false }
					c.Transport = func(bind string) (memberlist.Transport, error) { return network.Host(current).Gossip(bind) }
					c.Lookup = func(context.Context, string) ([]netip.Addr, error) {
						if time.Now().Before(corrected) {
							return []netip.Addr{netip.MustParseAddr(old)}, nil
						}
						return []netip.Addr{netip.MustParseAddr(current)}, nil
					}
				})
				rejoinUntilTestEnds(t, g)
				return g
			}
			a := start("a", "192.0.2.1", "192.0.2.11", "192.0.2.12")
			b := start("b", "192.0.2.2", "192.0.2.12", "192.0.2.11")
			time.Sleep(stale + 2*time.Minute)
			for peer, g := range map[string]*Members{"b": a, "a": b} {
				if m, _ := g.Get(peer); m.Status != MemberAlive {
					t.Errorf("after %s of stale DNS, %s is %q", stale, peer, m.Status)
				}
			}
		})
	}
}

func rejoinUntilTestEnds(t *testing.T, g *Members) {
	t.Helper()
	if err := g.Start(t.Context()); err != nil {
		t.Fatal(err)
	}
	done := make(chan error)
	go func() { done <- g.Rejoin(t.Context()) }()
	t.Cleanup(func() {
		if err := <-done; err != nil {
			t.Error(err)
		}
		g.Stop()
		time.Sleep(time.Minute) // memberlist does not wait for its goroutines
	})
}
