package cluster

import (
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// I26: however long a removed node was away and whoever leads by then, it is told, and stays fenced until it has caught up.
func TestRemovedNodeIsFencedUntilItHasCaughtUp(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		var serves atomic.Bool
		d := l.machine("d", asReplica, func(c *Config) {
			c.NonvoterExpiry = 5 * time.Second
			c.Serves = func(*fsm.State) bool { return serves.Load() }
		}).start()
		l.settle(d)
		time.Sleep(2 * time.Second)
		l.net.Down(d.ip)
		if _, err := l.awaitLeader().node.Remove(l.t.Context(), nil, "d"); err != nil {
			l.t.Fatal(err)
		}
		l.awaitLeader().kill()
		time.Sleep(10 * time.Second)
		if d.node.Fenced() {
			l.t.Fatal("I14: a node that is only cut off is fenced")
		}
		l.net.Up(d.ip)
		l.eventually(time.Minute, "d is fenced", d.node.Fenced)
		time.Sleep(5 * time.Second)
		if l.awaitLeader().suffrage("d") != "" {
			l.t.Fatal("d rejoined without a restart")
		}

		d.kill()
		if !d.start().node.Fenced() {
			l.t.Fatal("a restart lifts the fence")
		}
		l.settle(d)
		time.Sleep(5 * time.Second)
		if !d.node.Fenced() || d.node.Store().State().NodeRemoved("d") {
			l.t.Fatal("after its admission, d is not fenced although it serves an old version, or its removal is still on record")
		}
		serves.Store(true)
		l.eventually(5*time.Second, "the fence is lifted", func() bool { return !d.node.Fenced() })
		d.kill()
		if d.start().node.Fenced() {
			l.t.Error("the fence returns after a restart")
		}
	})
}

// A node that was about to get a vote expires like a read replica.
func TestExpiredNodeRejoinsWithoutAFence(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.machine("a", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
			c.NonvoterExpiry = 5 * time.Second
		}).start()
		l.settle(a)
		b := l.machine("b", joiner).start()
		l.settle(b)
		time.Sleep(2 * time.Second)
		l.net.Down(b.ip)
		l.eventually(time.Minute, "b expires", func() bool { return a.suffrage("b") == "" })
		l.net.Up(b.ip)
		l.eventually(time.Minute, "b rejoins", func() bool { return a.suffrage("b") != "" || b.node.Fenced() })
		if b.node.Fenced() {
			l.t.Error("b takes itself for removed")
		}
	})
}
