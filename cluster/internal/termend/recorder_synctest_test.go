package termend

import (
	"log/slog"
	"testing"
	"testing/synctest"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/failover"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
)

// A follower that heard nothing may have been cut off itself. Only the winner knows that a majority heard nothing.
func TestOnlyTheNewLeaderReportsSilence(t *testing.T) {
	for name, test := range map[string]struct {
		winner  string
		silence time.Duration
		want    leaderchange.Cause
		reports int
	}{
		"this node wins":            {"self", 2 * time.Second, leaderchange.Silent, 1},
		"another node wins":         {"other", 2 * time.Second, leaderchange.Unknown, 0},
		"the leader was not silent": {"self", 100 * time.Millisecond, leaderchange.Unknown, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				coordinator := failover.New(failover.Config{Silence: time.Second, Paused: func(time.Time) time.Duration { return 0 }})
				r := New(Config{
					Group: raftgroup.New(raftgroup.Config{Self: "self"}), Failover: coordinator, Logger: slog.New(slog.DiscardHandler),
				})
				r.Observe(failover.Leader{Term: 1, ID: "old"})
				coordinator.Heard(1)
				time.Sleep(test.silence)
				r.Observe(failover.Leader{Term: 2}) // the election
				r.Observe(failover.Leader{Term: 2, ID: test.winner})

				changes := r.History().Changes()
				leaderless := map[string]time.Duration{"self": test.silence}[test.winner]
				if len(changes) != 1 || changes[0].Cause != test.want || changes[0].Leaderless != leaderless {
					t.Errorf("recorded %+v, want one change with the cause %s", changes, test.want)
				}
				if len(r.unsent) != test.reports {
					t.Errorf("%d reports are queued, want %d", len(r.unsent), test.reports)
				}
			})
		})
	}
}

func TestDelayedHeartbeatsDoNotShortenTheLeaderlessTime(t *testing.T) {
	for contact, want := range map[time.Duration]time.Duration{0: 15 * time.Second, time.Minute: time.Second} {
		synctest.Test(t, func(t *testing.T) {
			coordinator := failover.New(failover.Config{Silence: time.Second, Paused: func(time.Time) time.Duration { return 0 }})
			r := New(Config{
				Group: raftgroup.New(raftgroup.Config{Self: "self"}), Failover: coordinator, Logger: slog.New(slog.DiscardHandler),
			})
			old := failover.Leader{Term: 1, ID: "old"}
			r.Observe(old)
			coordinator.Heard(1)
			time.Sleep(14 * time.Second)
			r.Observe(failover.Leader{Term: 1})
			r.Observe(old)
			time.Sleep(contact)
			coordinator.Heard(1)
			time.Sleep(time.Second)
			r.Observe(failover.Leader{Term: 2})
			r.Observe(failover.Leader{Term: 2, ID: "self"})
			if got := r.History().Changes()[0].Leaderless; got != want {
				t.Errorf("the old leader was back for %s: leaderless for %s, want %s", contact, got, want)
			}
		})
	}
}
