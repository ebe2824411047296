package cluster

import (
	"context"
	"errors"
	"log/slog"
	"slices"
	"testing"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/transport"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/internal/network/requestid"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestRemove(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		leader := l.awaitLeader()
		ctx, cancel := context.WithTimeout(l.t.Context(), time.Minute)
		defer cancel()
		if _, err := ms[0].node.Remove(ctx, nil, "nobody"); !errors.Is(err, ErrUnknownNode) {
			t.Errorf("removing nobody: %v", err)
		}
		// Removing the leader moves the leadership first.
		gone := leader.cfg.NodeID
		if _, err := l.followers()[0].node.Remove(ctx, nil, gone); err != nil {
			t.Fatalf("removing the leader: %v", err)
		}
		rest := []*machine{}
		for _, m := range ms {
			if m != leader {
				rest = append(rest, m)
			}
		}
		l.eventually(5*time.Second, "it is off the record", func() bool {
			return rest[0].suffrage(gone) == "" && rest[0].node.Store().State().Node(gone) == nil
		})
		l.eventually(30*time.Second, "the removed node knows", func() bool { return leader.node.Status().State == StateRemoved })
		// Of the two remaining nodes, one can be removed, but not the last one.
		_ = leader.stop()
		now := l.awaitLeader()
		other := rest[0]
		if other == now {
			other = rest[1]
		}
		if _, err := now.node.Remove(ctx, nil, other.cfg.NodeID); err != nil {
			t.Fatalf("from two to one: %v", err)
		}
		if _, err := now.node.Remove(ctx, nil, now.cfg.NodeID); !errors.Is(err, ErrLastVoter) {
			t.Errorf("removing the last: %v", err)
		}
		// A removed node rejoins when it is restarted.
		leader.start()
		l.settle(leader)
		if got := now.suffrage(gone); got != "nonvoter" {
			t.Errorf("the removed node came back as %q", got)
		}
	})
}

// I3
func TestRemovalWithARequestIDIsExecutedOnce(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		gone := l.followers()[0]
		follower := l.followers()[1]
		ctx := requestid.With(l.t.Context(), requestid.Request{ID: "r1", IssuedAt: time.Now().UnixMilli()})
		removeEverywhere := func(wantMember bool) {
			for _, m := range []*machine{follower, leader} {
				_, err := m.node.Remove(ctx, nil, gone.cfg.NodeID)
				if member := leader.suffrage(gone.cfg.NodeID) != ""; err != nil || member != wantMember {
					t.Errorf("through %s: member is %t, want %t: %v", m.cfg.NodeID, member, wantMember, err)
				}
				_, err = m.node.Remove(ctx, nil, follower.cfg.NodeID)
				if refusal := fsm.AsRefusal(err); refusal == nil || refusal.Reason != "request_id_reused" {
					t.Errorf("through %s, the same id for another node: %v", m.cfg.NodeID, err)
				}
			}
		}
		// An earlier attempt was interrupted after its first step.
		record := &pb.Payload{Command: &pb.Payload_RecordRemoval{RecordRemoval: &pb.RecordRemoval{NodeId: gone.cfg.NodeID}}}
		if err := leader.node.proposeRequest(ctx, leader.node.Status().Term, requestid.From(ctx), record); err != nil {
			l.t.Fatal(err)
		}
		removeEverywhere(false)

		l.eventually(30*time.Second, "the removed node knows", func() bool { return gone.node.Status().State == StateRemoved })
		_ = gone.stop()
		gone.start()
		l.settle(gone)
		removeEverywhere(true)
	})
}

// I3
func TestInterruptedRemovalSurvivesTheElectionOfThatNode(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		gone := l.followers()[0]
		ctx := requestid.With(l.t.Context(), newRequest())
		record := &pb.Payload{Command: &pb.Payload_RecordRemoval{RecordRemoval: &pb.RecordRemoval{NodeId: gone.cfg.NodeID}}}
		if err := leader.node.proposeRequest(ctx, leader.node.Status().Term, requestid.From(ctx), record); err != nil {
			l.t.Fatal(err)
		}
		if err := leader.node.Transfer(ctx, nil, gone.cfg.NodeID); err != nil {
			l.t.Fatal(err)
		}
		l.awaitOtherLeader(leader)
		time.Sleep(time.Second) // a new leader registers itself

		if _, err := leader.node.Remove(ctx, nil, gone.cfg.NodeID); err != nil {
			l.t.Fatal(err)
		}
		if suffrage := l.awaitLeader().suffrage(gone.cfg.NodeID); suffrage != "" {
			l.t.Errorf("the removal was acknowledged, but the node is a %s", suffrage)
		}
	})
}

