package cluster

import (
	"context"
	"errors"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/handover"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
)

func (m *machine) yieldToAny() error {
	return m.node.Yield(m.lab.t.Context(), "a test", []string{"a", "b", "c"})
}

func (l *lab) awaitOtherLeader(than *machine) *machine {
	l.t.Helper()
	l.eventually(5*time.Second, "another node leads", func() bool { return l.leader() != nil && l.leader() != than })
	return l.leader()
}

// threeWith starts a cluster of three nodes, after applying `change` to each node's configuration.
func (l *lab) threeWith(change func(*Config)) (ms []*machine) {
	l.t.Helper()
	for _, id := range []string{"a", "b", "c"} {
		ms = append(ms, l.machine(id, change))
	}
	for _, m := range ms {
		m.start()
	}
	l.settle(ms...)
	return ms
}

func TestYieldGoesToACandidate(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		chosen := l.followers()[1]
		if err := leader.node.Yield(l.t.Context(), "a test", []string{chosen.cfg.NodeID}); err != nil {
			l.t.Fatal(err)
		}
		if next := l.awaitOtherLeader(leader); next != chosen {
			l.t.Errorf("%s leads, want %s", next.cfg.NodeID, chosen.cfg.NodeID)
		}
	})
}

// I32: if a fault affects whichever node leads, handovers become less and less frequent.
func TestHandoversShareAGrowingHoldDown(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		handoversIn := func(period time.Duration) uint64 {
			term := ms[0].node.Status().Term
			for start := time.Now(); time.Since(start) < period; time.Sleep(5 * time.Second) {
				if err := l.awaitLeader().yieldToAny(); err != nil && !errors.Is(err, handover.ErrNoSuccessor) {
					l.t.Fatal(err)
				}
			}
			return ms[0].node.Status().Term - term
		}
		if count := handoversIn(25 * time.Second); count != 2 {
			l.t.Errorf("%d handovers before the first pause has ended, want 2", count)
		}
		// After yielding, a node is not chosen as a successor for 30, then 60, then 120 seconds. With a constant 30
		// seconds, each of the three nodes would yield eight times in four minutes, which makes about 24 handovers.
		if count := handoversIn(4 * time.Minute); count < 3 || count > 9 {
			l.t.Errorf("%d handovers in the next four minutes, want 3 to 9", count)
		}
	})
}

func TestHandoversAvoidAnImpairedVoter(t *testing.T) {
	for name, handOver := range map[string]func(*lab, *machine) error{
		"yield":    func(_ *lab, m *machine) error { return m.yieldToAny() },
		"transfer": func(_ *lab, m *machine) error { return m.node.Transfer(m.lab.t.Context(), nil, "") },
		"stop":     func(_ *lab, m *machine) error { return m.stop() },
	} {
		for impaired := range 2 {
			t.Run(name+string(rune('0'+impaired)), func(t *testing.T) {
				bubble(t, func(l *lab) {
					var without atomic.Value
					l.threeWith(func(c *Config) { c.Impaired = func() bool { return without.Load() == c.NodeID } })
					leader := l.awaitLeader()
					followers := l.followers()
					without.Store(followers[impaired].cfg.NodeID)
					if err := handOver(l, leader); err != nil {
						l.t.Fatal(err)
					}
					if next := l.awaitOtherLeader(leader); next != followers[1-impaired] {
						l.t.Errorf("the impaired %s leads", next.cfg.NodeID)
					}
				})
			})
		}
	}
}

func TestSlowLeaderStaysIfTheFasterVotersAreImpaired(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.onFrailDisks(3, func(c *Config) { c.Impaired = func() bool { return true } })
		leader := l.awaitLeader()
		term := leader.node.Status().Term
		setFsync(300*time.Millisecond, leader)
		l.writeFor(20*time.Second, leader)
		l.wantTerm(leader, term)
		setFsync(0, ms...)
	})
}

// stubbornTask is a leader task that ignores the end of its term on one node. There, it runs until `release` is closed.
type stubbornTask struct {
	id      string
	on      *atomic.Value
	release chan struct{}
}

func (s stubbornTask) Lead(ctx context.Context, _ Term) error {
	<-ctx.Done()
	if s.on.Load() == s.id {
		<-s.release
	}
	return nil
}

func (l *lab) threeWithStubbornLeader() (leader *machine, release chan struct{}) {
	var on atomic.Value
	release = make(chan struct{})
	l.threeWith(func(c *Config) { c.LeaderTask = stubbornTask{id: c.NodeID, on: &on, release: release} })
	leader = l.awaitLeader()
	on.Store(leader.cfg.NodeID)
	return leader, release
}

// I32: a node with a stuck task cannot start a new term's work. If it stayed leader, the cluster would accept no commands.
func TestNodeWithAStuckTaskPassesTheLeadershipOn(t *testing.T) {
	bubble(t, func(l *lab) {
		stuck, release := l.threeWithStubbornLeader()
		if err := stuck.yieldToAny(); err != nil {
			l.t.Fatal(err)
		}
		next := l.awaitOtherLeader(stuck)
		time.Sleep(2 * handover.MinHoldDown)
		if warnings := stuck.node.Warnings(); len(warnings) != 1 || !strings.Contains(warnings[0], "stuck") {
			l.t.Errorf("the warnings are %q", warnings)
		}
		if err := next.node.Yield(l.t.Context(), "a test", []string{stuck.cfg.NodeID}); !errors.Is(err, handover.ErrNoSuccessor) {
			l.t.Errorf("a yield to the stuck node: %v", err)
		}
		if err := next.node.Transfer(l.t.Context(), nil, stuck.cfg.NodeID); err != nil {
			l.t.Fatal(err)
		}
		l.commitsWithin(5*time.Second, next, "after the stuck node was elected")
		l.wantCause(stuck, leaderchange.Stuck, next)
		if len(l.exits) > 0 {
			l.t.Error("a process has exited")
		}

		close(release)
		l.eventually(time.Second, "the warning ends", func() bool { return len(stuck.node.Warnings()) == 0 })
	})
}

// I3: raft's pipelined replication would let an entry be acknowledged before it is durable on the leader's own disk.
func TestTransportRefusesPipelining(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		follower := l.followers()[0]
		id := raft.ServerID(follower.cfg.NodeID)
		address := raft.ServerAddress(follower.cfg.RaftAdvertise)
		pipeline, err := leader.node.group.Transport().AppendEntriesPipeline(id, address)
		if err == nil {
			_ = pipeline.Close()
		}
		if !errors.Is(err, raft.ErrPipelineReplicationNotSupported) {
			l.t.Errorf("raft asks for a pipeline, and gets the error %v", err)
		}
	})
}

func TestTransfer(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		target := l.followers()[0]
		via := l.followers()[1]
		if err := via.node.Transfer(l.t.Context(), nil, target.cfg.NodeID); err != nil {
			t.Fatal(err)
		}
		l.eventually(5*time.Second, "the target leads", func() bool { return l.leader() == target })
		if err := leader.node.Transfer(l.t.Context(), nil, "nobody"); !errors.Is(err, ErrUnknownNode) {
			t.Errorf("to nobody: %v", err)
		}
	})
}
