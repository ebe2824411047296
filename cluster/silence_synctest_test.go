package cluster

import (
	"fmt"
	"testing"
	"time"
)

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
			old, survivors := l.awaitLeader(), l.followers()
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
		leader, followers := l.awaitLeader(), l.followers()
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