func TestRemoveKeepsTheQuorum(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		away := l.followers()[0]
		other := l.followers()[1]
		away.kill()
		time.Sleep(3 * time.Second)
		if _, err := leader.node.Remove(l.t.Context(), nil, other.cfg.NodeID); !errors.Is(err, errWouldLoseQuorum) || !notExecuted(err) {
			t.Errorf("removing a node that is needed: %v", err)
		}
		if _, err := other.node.Remove(l.t.Context(), nil, away.cfg.NodeID); err != nil {
			t.Errorf("removing the dead one, through a follower: %v", err)
		}
	})
}

// A new leader has not heard from all nodes yet, and must not treat those that are present as gone.
func TestRemoveAfterAnElection(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		old := l.awaitLeader()
		target := l.followers()[0]
		other := l.followers()[1]
		if err := old.node.Transfer(l.t.Context(), nil, target.cfg.NodeID); err != nil {
			t.Fatal(err)
		}
		l.eventually(5*time.Second, "the target leads", func() bool { return l.leader() == target })
		for _, m := range []*machine{old, other} {
			target.node.group.Contacts().Update(raft.ServerID(m.cfg.NodeID), func(c *transport.Contact) { *c = transport.Contact{} })
		}
		if _, err := target.node.Remove(l.t.Context(), nil, old.cfg.NodeID); err != nil {
			t.Errorf("removing another node: %v", err)
		}
	})
}

// A removed node comes back with its old disk after all nodes that it knew are gone. The leader admits it, although the
// node has never seen that leader.
func TestRemovedNodeOutlivesItsConfiguration(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		d := l.machine("d", joiner).start()
		e := l.machine("e", joiner).start()
		l.settle(d, e)
		l.eventually(time.Minute, "five vote", func() bool {
			return l.awaitLeader().suffrage("d") == "voter" && l.awaitLeader().suffrage("e") == "voter"
		})
		remove := func(m *machine) {
			if _, err := d.node.Remove(l.t.Context(), nil, m.cfg.NodeID); err != nil {
				l.t.Fatal(err)
			}
			_ = m.stop()
		}
		remove(ms[0])
		f := l.machine("f", joiner, func(c *Config) { c.Join = append(c.Join, "10.0.0.4:7702", "10.0.0.5:7702") }).start()
		l.settle(f)
		l.eventually(time.Minute, "the new one votes", func() bool { return l.awaitLeader().suffrage("f") == "voter" })
		remove(ms[1])
		remove(ms[2])
		remove(e)
		ms[0].cfg.Join = []string{d.cfg.GossipAdvertise, f.cfg.GossipAdvertise}
		ms[0].start()
		l.settle(ms[0])
	})
}

// retainFiles records a version with the files "held" and "lost". holds makes a node a holder of the first.
func (l *lab) retainFiles(leader *machine) (holds func(*machine)) {
	decide := func(payload *pb.Payload) {
		result, err := leader.propose(5*time.Second, Command{Term: leader.node.Status().Term, Payload: payload})
		if err = errors.Join(err, result.Err()); err != nil {
			l.t.Fatal(err)
		}
	}
	held := versioncodec.Reference{Path: "held", SHA256: versioncodec.Digest([]byte("held")), Size: 4}
	lost := versioncodec.Reference{Path: "lost", SHA256: versioncodec.Digest([]byte("lost")), Size: 4}
	holds = func(m *machine) {
		decide(&pb.Payload{Command: &pb.Payload_RecordData{RecordData: &pb.RecordData{
			NodeId: m.cfg.NodeID, Incarnation: m.node.Incarnation(), Index: leader.node.Store().State().Index(), Held: []string{held.SHA256},
		}}})
	}
	encoded, err := versioncodec.Encode([]versioncodec.File{held.File(), lost.File()})
	if err != nil {
		l.t.Fatal(err)
	}
	decide(fsm.ReserveData("", "x", "", []versioncodec.Reference{held, lost})[0])
	decide(&pb.Payload{Command: &pb.Payload_UploadChunk{UploadChunk: &pb.UploadChunk{
		UploadId: "u", Digest: versioncodec.Digest(encoded), Total: 1, RawSize: int64(len(encoded)), Data: versioncodec.Compress(encoded),
	}}})
	return holds
}

