package cluster

import (
	"bytes"
	"fmt"
	"log/slog"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// onFrailDisks starts a cluster whose disks can be slowed down.
func (l *lab) onFrailDisks(voters int, change ...func(*Config)) (ms []*machine) {
	l.t.Helper()
	for i := range voters {
		m := l.machine(fmt.Sprint("n", i), change...)
		m.cfg.BootstrapExpect = voters
		if voters == 1 {
			m.cfg.Join = nil
		}
		m.disk = newFrailDisk(rand.New(rand.NewPCG(1, uint64(i))))
		ms = append(ms, m.start())
	}
	l.settle(ms...)
	time.Sleep(2 * time.Second) // until the nodes have announced themselves
	return ms
}

func setFsync(latency time.Duration, ms ...*machine) {
	for _, m := range ms {
		m.disk.delay(storage.SyncsPerWrite * latency)
	}
}

// stall makes the next write of each machine take half a minute.
func stall(ms ...*machine) { setFsync(15*time.Second, ms...) }

func (l *lab) commitsWithin(limit time.Duration, m *machine, id string) {
	l.t.Helper()
	if _, err := m.propose(limit, poll(id)); err != nil {
		l.t.Errorf("I14: %s: %v", id, err)
	}
}

func (l *lab) wantNoExit(ms []*machine) {
	l.t.Helper()
	for _, m := range ms {
		if m.disk.gaveUp.Load() {
			l.t.Errorf("I14: the watchdog ended %s", m.cfg.NodeID)
			m.disk.crash()
		}
	}
}

// slowDiskCases runs a test with each latency on each group of nodes, which become slow at once.
func slowDiskCases(t *testing.T, test func(l *lab, leader *machine, fsync time.Duration)) {
	for _, c := range []struct {
		voters, fsyncMs int
		// The nodes from first to last are slow. The leader is 0.
		first, last int
	}{
		{3, 50, 0, 2}, {3, 120, 0, 2}, {3, 250, 0, 2}, {3, 600, 0, 2}, {5, 250, 0, 4},
		{3, 250, 1, 1}, {3, 900, 1, 2},
	} {
		t.Run(fmt.Sprintf("%+v", c), func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.onFrailDisks(c.voters)
				ms := append([]*machine{l.awaitLeader()}, l.followers()...)
				fsync := time.Duration(c.fsyncMs) * time.Millisecond
				setFsync(fsync, ms[c.first:c.last+1]...)
				test(l, ms[0], fsync)
				l.wantNoExit(ms)
				if l.tasks.overlap.Load() {
					l.t.Error("I15: a term had two leaders")
				}
			})
		})
	}
}

func TestLeaderSurvivesSlowDisks(t *testing.T) {
	slowDiskCases(t, func(l *lab, leader *machine, _ time.Duration) {
		term := leader.node.Status().Term
		var clients sync.WaitGroup
		for id, m := range l.all {
			clients.Go(func() {
				for i := range 3 {
					l.commitsWithin(20*time.Second, m, fmt.Sprint(id, i))
					if _, err := m.linear(20 * time.Second); err != nil {
						l.t.Errorf("I8: %s cannot read: %v", id, err)
					}
				}
			})
		}
		wait.Done(l.t, clients.Wait)
		if now := leader.node.Status(); now.State != StateLeader || now.Term != term {
			l.t.Errorf("the leader of term %d is a %s in term %d", term, now.State, now.Term)
		}
	})
}

// The leader vanishes before any node has noticed that its disk is slow.
func TestSlowDisksElectALeader(t *testing.T) {
	slowDiskCases(t, func(l *lab, leader *machine, fsync time.Duration) {
		survivors := l.followers()
		start := time.Now()
		for _, m := range survivors {
			l.net.Isolate(leader.ip, m.ip)
		}
		leads := func(m *machine) bool { return m.node.leading.Load() != nil }
		l.eventually(time.Minute+240*fsync, "I14: another node leads", func() bool { return slices.ContainsFunc(survivors, leads) })
		l.t.Logf("%s per fsync: a leader after %s", fsync, time.Since(start))
		l.commitsWithin(30*time.Second, survivors[0], "afterwards")
	})
}

