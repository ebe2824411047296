package cluster

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/handover"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// busy keeps the leader writing from a machine, until stop is called.
func (l *lab) busy(m *machine) (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	var clients sync.WaitGroup
	for client := range 3 {
		clients.Go(func() {
			for i := 0; clock.Sleep(ctx, time.Duration(300+70*client)*time.Millisecond); i++ {
				l.commitsWithin(30*time.Second, m, fmt.Sprint("busy ", client, " ", i))
			}
		})
	}
	return func() {
		cancel()
		wait.Done(l.t, clients.Wait)
	}
}

// writeFor proposes one command after the other, and returns how long the last one took.
func (l *lab) writeFor(period time.Duration, m *machine) (last time.Duration) {
	l.t.Helper()
	for start := time.Now(); time.Since(start) < period; time.Sleep(250 * time.Millisecond) {
		began := time.Now()
		l.commitsWithin(30*time.Second, m, fmt.Sprint("at ", began.UnixNano()))
		last = time.Since(began)
	}
	return last
}

func (l *lab) wantTerm(m *machine, want uint64) {
	l.t.Helper()
	if term := m.node.Status().Term; term != want {
		l.t.Errorf("the term is %d, want %d", term, want)
	}
}

func TestSlowLeaderYieldsOnce(t *testing.T) {
	for _, steps := range [][]time.Duration{{300}, {1000}, {2500}, {40, 1000, 2500}} {
		t.Run(fmt.Sprintf("%d", steps), func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.onFrailDisks(3)
				leader := l.awaitLeader()
				client := l.followers()[0]
				term := leader.node.Status().Term
				for _, fsyncMs := range steps {
					setFsync(fsyncMs*time.Millisecond, leader)
					l.writeFor(time.Millisecond, client)
				}
				if took := l.writeFor(10*time.Second, client); took > 10*time.Millisecond {
					l.t.Errorf("I14: a write still takes %s", took)
				}
				l.writeFor(20*time.Second, client)
				l.wantTerm(client, term+1)
				l.wantCause(leader, leaderchange.Disk, client)
				l.wantNoExit(ms)
				setFsync(0, ms...)
			})
		})
	}
}

func TestIdleSlowLeaderYields(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		follower := l.followers()[0]
		setFsync(300*time.Millisecond, leader)
		leader.mustPropose("the only write")
		l.eventually(30*time.Second, "another node leads", func() bool {
			id := follower.node.Status().LeaderID
			return id != "" && id != leader.cfg.NodeID
		})
	})
}

func TestLeaderStaysIfAllDisksAreSlow(t *testing.T) {
	for _, steps := range [][]time.Duration{{50}, {250}, {20, 120, 600, 900}} {
		t.Run(fmt.Sprintf("%d", steps), func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.onFrailDisks(3)
				leader := l.awaitLeader()
				term := leader.node.Status().Term
				for _, fsyncMs := range steps {
					setFsync(fsyncMs*time.Millisecond, ms...)
					l.writeFor(10*time.Second, leader)
					time.Sleep(10 * time.Second)
				}
				setFsync(0, ms...)
				time.Sleep(15 * time.Second) // the leader's measurements are out of date, and the others' disks are fast
				l.wantTerm(leader, term)
				l.wantNoExit(ms)
			})
		})
	}
}

// The election needs the vote of a slow node, which is busy with entries.
func TestOnlyGoodDiskGetsTheLeadership(t *testing.T) {
	for _, c := range []struct{ voters, leaderMs, followerMs int }{{2, 300, 0}, {3, 200, 200}, {3, 500, 300}, {3, 1000, 200}} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.onFrailDisks(c.voters)
				leader := l.awaitLeader()
				followers := l.followers()
				good := followers[0]
				term := leader.node.Status().Term
				setFsync(time.Duration(c.leaderMs)*time.Millisecond, leader)
				setFsync(time.Duration(c.followerMs)*time.Millisecond, followers[1:]...)
				stop := l.busy(good)
				time.Sleep(30 * time.Second)
				stop()
				if l.leader() != good {
					l.t.Errorf("%s does not lead", good.cfg.NodeID)
				}
				l.wantTerm(good, term+1)
				l.wantNoExit(ms)
				setFsync(0, ms...)
			})
		})
	}
}

// Each disk is slow only while its node leads.
func TestLeadershipDoesNotCircle(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.onFrailDisks(3)
		term := l.awaitLeader().node.Status().Term
		for start := time.Now(); time.Since(start) < handover.MinHoldDown; {
			leader := l.awaitLeader()
			setFsync(0, ms...)
			setFsync(300*time.Millisecond, leader)
			_, _ = leader.propose(time.Second, poll(time.Now().String())) // a node that has just yielded may refuse
			time.Sleep(100 * time.Millisecond)
		}
		l.wantTerm(ms[0], term+2)
	})
}

func TestHandoversAvoidTheSlowDisk(t *testing.T) {
	for name, handOver := range map[string]func(*machine) error{
		"transfer": func(m *machine) error { return m.node.Transfer(context.Background(), nil, "") },
		"stop":     (*machine).stop,
	} {
		for slow := range 2 {
			t.Run(fmt.Sprint(name, slow), func(t *testing.T) {
				bubble(t, func(l *lab) {
					l.onFrailDisks(3)
					leader := l.awaitLeader()
					followers := l.followers()
					good := followers[1-slow]
					setFsync(300*time.Millisecond, followers[slow]) // nothing is written, so nobody knows
					if err := handOver(leader); err != nil {
						l.t.Error(err)
					}
					l.eventually(200*time.Millisecond, "the good disk leads", func() bool { return l.leader() == good })
				})
			})
		}
	}
}