func TestI20LearnerVotesOnlyWithTheDataFiles(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		holds := l.retainFiles(leader)
		holds(leader)
		learner := l.machine("d", joiner).start()
		l.settle(learner)
		time.Sleep(30 * time.Second)
		if got := leader.suffrage("d"); got != "nonvoter" {
			l.t.Errorf("without the file it is %q", got)
		}
		holds(learner)
		l.eventually(5*time.Second, "it is promoted", func() bool { return leader.suffrage("d") == "voter" })
	})
}

func TestTwoRemovalsAtOnceLeaveAHolder(t *testing.T) {
	t.Run("at the leader", func(t *testing.T) { removeBothHolders(t, false) })
	t.Run("forwarded", func(t *testing.T) { removeBothHolders(t, true) })
}

func removeBothHolders(t *testing.T, forwarded bool) {
	bubble(t, func(l *lab) {
		all := l.three()
		leader := l.awaitLeader()
		holds := l.retainFiles(leader)
		called := leader
		if forwarded {
			called = l.machine("d", joiner).start()
		}
		holders := slices.DeleteFunc(slices.Clone(all[:]), func(m *machine) bool { return m == leader })
		holds(holders[0])
		holds(holders[1])
		l.settle(called)
		outcomes := make(chan error, len(holders))
		for _, m := range holders {
			go func() {
				_, err := called.node.RemoveUnlessLastHolder(l.t.Context(), nil, m.cfg.NodeID)
				outcomes <- err
			}()
		}
		one := <-outcomes
		other := <-outcomes
		if (one == nil) == (other == nil) || !errors.Is(errors.Join(one, other), errLastHolder) {
			l.t.Fatalf("%v, and %v", one, other)
		}
		last := holders[slices.IndexFunc(holders, func(m *machine) bool { return leader.suffrage(m.cfg.NodeID) == "voter" })]
		if _, err := called.node.Remove(l.t.Context(), nil, last.cfg.NodeID); err != nil {
			l.t.Errorf("by force: %v", err)
		}
	})
}

func TestRecoveryListsWhatOnlyLostNodesHave(t *testing.T) {
	bubble(t, func(l *lab) {
		all := l.three()
		l.retainFiles(l.awaitLeader())(all[0])
		time.Sleep(5 * time.Second)
		for _, m := range all {
			m.kill()
		}
		for m, want := range map[*machine][]string{all[0]: nil, all[1]: {"held"}} {
			done, err := Recover(m.cfg.NodeID, m.cfg.DataDirectory, m.cfg.RaftAdvertise, slog.New(slog.DiscardHandler))
			if err != nil || !slices.EqualFunc(done.MissingData, want, func(f *fsm.DataFile, path string) bool { return f.Path == path }) {
				l.t.Errorf("%s lacks %v, %v", m.cfg.NodeID, done.MissingData, err)
			}
		}
	})
}

// I14. The leader is lost when it can reach only the voter that it removes. Raft lets that voter neither campaign with the
// new configuration, nor vote for the shorter logs of the others, which need its vote by the old one.
func TestLeaderLostDuringARemovalIsReplaced(t *testing.T) {
	for name, change := range map[string]func(*raft.Raft, raft.ServerID, uint64, time.Duration) raft.IndexFuture{
		"removal": (*raft.Raft).RemoveServer, "demotion": (*raft.Raft).DemoteVoter,
	} {
		t.Run(name, func(t *testing.T) {
			bubble(t, func(l *lab) {
				l.three()
				leaving := l.machine("d", func(c *Config) { c.BootstrapExpect = 0 }).start()
				l.eventually(time.Minute, "there are four voters", func() bool { return leaving.suffrage("d") == "voter" })
				leader := l.awaitLeader()
				leader.mustPropose("the promotion is committed")
				for _, m := range l.followers() {
					if m != leaving {
						l.net.Cut(leader.ip, m.ip)
					}
				}
				change(leader.node.group.Raft(), "d", 0, time.Second)
				time.Sleep(100 * time.Millisecond)
				leader.kill()
				l.awaitLeader().mustPropose("after the loss")
			})
		})
	}
}
