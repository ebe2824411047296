package membership

import (
	"context"
	"log/slog"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/cluster/internal/gossip"
	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/cluster/internal/task"
	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// leaderOfThree returns the Manager of a leader with two followers, all registered.
func leaderOfThree(t *testing.T) (*Manager, *raftgroup.Term) {
	t.Helper()
	r := clustertest.StartRaft(t, "a", "b", "c")
	lead := &raftgroup.Term{Number: r.CurrentTerm(), Raft: r, Since: time.Now()}
	group := raftgroup.New(raftgroup.Config{
		Self: "a", Timeouts: raftgroup.Timeouts{Multiplier: 1}, Disk: storage.None(), Tasks: &task.Group{},
	})
	group.SetRaft(r)
	store := clustertest.NewStore(t)
	m := New(Config{
		CheckJoin: func(context.Context, *pb.JoinRequest) error { return nil },
		Group:     group, Store: store, Logger: slog.New(slog.DiscardHandler),
		RaftAdvertise: "a", PromotionDelay: 10 * time.Second, NonvoterExpiry: 10 * time.Minute,
		Gossip:      func(string) (gossip.Member, bool) { return gossip.Member{}, false },
		Established: func() (*raftgroup.Term, error) { return lead, nil },
		Propose: func(_ context.Context, _ uint64, payload *pb.Payload) error {
			clustertest.Apply(t, store, payload)
			return nil
		},
	})
	for _, id := range group.Voters() {
		if err := m.Join(t.Context(), &pb.JoinRequest{NodeId: id, ClusterId: "id", Incarnation: "1", RaftAddress: id, Voter: true}); err != nil {
			t.Fatal(err)
		}
	}
	return m, lead
}

func TestLearnerGetsItsVoteOnlyWhileItKeepsUp(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, lead := leaderOfThree(t)
		for id, heard := range map[string]bool{"silent": false, "unknown": true} {
			if id == "silent" {
				if err := m.register(t.Context(), lead.Number, &pb.JoinRequest{NodeId: id, Incarnation: "1", Voter: true}); err != nil {
					t.Fatal(err)
				}
			}
			m.cfg.Group.Contacts().JoinRequested(raft.ServerID(id))
			if heard {
				m.cfg.Group.Contacts().Update(raft.ServerID(id), func(c *transport.Contact) {
					c.At = time.Now()
					c.LastLog = lead.Raft.LastIndex()
				})
			}
			since := learners{raft.ServerID(id): {at: time.Now().Add(-time.Hour)}}
			if err := m.reconcileNonvoter(t.Context(), lead, raft.Server{ID: raft.ServerID(id), Address: "10.0.0.9:7701"}, since); err != nil || len(m.cfg.Group.Voters()) != 3 || len(since) > 0 {
				t.Errorf("%s: the voters are %q, %v", id, m.cfg.Group.Voters(), err)
			}
		}
	})
}

// I14: the learner is within the allowed lag, but still abstains.
func TestLearnerGetsItsVoteOnlyWithTheLogOfItsAdmission(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, lead := leaderOfThree(t)
		if err := m.Join(t.Context(), &pb.JoinRequest{NodeId: "d", Incarnation: "1", RaftAddress: "d", Voter: true}); err != nil {
			t.Fatal(err)
		}
		learner, _ := m.cfg.Group.Server("d")
		admission := lead.Raft.LastIndex()
		since := learners{}
		for _, step := range []struct {
			matched uint64
			voters  int
		}{{admission - 1, 3}, {admission - 1, 3}, {admission, 4}} {
			time.Sleep(m.cfg.PromotionDelay)
			m.cfg.Group.Contacts().Update("d", func(c *transport.Contact) {
				c.At = time.Now()
				c.Matched.Term = lead.Number
				c.Matched.PrevLogEntry = step.matched
			})
			if err := m.reconcileNonvoter(t.Context(), lead, learner, since); err != nil || len(m.cfg.Group.Voters()) != step.voters {
				t.Fatalf("with entry %d of %d, the voters are %q: %v", step.matched, admission, m.cfg.Group.Voters(), err)
			}
		}
	})
}

func TestOnlyTheLeaderRemovesRecordsOfAbsentNodes(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, lead := leaderOfThree(t)
		number := lead.Number
		if err := m.register(t.Context(), number, &pb.JoinRequest{NodeId: "gone", Incarnation: "1"}); err != nil {
			t.Fatal(err)
		}
		for _, step := range []struct {
			term  uint64
			nodes int
		}{{number - 1, 4}, {number, 3}} {
			err := m.reconcileOnce(t.Context(), step.term, learners{})
			if got := len(slices.Collect(m.cfg.Store.State().Nodes())); err != nil || got != step.nodes {
				t.Errorf("in term %d: %d nodes, %v", step.term, got, err)
			}
		}
	})
}

// Gossip may still report that a node has left although it has come back, and its last response may be old. The node must
// not count as gone.
func TestRejoinedNodeDoesNotExpire(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		m, lead := leaderOfThree(t)
		m.cfg.Gossip = func(id string) (gossip.Member, bool) { return gossip.Member{ID: id, Status: gossip.MemberLeft}, true }
		request := &pb.JoinRequest{NodeId: "d", ClusterId: "id", Incarnation: "1", RaftAddress: "d"}
		if err := m.Join(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		time.Sleep(leaveGrace * 2)
		if !m.expired(lead, "d") {
			t.Error("a node that left and is silent is kept")
		}
		if err := m.Join(t.Context(), request); err != nil {
			t.Fatal(err)
		}
		if m.expired(lead, "d") {
			t.Error("a node that has just asked to be admitted counts as gone")
		}
	})
}
