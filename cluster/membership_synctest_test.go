package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"
)

func joiner(c *Config) { c.BootstrapExpect = 0 }

func TestNewNodeIsPromotedFromLearnerToVoter(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		d := l.machine("d", joiner).start()
		l.settle(d)
		leader := l.awaitLeader()
		if got := leader.suffrage("d"); got != "nonvoter" {
			t.Fatalf("d begins as %q", got)
		}
		begun := time.Now()
		l.eventually(20*time.Second, "d is promoted", func() bool { return leader.suffrage("d") == "voter" })
		if took := time.Since(begun); took < 8*time.Second {
			t.Errorf("d was promoted after %s, before it had kept up for 10 s", took)
		}
	})
}

func TestReadReplicaIsNeverPromoted(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		d := l.machine("d", joiner, func(c *Config) { c.Voter = false }).start()
		l.settle(d)
		time.Sleep(15 * time.Second)
		if got := l.awaitLeader().suffrage("d"); got != "nonvoter" {
			t.Fatalf("d is %q", got)
		}
		d.mustPropose("through a non-voter")
		if err := d.node.Transfer(l.t.Context(), nil, "d"); !errors.Is(err, errNotVoter) {
			t.Errorf("the leadership for a non-voter: %v", err)
		}
	})
}

// A node that lost its disk has also lost its record of votes. It must not vote before it has everything that it
// acknowledged earlier.
func TestWipedNodeReturnsAsLearner(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		victim := l.followers()[0]
		id := victim.cfg.NodeID
		before := victim.node.Incarnation()
		victim.kill()
		victim.wipe()
		victim.start()
		l.settle(victim)
		if victim.node.Incarnation() == before {
			t.Error("the incarnation survived the disk")
		}
		if got := leader.suffrage(id); got != "nonvoter" {
			t.Errorf("the wiped node is %q", got)
		}
		l.eventually(30*time.Second, "it is promoted", func() bool { return leader.suffrage(id) == "voter" })
		if n := len(leader.node.group.Servers()); n != 3 {
			t.Errorf("%d servers", n)
		}
	})
}

// A node notices that its log is missing, even if the incarnation file is still there.
func TestLostLogIsNoticed(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		victim := l.followers()[0]
		before := victim.node.Incarnation()
		victim.kill()
		victim.removeLog()
		victim.start()
		l.settle(victim)
		if victim.node.Incarnation() == before {
			t.Error("the incarnation survived the log")
		}
		if got := leader.suffrage(victim.cfg.NodeID); got != "nonvoter" {
			t.Errorf("the node without its log is %q", got)
		}
	})
}

func TestRestartAtAnotherAddress(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		moved := l.followers()[0]
		moved.kill()
		moved.at("10.0.1.9")
		moved.start()
		l.settle(moved)
		want := moved.cfg.RaftAdvertise
		l.eventually(10*time.Second, "the configuration has the new address", func() bool {
			s, ok := l.awaitLeader().node.group.Server(moved.cfg.NodeID)
			return ok && string(s.Address) == want && l.awaitLeader().suffrage(moved.cfg.NodeID) == "voter"
		})
	})
}

// After a restart at other addresses, the nodes find each other through gossip, because the addresses in the raft
// configuration are wrong.
func TestAllRestartAtOtherAddresses(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for _, m := range ms {
			m.kill()
		}
		for i, m := range ms {
			m.cfg.Join = []string{"10.0.1.1:7702", "10.0.1.2:7702", "10.0.1.3:7702"}
			m.at("10.0.1." + string(rune('1'+i)))
			m.start()
		}
		l.settle(ms[:]...)
		ms[0].mustPropose("moved")
	})
}

func TestNonvoterThatLeavesIsDropped(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		d := l.machine("d", joiner, func(c *Config) { c.Voter = false }).start()
		l.settle(d)
		if err := d.stop(); err != nil {
			t.Fatal(err)
		}
		leader := l.awaitLeader()
		l.eventually(10*time.Second, "d is dropped", func() bool {
			return leader.suffrage("d") == "" && leader.node.Store().State().Node("d") == nil
		})
		d.start()
		l.settle(d)
		if got := l.awaitLeader().suffrage("d"); got != "nonvoter" {
			t.Errorf("d came back as %q", got)
		}
	})
}

func TestSilentNonvoterExpires(t *testing.T) {
	bubble(t, func(l *lab) {
		const limit = 30 * time.Second
		var ms []*machine
		for _, id := range []string{"a", "b", "c"} {
			ms = append(ms, l.machine(id, func(c *Config) { c.NonvoterExpiry = limit }).start())
		}
		l.settle(ms...)
		d := l.machine("d", joiner, func(c *Config) {
			c.Voter = false
			c.NonvoterExpiry = limit
		}).start()
		l.settle(d)
		leader := l.awaitLeader()
		voter := l.followers()[0]
		if voter == d {
			voter = l.followers()[1]
		}
		for _, gone := range []*machine{d, voter} {
			l.net.Isolate(gone.ip, "10.0.0.1", "10.0.0.2", "10.0.0.3", "10.0.0.4")
		}
		time.Sleep(limit * 8 / 10)
		if leader.suffrage("d") == "" {
			t.Fatal("d was dropped too early")
		}
		l.eventually(limit/2, "d is dropped", func() bool { return leader.suffrage("d") == "" })
		if leader.suffrage(voter.cfg.NodeID) != "voter" {
			t.Error("a voter was removed without an operator")
		}
		l.net.Heal()
		l.eventually(time.Minute, "d is admitted again", func() bool { return leader.suffrage("d") == "nonvoter" })
		l.eventually(30*time.Second, "the voter is back", func() bool { return voter.node.Status().HasQuorum })
		ms[0].mustPropose("all together")
	})
}