func TestStalledLeaderStaysIfNobodyCanSucceedIt(t *testing.T) {
	for name, prepare := range map[string]func(followers []*machine){
		"a voter is down":        func(followers []*machine) { followers[0].kill() },
		"a voter's disk hangs":   func(followers []*machine) { stall(followers[0]) },
		"the same storage hangs": func(followers []*machine) { stall(followers...) },
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.onFrailDisks(3)
				leader := l.awaitLeader()
				prepare(l.followers())
				stall(leader)
				if _, err := leader.propose(10*time.Second, poll("stalled")); err == nil {
					l.t.Error("I3: a write was acknowledged before it was stored")
				}
				setFsync(0, ms...)
				l.commitsWithin(30*time.Second, leader, "afterwards")
				l.wantNoExit(ms)
			})
		})
	}
}

func TestHungLeaderHandsOverBeforeItExits(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		follower := l.followers()[0]
		term := leader.node.Status().Term
		stall(leader)
		l.commitsWithin(3*time.Second, follower, "stalled")
		if leader.disk.gaveUp.Load() {
			l.t.Error("the process ended before the handover")
		}
		l.eventually(2*deposedGrace, "the replaced leader exits", leader.disk.gaveUp.Load)
		l.wantTerm(follower, term+1)
		leader.disk.crash()
		time.Sleep(30 * time.Second) // until its write has ended
	})
}

// I14: a voter refuses to vote while it hears from a leader, except in the first round of a handover.
func TestHungLeaderDoesNotBlockASecondElection(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		followers := l.followers()
		l.net.Cut(followers[0].ip, followers[1].ip)
		stall(leader)
		if _, err := leader.propose(time.Second, poll("stalled")); err == nil {
			l.t.Error("I3: a write was acknowledged before it was stored")
		}
		l.eventually(3*time.Second, "the successor starts an election", leader.node.group.Deposed)
		time.Sleep(100 * time.Millisecond) // so that it requests the vote while the link is still cut
		l.net.Heal()
		l.eventually(deposedGrace/2, "I14: a follower leads before the leader exits", func() bool {
			return slices.ContainsFunc(followers, func(m *machine) bool { return m.node.leading.Load() != nil })
		})
		leader.disk.crash()
		time.Sleep(30 * time.Second) // until its write has ended
	})
}

func TestHungFollowerDropsAbandonedRequests(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		hung := l.followers()[0]
		setFsync(time.Minute, hung)
		leader.mustPropose("never stored")
		setFsync(0, hung)
		for range 9 {
			time.Sleep(10 * time.Second)
			open := hung.node.group.Transport().OpenConns()
			if open > 2*transport.PooledConns {
				l.t.Fatalf("%d connections are open", open)
			}
		}
		time.Sleep(time.Minute)
		if _, err := hung.linear(time.Second); err != nil {
			l.t.Errorf("after the stall: %v", err)
		}
	})
}

func TestVerySlowDiskDoesNotRecoverBetweenWrites(t *testing.T) {
	bubble(t, func(l *lab) {
		var log logBuffer
		m := l.onFrailDisks(1, func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })[0]
		setFsync(2500*time.Millisecond, m)
		l.writeFor(30*time.Second, m)
		if log.count("its disk hangs") != 1 || log.count("disk has recovered") != 0 {
			l.t.Errorf("the log is:\n%s", &log.lines)
		}
		setFsync(0, m)
		time.Sleep(10 * time.Second)
	})
}

func TestOnlyAHungFollowerSendsCallersAway(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		followers := l.followers()
		hung := followers[0].node
		if err := hung.ProbeDisk(context.Background()); err != nil {
			l.t.Errorf("a good disk: %v", err)
		}
		stall(leader, followers[0])
		if hung.DiskError() != nil || hung.ProbeDisk(context.Background()) == nil {
			l.t.Error("only a probe can find that an idle disk hangs")
		}
		_, _ = leader.propose(3*time.Second, poll("stalled"))
		if hung.DiskError() == nil || leader.node.DiskError() != nil || leader.node.ProbeDisk(context.Background()) != nil {
			l.t.Errorf("the follower says %v, and the leader %v", hung.DiskError(), leader.node.DiskError())
		}
		setFsync(0, leader, followers[0])
		time.Sleep(time.Minute)
	})
}

// Nothing but the watchdog's own barrier is being written, so raft's main loop is free to hear of the election.
func TestIdleHungLeaderStepsDownAndKeepsRunning(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.onFrailDisks(3)
		leader := l.awaitLeader()
		follower := l.followers()[0]
		stall(leader)
		leader.node.proposals.wakeWatchdog()
		l.eventually(3*time.Second, "I15: its tasks end", func() bool { return leader.node.leading.Load() == nil })
		setFsync(0, leader)
		l.commitsWithin(time.Second, follower, "elsewhere")
		time.Sleep(time.Minute)
		l.wantNoExit(ms)
	})
}