func TestSlowVoteLengthensTheCandidatesTimeout(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		followers := l.followers()
		fast := followers[0]
		slow := followers[1]
		l.net.Isolate(slow.ip, leader.ip)
		leader.mustPropose("only the fast node can win")
		setFsync(400*time.Millisecond, slow)
		l.net.Isolate(leader.ip, fast.ip)
		l.eventually(time.Minute, "I14: the fast node leads", func() bool { return fast.node.leading.Load() != nil })
		l.eventually(time.Minute, "its timeout is the configured one again", func() bool {
			return fast.node.group.Raft().ReloadableConfig().ElectionTimeout == defaultTimeouts.Heartbeat()
		})
	})
}

func TestLeaderWithoutSuccessorSurvivesAStall(t *testing.T) {
	for _, voters := range []int{1, 2} {
		t.Run(fmt.Sprint(voters), func(t *testing.T) {
			bubble(t, func(l *lab) {
				ms := l.onFrailDisks(voters)
				leader := l.awaitLeader()
				stall(leader)
				if _, err := leader.propose(10*time.Second, poll("stalled")); err == nil {
					l.t.Error("I3: a write was acknowledged before it was stored")
				}
				if _, err := leader.linear(time.Second); err != nil && voters == 1 {
					l.t.Errorf("a single voter cannot read during a stall: %v", err)
				}
				setFsync(0, leader)
				l.commitsWithin(30*time.Second, leader, "afterwards")
				l.wantNoExit(ms)
			})
		})
	}
}

func TestBusyFollowersAcknowledgeOnlyTheirTerm(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.onFrailDisks(3)
		leader := l.awaitLeader()
		followers := l.followers()
		term := leader.node.Status().Term
		follower := followers[0].node
		if follower.busyResponse(term) != nil {
			l.t.Error("a follower that does not write answers in raft's place")
		}
		stall(followers...)
		if _, err := leader.propose(time.Second, poll("stalled")); err == nil {
			l.t.Error("I3: a write was acknowledged that no follower has stored")
		}
		setFsync(0, followers...)
		for _, called := range []uint64{term - 1, term, term + 1} {
			if answered := follower.busyResponse(called) != nil; answered != (called == term) {
				l.t.Errorf("I8: in term %d, a heartbeat of term %d is answered: %t", term, called, answered)
			}
		}
		l.eventually(5*time.Second, "the leader of hung followers steps down", func() bool { return l.leader() == nil })
		l.eventually(time.Minute, "a leader after the stall", func() bool { return l.leader() != nil })
		l.wantNoExit(ms)
	})
}

// The lab's network has no latency, so time only passes if a read waits for a later heartbeat.
func TestHeartbeatOfAReadIsNeverSkipped(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		start := time.Now()
		for range 20 {
			if _, err := leader.linear(time.Second); err != nil {
				l.t.Fatal(err)
			}
		}
		if waited := time.Since(start); waited > 5*transport.HeartbeatSpacing {
			l.t.Errorf("the reads waited for %s", waited)
		}
	})
}

type logBuffer struct {
	mu    sync.Mutex
	lines bytes.Buffer
}

func (b *logBuffer) Write(p []byte) (int, error) {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.lines.Write(p)
}

func (b *logBuffer) count(text string) int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return strings.Count(b.lines.String(), text)
}

