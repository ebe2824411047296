package raftgroup

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
)

func newGroup(disk *storage.Disk) *Group {
	return New(Config{Self: "a", Timeouts: Timeouts{Multiplier: 1}, Disk: disk})
}

func TestGroupIsEmptyBeforeRaftStarts(t *testing.T) {
	g := newGroup(storage.None())
	if leader, self := g.Leader(); leader != "" || self {
		t.Errorf("the leader is %q", leader)
	}
	if g.Enabled() || g.Follows() || g.IsMember("a") || g.VotersInContact() != 0 {
		t.Error("the node counts as a member")
	}
}

// I14: only recent responses of voters count towards a quorum.
func TestLeaderCountsRecentResponsesOfVoters(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(storage.None())
		g.SetRaft(clustertest.StartRaft(t, "a", "b", "c"))
		if err := g.Raft().AddNonvoter("replica", "replica", 0, 0).Error(); err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct {
			responds         raft.ServerID
			after            time.Duration
			inContact        int
			othersFormQuorum bool
		}{
			{"replica", 0, 1, false},
			{"b", 0, 2, false},
			{"c", 800 * time.Millisecond, 3, true},
			{"c", 200 * time.Millisecond, 2, false},
		} {
			time.Sleep(step.after)
			g.Contacts().Update(step.responds, func(c *transport.Contact) { c.At = time.Now() })
			if g.VotersInContact() != step.inContact || g.OthersFormQuorum() != step.othersFormQuorum {
				t.Errorf("%+v: %d voters in contact, quorum of the others: %t", step, g.VotersInContact(), g.OthersFormQuorum())
			}
		}
	})
}

// A voter that becomes a learner while the leader waits for it to catch up must be reported as a learner.
func TestReplicationFollowsAChangeOfMembers(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(storage.None())
		g.SetRaft(clustertest.StartRaft(t, "a", "b", "c"))
		g.Contacts().Update("c", func(c *transport.Contact) { c.At = time.Now() })
		time.AfterFunc(stragglerTimeout/2, func() {
			if err := g.Raft().DemoteVoter("c", 0, 0).Error(); err != nil {
				t.Error(err)
			}
			g.Contacts().Update("c", func(c *transport.Contact) { c.Matched.Term = g.Raft().CurrentTerm() })
		})
		members := g.Replication(t.Context(), 0, time.Now())
		if want := (stopcheck.Member{ID: "c", Replication: stopcheck.Current}); !slices.Contains(members, want) {
			t.Errorf("got %+v, want it to contain %+v", members, want)
		}
	})
}

func TestLaterTermOfAVoterDeposesTheLeader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		g := newGroup(storage.None())
		g.SetRaft(clustertest.StartRaft(t, "a", "b", "c"))
		for _, id := range []raft.ServerID{"outsider", "b"} {
			g.Contacts().Update(id, func(c *transport.Contact) { c.LaterTerm = g.Raft().CurrentTerm() + 1 })
			if want := id == "b"; g.Deposed() != want || g.Follows() != want {
				t.Errorf("after a later term of %s: deposed %t, follows %t", id, g.Deposed(), g.Follows())
			}
		}
	})
}

// An election needs four writes in a row. Its timeout stays between 1.1 and 4.8 seconds.
func TestElectionTimeoutFollowsTheDisk(t *testing.T) {
	for write, want := range map[time.Duration]time.Duration{
		time.Millisecond:       1100 * time.Millisecond,
		500 * time.Millisecond: 2 * time.Second,
		3 * time.Second:        4800 * time.Millisecond,
	} {
		synctest.Test(t, func(t *testing.T) {
			disk := clustertest.NewDisk(t, &write)
			g := newGroup(disk)
			g.SetRaft(clustertest.StartRaft(t, "a"))
			if err := disk.Probe(); err != nil {
				t.Fatal(err)
			}
			g.AdaptElectionTimeout()
			if got := g.Raft().ReloadableConfig().ElectionTimeout; got != want {
				t.Errorf("with writes of %s, the timeout is %s, want %s", write, got, want)
			}
		})
	}
}
