package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"
	"syscall"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/failover"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	"github.com/honua-io/honua-gitops/test/lib/memnet"
)

// voters starts a cluster of some voters and waits until all of them are ready.
func (l *lab) voters(count int) []*machine {
	l.t.Helper()
	var ms []*machine
	for i := range count {
		ms = append(ms, l.machine(fmt.Sprint("v", i+1), func(c *Config) { c.BootstrapExpect = count }))
	}
	for _, m := range ms {
		m.start()
	}
	l.settle(ms...)
	return ms
}

// fastFailovers returns the number of elections that the running nodes started by the fast path.
func (l *lab) fastFailovers() (count uint64) {
	for _, m := range l.all {
		if m.cancel != nil {
			count += m.node.Stats().FastFailovers
		}
	}
	return count
}

// The clock of a bubble only advances while everything waits. So a write that is acknowledged before the heartbeat timeout
// has waited for no timeout, whichever node forwards it.
func TestExitedLeaderIsReplacedWithoutATimeout(t *testing.T) {
	for _, count := range []int{3, 5} {
		t.Run(fmt.Sprint(count, " voters"), func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := append(l.voters(count), l.machine("replica", asReplica).start())
				l.settle(ms...)
				for round := range 4 {
					time.Sleep(time.Second)
					old := l.awaitLeader()
					survivors := l.followers()
					term := old.node.Status().Term
					before := l.fastFailovers() - old.node.Stats().FastFailovers
					l.net.Down(old.ip)
					for _, m := range survivors {
						if _, err := m.propose(retryBackoff, poll(fmt.Sprint(m.cfg.NodeID, round))); err != nil {
							l.t.Fatalf("round %d, at %s: %v", round, m.cfg.NodeID, err)
						}
					}
					old.kill()
					next := l.awaitLeader()
					if got := next.node.Status().Term; got != term+1 || l.fastFailovers() != before+1 {
						l.t.Fatalf("term %d after %d, with %d fast failovers", got, term, l.fastFailovers()-before)
					}
					for _, m := range ms {
						if exited := next.node.Exited(m.cfg.NodeID); exited != (m == old) {
							l.t.Errorf("Exited(%s) = %t after %s was killed", m.cfg.NodeID, exited, old.cfg.NodeID)
						}
					}
					l.settle(old.start())
					if next.node.Exited(old.cfg.NodeID) {
						l.t.Error("the old leader is back, and still counts as exited")
					}
				}
			})
		})
	}
}

// Raft would let a node without a vote campaign, so a replica must not even consider it.
func TestOnlyFollowingVotersTakePartInFastFailover(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		follower := l.followers()[0]
		replica := l.machine("replica", asReplica).start()
		l.settle(replica)
		for m, want := range map[*machine]bool{leader: false, follower: true, replica: false} {
			if _, ok := (failoverGroup{m.node}).View(); ok != want {
				l.t.Errorf("%s takes part: %t", m.cfg.NodeID, ok)
			}
		}
	})
}

func TestProbeOfTheLeadersPort(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		follower := l.followers()[0]
		group := failoverGroup{follower.node}
		view, _ := group.View()
		if got := group.Probe(l.t.Context(), view.Leader); got != failover.Alive {
			l.t.Errorf("the running leader: %v", got)
		}
		leader.kill()
		if got := group.Probe(l.t.Context(), view.Leader); got != failover.Exited {
			l.t.Errorf("a closed port: %v", got)
		}
		l.settle(leader.start())
		if got := group.Probe(l.t.Context(), view.Leader); got != failover.Exited {
			l.t.Errorf("a new process: %v", got)
		}
	})
}

func TestOtherProbeErrorsProveNoExit(t *testing.T) {
	for _, err := range []error{io.EOF, syscall.ECONNRESET, syscall.EHOSTUNREACH, os.ErrDeadlineExceeded, memnet.ErrDown, errors.New("tls: bad certificate")} {
		if got := liveness(failover.Leader{Process: "a/1/x"}, peerconn.Identity{}, err); got != failover.Unknown {
			t.Errorf("%v: %v", err, got)
		}
	}
	refusing := peerconn.Identity{Node: "a", Start: 1, StartID: "x"}
	if got := liveness(failover.Leader{Process: "a/1/x"}, refusing, transport.ErrRefused); got != failover.Alive {
		t.Errorf("a leader that refuses the greeting: %v", got)
	}
}

