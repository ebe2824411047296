package cluster

import (
	"errors"
	"fmt"
	"testing"
	"time"
	"uuid"
)

// While a majority is alive, commands commit within 3 s (I14). Callers with a later deadline do not notice that the
// leader died.
func TestFailoverIsTransparentToCallers(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		for round := range 5 {
			dead := l.awaitLeader()
			dead.kill()
			survivor := l.followers()[0]
			start := time.Now()
			if _, err := survivor.propose(3*time.Second, poll(fmt.Sprintf("round-%d", round))); err != nil {
				t.Fatalf("round %d: %v after %s", round, err, time.Since(start))
			}
			dead.start()
			l.settle(dead)
		}
		if l.tasks.overlap.Load() {
			t.Error("I15: two leader tasks in one term, or two at once on a node")
		}
	})
}

func TestClusterRecoversWhenItsQuorumReturns(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		others := l.followers()
		for _, m := range others {
			m.kill()
		}
		time.Sleep(2 * time.Second)
		_, err := leader.propose(time.Second, poll("alone"))
		if !errors.Is(err, ErrNoLeader) || !notExecuted(err) {
			t.Fatalf("without a quorum: %v", err)
		}
		t.Log(err)
		if _, err := leader.linear(time.Second); !errors.Is(err, ErrNoLeader) {
			t.Fatalf("a read without a quorum: %v", err)
		}
		others[0].start()
		if _, err := leader.propose(3*time.Second, poll("together")); err != nil {
			t.Fatal(err)
		}
	})
}

// Without help, raft would wait up to ten seconds before it sends to a follower that was away for a while. If the other
// follower is gone, nothing would be committed in that time.
func TestReturnedFollowerIsUsedAtOnce(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		away := l.followers()[0]
		other := l.followers()[1]
		away.kill()
		time.Sleep(40 * time.Second)
		away.start()
		l.eventually(time.Second, "the follower hears its leader", func() bool { return away.node.Status().HasQuorum })
		other.kill()
		start := time.Now()
		if _, err := leader.propose(3*time.Second, poll("needs the returned")); err != nil {
			t.Fatalf("I14: %v after %s", err, time.Since(start))
		}
	})
}

// This is TestReturnedFollowerIsUsedAtOnce with a follower that is silent instead of absent, so that every attempt to
// reach it takes a whole timeout.
func TestHealedFollowerIsUsedAtOnce(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		away := l.followers()[0]
		other := l.followers()[1]
		l.net.Isolate(away.ip, "10.0.0.1", "10.0.0.2", "10.0.0.3")
		time.Sleep(80 * time.Second)
		l.net.Heal()
		l.eventually(6*time.Second, "the follower hears its leader", func() bool { return away.node.Status().HasQuorum })
		other.kill()
		start := time.Now()
		if _, err := leader.propose(3*time.Second, poll("needs the returned")); err != nil {
			l.t.Fatalf("I14: %v after %s", err, time.Since(start))
		}
	})
}

// The network heals while the leader tries to reach the follower, and the other follower dies right after that. The leader
// reaches the healed one at once, and its watchdog does not end it.
func TestHealedFollowerKeepsTheLeader(t *testing.T) {
	for _, cut := range []time.Duration{700, 1100, 1500, 1900, 2300, 2700, 3100, 6000} {
		cut *= time.Millisecond
		t.Run(cut.String(), func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.three()
				leader := l.awaitLeader()
				away := l.followers()[0]
				other := l.followers()[1]
				l.net.Isolate(away.ip, leader.ip, other.ip)
				for range cut / (50 * time.Millisecond) {
					leader.mustPropose(uuid.New().String())
					time.Sleep(50 * time.Millisecond)
				}
				l.net.Heal()
				l.eventually(3*time.Second, "the follower hears its leader", func() bool { return away.node.Status().HasQuorum })
				other.kill()
				if _, err := leader.propose(3*time.Second, poll("needs the healed")); err != nil {
					l.t.Errorf("I14: %v", err)
				}
				if len(l.exits) > 0 {
					l.t.Errorf("I14: the watchdog ended %s", <-l.exits)
				}
			})
		})
	}
}