func TestLogNamesSlowHungAndRecoveredDisks(t *testing.T) {
	bubble(t, func(l *lab) {
		var log logBuffer
		m := l.onFrailDisks(1, func(c *Config) { c.Logger = slog.New(slog.NewTextHandler(&log, nil)) })[0]
		wantOnce := func(text string) {
			time.Sleep(25 * time.Second)
			if count := log.count(text); count != 1 {
				l.t.Errorf("%q is logged %d times", text, count)
			}
		}
		setFsync(120*time.Millisecond, m)
		m.mustPropose("slow")
		if m.node.diskMonitor.Health().Slow() {
			l.t.Error("a single write makes the disk slow")
		}
		wantOnce("an fsync takes 120ms")
		if fsync := m.node.Status().Fsync; fsync != 120*time.Millisecond {
			l.t.Errorf("the status has %s", fsync)
		}
		stall(m)
		wantOnce("its disk hangs")
		setFsync(0, m)
		wantOnce("disk has recovered")
	})
}

// A goroutine that a repeated transfer leaves behind would fail the bubble.
func TestLeaderStopsWhileItsFollowersWrite(t *testing.T) {
	for round := range 8 { // raft ends a replication or serves the transfer, at random
		t.Run(fmt.Sprint(round), func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.onFrailDisks(3)
				leader := l.awaitLeader()
				followers := l.followers()
				setFsync(3*time.Second, followers...)
				if _, err := leader.propose(100*time.Millisecond, poll("in flight")); err == nil {
					l.t.Fatal("I3: a write was acknowledged before it was stored")
				}
				setFsync(0, followers...)
				if err := leader.stop(); err != nil {
					l.t.Error(err)
				}
				l.commitsWithin(time.Minute, l.awaitLeader(), "afterwards")
			})
		})
	}
}

// The leader and its followers write at the same time, and the followers learn of the commit without another entry.
func TestForwardedCommandWaitsForOneWrite(t *testing.T) {
	bubble(t, func(l *lab) {
		const write = 40 * time.Millisecond
		ms := l.onFrailDisks(3)
		leader := l.awaitLeader()
		setFsync(write/storage.SyncsPerWrite, ms...)
		for i, follower := range l.followers() {
			start := time.Now()
			before := leader.node.Stats().LastLogIndex
			result := follower.mustPropose(fmt.Sprint("forwarded ", i))
			for _, m := range ms {
				if _, err := m.node.Store().Wait(l.t.Context(), result.Index); err != nil {
					l.t.Fatal(err)
				}
			}
			took := time.Since(start)
			entries := leader.node.Stats().LastLogIndex - before
			if took != write || entries != 1 {
				l.t.Errorf("all nodes have applied it after %s and %d entries", took, entries)
			}
		}
	})
}

// Commands that arrive during a write share the next one. Raft takes one of them before it waits for the disk.
func TestConcurrentCommandsShareWrites(t *testing.T) {
	bubble(t, func(l *lab) {
		const write = 40 * time.Millisecond
		ms := l.onFrailDisks(3)
		leader := l.awaitLeader()
		setFsync(write/storage.SyncsPerWrite, ms...)
		start := time.Now()
		var commands sync.WaitGroup
		for i := range 20 {
			commands.Go(func() { l.commitsWithin(time.Second, leader, fmt.Sprint("concurrent ", i)) })
		}
		wait.Done(l.t, commands.Wait)
		if writes := time.Since(start) / write; writes > 4 {
			l.t.Errorf("twenty commands took the time of %d writes", writes)
		}
	})
}

// Raft counts the leader's copy from the start, so one follower would complete its majority.
func TestCommandIsNotAcknowledgedBeforeTheLeaderHasStoredIt(t *testing.T) {
	bubble(t, func(l *lab) {
		l.onFrailDisks(3)
		leader := l.awaitLeader()
		followers := l.followers()
		followers[0].kill()
		before := leader.node.Status().CommitIndex
		setFsync(500*time.Millisecond, leader)
		if _, err := leader.propose(900*time.Millisecond, poll("on one disk")); err == nil || leader.node.Status().CommitIndex != before {
			l.t.Errorf("I3: a write that only one disk has is committed: %v", err)
		}
		if followers[1].node.Stats().LastLogIndex <= before {
			l.t.Error("the follower did not get the entry while the leader was writing")
		}
		setFsync(0, leader)
		l.commitsWithin(time.Second, leader, "afterwards")
	})
}