// withThreeAndFiveVoters runs a test in a cluster of each size.
func withThreeAndFiveVoters(t *testing.T, test func(l *lab)) {
	t.Helper()
	t.Parallel()
	for _, count := range []int{3, 5} {
		t.Run(fmt.Sprint(count, " voters"), func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.voters(count)
				test(l)
			})
		})
	}
}

// wantSteadyLeader fails unless every node is in the given term, and the leader still commits.
func (l *lab) wantSteadyLeader(leader *machine, term uint64, after string) {
	l.t.Helper()
	leader.mustPropose(after)
	for id, m := range l.all {
		if got := m.node.Status().Term; got != term {
			l.t.Fatalf("after %s, %s is in term %d instead of %d", after, id, got, term)
		}
	}
}

// Raft's own timeout would expire after 1.1 s at the earliest. It can still intervene, if one follower's last message
// was much older than another's, so the test allows for a few slower rounds.
func TestSilentLeaderIsReplacedBeforeRaftTimesOut(t *testing.T) {
	withThreeAndFiveVoters(t, func(l *lab) {
		const rounds = 8
		slow := 0
		for round := range rounds {
			time.Sleep(3 * time.Second)
			old := l.awaitLeader()
			survivors := l.followers()
			resume := l.net.Stall(old.ip)
			start := time.Now()
			_, err := survivors[0].propose(10*time.Second, poll(fmt.Sprint("round ", round)))
			if time.Since(start) >= 1100*time.Millisecond {
				slow++
			}
			for _, m := range survivors {
				if m.node.Exited(old.cfg.NodeID) {
					l.t.Errorf("%s claims that the silent leader has exited", m.cfg.NodeID)
				}
			}
			resume()
			if err != nil {
				l.t.Fatal(err)
			}
		}
		if slow > rounds/2 || l.fastFailovers() > 0 {
			l.t.Errorf("%d of %d failovers waited for raft, and %d were counted as exits", slow, rounds, l.fastFailovers())
		}
	})
}

// I33. The leader hears nobody meanwhile, so this also stands for a pause of all followers.
func TestShortSilenceCausesNoElection(t *testing.T) {
	withThreeAndFiveVoters(t, func(l *lab) {
		leader := l.awaitLeader()
		term := leader.node.Status().Term
		for round := range 20 {
			time.Sleep(time.Second + time.Duration(round)*11*time.Millisecond)
			resume := l.net.Stall(leader.ip)
			time.Sleep(700 * time.Millisecond)
			resume()
			l.wantSteadyLeader(leader, term, fmt.Sprint("pause ", round))
		}
	})
}

func TestCutOffMinorityDeposesNobody(t *testing.T) {
	withThreeAndFiveVoters(t, func(l *lab) {
		leader := l.awaitLeader()
		followers := l.followers()
		term := leader.node.Status().Term
		for name, cut := range map[string]func(ip string){
			"no messages from the leader": func(ip string) { l.net.CutOneWay(leader.ip, ip) },
			"no messages to the leader":   func(ip string) { l.net.CutOneWay(ip, leader.ip) },
			"no link to the leader":       func(ip string) { l.net.Cut(ip, leader.ip) },
			"no link at all": func(ip string) {
				for _, other := range l.all {
					l.net.Isolate(ip, other.ip)
				}
			},
		} {
			for _, m := range followers[:len(followers)/2] {
				cut(m.ip)
			}
			time.Sleep(8 * time.Second)
			l.net.Heal()
			time.Sleep(8 * time.Second)
			l.wantSteadyLeader(leader, term, name)
		}
	})
}

func TestFirstElectionDoesNotWaitForTheHeartbeatTimeout(t *testing.T) {
	bubble(t, func(l *lab) {
		m := l.machine("a", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
		})
		l.settle(m.start())
		m.kill()
		m.start()
		l.eventually(time.Second, "the node leads", func() bool { return l.leader() != nil })
	})
}
