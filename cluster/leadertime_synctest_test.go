package cluster

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A new leader continues the replicated time, whatever its own clock shows, until it knows the right one (I5).
func TestTimeOfANewLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		own := time.Now().UnixMilli()
		for _, replicated := range []int64{own - 30*24*3_600_000, own + 30*24*3_600_000, own} {
			var leads leaderTime
			leads.set(own) // the leader's control loop of an earlier term may be late
			leads.begin(replicated)
			time.Sleep(2 * time.Second)
			if got := leads.now(); got != replicated+2000 {
				t.Errorf("two seconds after %d it is %d", replicated, got)
			}
			leads.set(7_000)
			time.Sleep(time.Second)
			if got := leads.now(); got != 8_000 {
				t.Errorf("a second after 7000 it is %d", got)
			}
		}
		var leads leaderTime
		leads.begin(0)
		got := leads.now()
		now := time.Now().UnixMilli()
		if got != now {
			t.Errorf("a new cluster begins at %d, want %d", got, now)
		}
	})
}

// After a long standstill, commands of people wait until the leader knows the time, but never for long (I14).
func TestCommandsWaitForTheTime(t *testing.T) {
	for name, test := range map[string]struct {
		behind, known, want time.Duration
	}{
		"no standstill":    {time.Second, time.Hour, 0},
		"soon known":       {time.Hour, 100 * time.Millisecond, 100 * time.Millisecond},
		"not known":        {time.Hour, time.Hour, timeSyncTimeout},
		"ahead of its own": {-time.Hour, time.Hour, 0},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var leads leaderTime
				leads.begin(time.Now().Add(-test.behind).UnixMilli())
				known := time.AfterFunc(test.known, func() { leads.set(time.Now().UnixMilli()) })
				defer known.Stop()
				begun := time.Now()
				leads.await(context.Background())
				if took := time.Since(begun); took != test.want {
					t.Errorf("they wait for %s, want %s", took, test.want)
				}
				synctest.Wait()
				if test.known == test.want {
					leads.await(context.Background())
					if took := time.Since(begun); took != test.want {
						t.Errorf("once the time is known, they wait until %s", took)
					}
				}
			})
		})
	}
}

// A leader's own commands do not wait for the time, except the one that begins the time for an approval: after a weekend
// without power, that would be over at once.
func TestDeploymentsBeginAtTheRightTime(t *testing.T) {
	bubble(t, func(l *lab) {
		l.machine("a", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
		}).start()
		leader := l.awaitLeader().node
		took := func(payload *pb.Payload) time.Duration {
			leader.clock.begin(time.Now().Add(-48 * time.Hour).UnixMilli())
			begun := time.Now()
			// Whether the state machine takes the command does not matter here.
			_, _ = leader.Propose(l.t.Context(), Command{Term: leader.leading.Load().Number, Payload: payload})
			return time.Since(begun)
		}
		if got := took(&pb.Payload{Command: &pb.Payload_CreateDeployment{CreateDeployment: &pb.CreateDeployment{}}}); got < timeSyncTimeout {
			t.Errorf("a new deployment does not wait for the time: %s", got)
		}
		if got := took(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{}}}); got >= timeSyncTimeout {
			t.Errorf("another command waits for the time: %s", got)
		}
	})
}

// I38: the first entries of a cluster do not get the time of the leader's own clock.
func TestNewClusterBeginsAtItsFoundingTime(t *testing.T) {
	bubble(t, func(l *lab) {
		founded := time.Now().AddDate(-1, 0, 0)
		l.machine("a", func(c *Config) {
			c.BootstrapExpect = 1
			c.Join = nil
			c.FoundingTime = func(context.Context) time.Time { return founded }
		}).start()
		store := l.awaitLeader().node.Store()
		for store.State().Meta().ClusterID == "" {
			time.Sleep(time.Second)
		}
		if now := time.UnixMilli(store.State().Now()); now.Before(founded.Truncate(time.Millisecond)) || now.Sub(founded) > time.Hour {
			t.Errorf("a cluster that was founded at %s has the time %s", founded, now)
		}
	})
}