func TestIsolatedLeader(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		old := l.awaitLeader()
		l.net.Isolate(old.ip, "10.0.0.1", "10.0.0.2", "10.0.0.3")
		// The command may reach the old leader's log: its outcome is unknown.
		_, err := old.propose(2*time.Second, poll("cut off"))
		if err == nil {
			t.Fatal("a leader without followers acknowledged")
		}
		if _, err := old.linear(2 * time.Second); err == nil {
			t.Fatal("I8: a leader without followers answered a linearizable read")
		}
		majority := l.followers()
		if majority[0] == old {
			majority = majority[1:]
		}
		acknowledged := majority[0].mustPropose("majority")
		l.net.Heal()
		l.eventually(10*time.Second, "the old leader has what it missed", func() bool {
			return old.node.Store().State().Index() >= acknowledged.Index
		})
		// A request with an unknown outcome is executed only once when it is repeated with its id (I3).
		first := old.mustPropose("cut off")
		if again := ms[0].mustPropose("cut off"); !again.Replayed || again.Index != first.Index {
			t.Errorf("repeated: %+v, first %+v", again, first)
		}
	})
}

func TestPartitionedFollowerDoesNotDisturb(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		term := leader.node.Status().Term
		lonely := l.followers()[0]
		l.net.Isolate(lonely.ip, "10.0.0.1", "10.0.0.2", "10.0.0.3")
		time.Sleep(20 * time.Second)
		l.net.Heal()
		acknowledged := leader.mustPropose("after the partition")
		l.eventually(15*time.Second, "the follower catches up", func() bool {
			return lonely.node.Store().State().Index() >= acknowledged.Index
		})
		if s := leader.node.Status(); s.Term != term || s.State != StateLeader {
			t.Errorf("term %d became %d: pre-vote does not work", term, s.Term)
		}
	})
}

// Nodes with equal indexes have equal state hashes, no matter whether they applied entries or installed a snapshot
// (I11).
func TestNodesAgreeAfterSnapshots(t *testing.T) {
	bubble(t, func(l *lab) {
		small := func(c *Config) {
			c.SnapshotThreshold = 20
			c.TrailingLogs = 5
			c.SnapshotInterval = time.Second
		}
		a := l.machine("a", small)
		b := l.machine("b", small)
		c := l.machine("c", small)
		for _, m := range []*machine{a, b, c} {
			m.start()
		}
		l.settle(a, b, c)
		c.kill()
		for i := range 100 {
			a.mustPropose(fmt.Sprintf("command-%d", i))
			time.Sleep(50 * time.Millisecond)
		}
		c.start()
		l.settle(c)
		b.kill()
		b.start()
		l.settle(a, b, c)
		last := a.mustPropose("last")
		hashes := map[[32]byte]string{}
		for _, m := range []*machine{a, b, c} {
			l.eventually(5*time.Second, "all have the last", func() bool {
				return m.node.Store().State().Index() == last.Index
			})
			hashes[m.node.Store().State().Hash()] += m.cfg.NodeID
		}
		if len(hashes) != 1 {
			t.Errorf("I11: the nodes differ: %v", hashes)
		}
	})
}

func TestTermsAreFenced(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		term := Term{Number: leader.node.leading.Load().Number, Node: leader.node}
		c := poll("")
		if _, err := term.Propose(l.t.Context(), c.Payload); err != nil {
			t.Fatal(err)
		}
		if err := leader.node.Transfer(l.t.Context(), nil, ""); err != nil {
			t.Fatal(err)
		}
		l.eventually(5*time.Second, "another leads", func() bool { return l.leader() != nil && l.leader() != leader })
		if _, err := term.Propose(l.t.Context(), c.Payload); !errors.Is(err, ErrNotLeader) {
			t.Errorf("I10: a command of a past term: %v", err)
		}
	})
}

func TestEveryLeadershipRunsTheTaskOnce(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for i := range 10 {
			leader := l.awaitLeader()
			if err := ms[i%3].node.Transfer(l.t.Context(), nil, ""); err != nil && !errors.Is(err, ErrUnknownOutcome) {
				t.Fatal(err)
			}
			l.eventually(5*time.Second, "leadership moves", func() bool { return l.leader() != nil && l.leader() != leader })
		}
		if l.tasks.overlap.Load() {
			t.Error("I15: leader tasks overlap")
		}
		l.tasks.mu.Lock()
		defer l.tasks.mu.Unlock()
		if len(l.tasks.terms) < 10 {
			t.Errorf("the task ran in %d terms", len(l.tasks.terms))
		}
	})
}