func TestVoterIsDemotedByItsSettings(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		m := l.followers()[0]
		if err := m.stop(); err != nil {
			l.t.Fatal(err)
		}
		m.cfg.Voter = false
		m.start()
		l.settle(m)
		id := m.cfg.NodeID
		l.eventually(5*time.Second, "it has no vote", func() bool { return l.awaitLeader().suffrage(id) == "nonvoter" })
		time.Sleep(15 * time.Second)
		if got := l.awaitLeader().suffrage(id); got != "nonvoter" {
			l.t.Errorf("it became a %s", got)
		}
	})
}

func TestJoinAtAnAddressInUseIsRefused(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		taken := l.followers()[0]
		request := taken.node.joinRequest()
		request.NodeId = "impostor"
		if err := leader.node.handleJoin(l.t.Context(), request); !errors.Is(err, errAddressInUse) || !notExecuted(err) {
			l.t.Errorf("%v", err)
		}
	})
}

// Non-voters can be present from the start, and never bootstrap a cluster.
func TestNonvoterMayBePresentAtBootstrap(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := []*machine{l.machine("a"), l.machine("b"), l.machine("c"), l.machine("d", joiner, func(c *Config) { c.Voter = false })}
		for _, m := range []*machine{ms[3], ms[0], ms[1]} {
			m.start()
		}
		time.Sleep(10 * time.Second) // until the others know of it, too
		ms[2].start()
		l.settle(ms...)
		if got := l.awaitLeader().suffrage("d"); got != "nonvoter" {
			l.t.Errorf("it is %q", got)
		}
		replies, all := ms[0].node.fetchVoterStates(l.t.Context())
		if called := names(replies); !all || !slices.Equal(called, []string{"b", "c"}) {
			l.t.Errorf("a asked %q about its disk", called)
		}
	})
}

// When the leader admits a node, it records the address that the node names. If the node does not respond there, the
// leader corrects the address later.
func TestLeaderRecordsAndCorrectsAJoiningAddress(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		follower := l.followers()[0]
		recorded := func() raft.ServerAddress {
			server, _ := leader.node.group.Server(follower.cfg.NodeID)
			return server.Address
		}
		request := follower.node.joinRequest()
		before := recorded()
		request.RaftAddress = "10.0.0.9:7701"
		if err := leader.node.handleJoin(l.t.Context(), request); err != nil || recorded() != "10.0.0.9:7701" {
			l.t.Errorf("it is at %s, %v", recorded(), err)
		}
		l.eventually(10*time.Second, "the address is corrected", func() bool { return recorded() == before })
	})
}

// A node that starts knows whether it could call all voters: one that it cannot reach may know of a recovery (I3).
func TestVotersWithoutAnAddress(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		m := ms[0]
		m.kill()
		if err := os.Remove(filepath.Join(m.cfg.DataDirectory, "starts.json")); err != nil {
			l.t.Fatal(err)
		}
		l.net.Isolate(m.ip, ms[1].ip, ms[2].ip)
		m.start()
		l.eventually(10*time.Second, "its log is open", func() bool { return m.node.group.Raft() != nil })
		if _, all := m.node.fetchVoterStates(l.t.Context()); all {
			l.t.Error("it asked voters of which it knows no address")
		}
		l.net.Heal()
		l.settle(m)
		if _, all := m.node.fetchVoterStates(l.t.Context()); !all {
			l.t.Error("it does not know the addresses that all others know")
		}
	})
}

// A new leader has never heard from a replica that is away, which does not mean that it has been away for ever.
func TestNewLeaderGivesAnAbsentReplicaTheWholeGracePeriod(t *testing.T) {
	bubble(t, func(l *lab) {
		const expiry = 40 * time.Second
		var voters []*machine
		for _, id := range []string{"a", "b", "c"} {
			voters = append(voters, l.machine(id, func(c *Config) { c.NonvoterExpiry = expiry }).start())
		}
		l.settle(voters...)
		replica := l.machine("d", asReplica).start()
		l.settle(replica)
		replica.kill()
		time.Sleep(expiry / 2)
		l.awaitLeader().kill()
		leader := l.awaitLeader()
		time.Sleep(expiry * 9 / 10)
		if leader.suffrage("d") == "" {
			l.t.Fatal("the new leader removed the replica before NonvoterExpiry had passed in its own term")
		}
		l.eventually(expiry/2, "the replica is removed", func() bool { return leader.suffrage("d") == "" })
	})
}
