package cluster

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/termend"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
)

// wantCause waits until the nodes name a cause for their newest change of leader.
func (l *lab) wantCause(old *machine, cause leaderchange.Cause, nodes ...*machine) {
	l.t.Helper()
	for _, m := range nodes {
		l.eventually(time.Minute, m.cfg.NodeID+" knows the cause "+string(cause), func() bool {
			changes := m.node.Status().LeaderChanges.Changes()
			return len(changes) > 0 && changes[0].Cause == cause && changes[0].OldLeader == old.cfg.NodeID
		})
	}
}

func TestEveryNodeLearnsWhyTheLeaderChanged(t *testing.T) {
	for cause, provoke := range map[leaderchange.Cause]func(l *lab, leader *machine) error{
		leaderchange.Exited: func(_ *lab, leader *machine) error {
			leader.kill()
			return nil
		},
		leaderchange.Shutdown: func(_ *lab, leader *machine) error { return leader.stop() },
		leaderchange.Transfer: func(l *lab, leader *machine) error { return leader.node.Transfer(l.t.Context(), nil, "") },
		leaderchange.Git: func(l *lab, leader *machine) error {
			return leader.node.Yield(leaderchange.WithCause(l.t.Context(), leaderchange.Git), "a test", leader.node.group.Voters())
		},
		leaderchange.Unknown: func(l *lab, leader *machine) error {
			return leader.node.Yield(l.t.Context(), "a test", leader.node.group.Voters())
		},
	} {
		t.Run(string(cause), func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.three()
				l.settle(l.machine("replica", asReplica).start())
				time.Sleep(time.Second)
				old := l.awaitLeader()
				others := l.followers()
				if err := provoke(l, old); err != nil {
					l.t.Fatal(err)
				}
				time.Sleep(3 * termend.CauseDelay)
				l.wantCause(old, cause, others...)
				for _, m := range others {
					if counts := m.node.Status().LeaderChanges.Counts(); counts[cause] != 1 {
						l.t.Errorf("%s has counted %v", m.cfg.NodeID, counts)
					}
				}
			})
		})
	}
}

func TestCutOffLeaderCorrectsTheCauseWhenItReturns(t *testing.T) {
	bubble(t, func(l *lab) {
		all := l.three()
		old := l.awaitLeader()
		others := l.followers()
		l.net.Isolate(old.ip, others[0].ip, others[1].ip)
		cut := time.Now()
		l.wantCause(old, leaderchange.Silent, others...)
		for _, m := range others {
			change := m.node.Status().LeaderChanges.Changes()[0]
			if change.NewLeader != m.cfg.NodeID { // only the winner measures the time
				continue
			}
			if lastContact := change.Time.Add(-change.Leaderless); cut.Sub(lastContact).Abs() > raftgroup.MaxMessageGap {
				l.t.Errorf("%s has %+v for a leader that was cut off at %v", m.cfg.NodeID, change, cut)
			}
		}
		time.Sleep(5 * time.Second)
		l.net.Heal()
		l.wantCause(old, leaderchange.LostQuorum, all[:]...)
	})
}
