package cluster

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/cloneguard"
	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// clone returns a new machine with a copy of a stopped node's disk.
func (l *lab) clone(m *machine) *machine {
	l.t.Helper()
	c := l.machine("clone-of-"+m.cfg.NodeID, func(c *Config) { c.NodeID = m.cfg.NodeID })
	copyDirectory(l.t, m.cfg.DataDirectory, c.cfg.DataDirectory)
	return c
}

// ended returns the error with which a node ended, or nil if it still runs.
func (m *machine) ended() error {
	select {
	case err := <-m.done:
		m.done <- err
		return err
	default:
		return nil
	}
}

// If a node and its clone start at the same time, only one keeps running. The other one marks its disk and never starts
// with it again (I15).
func TestCloneExits(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		l.awaitLeader()
		original := l.followers()[0]
		if err := original.stop(); err != nil {
			l.t.Fatal(err)
		}
		clone := l.clone(original)
		original.start()
		clone.start()
		l.eventually(10*time.Second, "one of the two ends", func() bool { return original.ended() != nil || clone.ended() != nil })
		time.Sleep(10 * time.Second)
		stays := original
		ends := clone
		if original.ended() != nil {
			stays = clone
			ends = original
		}
		if err := ends.ended(); !errors.Is(err, errCopy) || stays.ended() != nil {
			l.t.Fatalf("one ends with %v, the other with %v", err, stays.ended())
		}
		_ = ends.stop()
		if _, err := Open(ends.cfg); !errors.Is(err, errCopy) {
			l.t.Errorf("the copy starts again: %v", err)
		}
		l.settle(stays)
		stays.mustPropose("after")
	})
}

// The clone of a running node ends before anything is sent or received on its raft port, and the node continues. That is
// so even if another node has not heard of the running process, and only knows the one before.
func TestCloneOfARunningNodeExits(t *testing.T) {
	t.Run("known to all", func(t *testing.T) { testCopyOfARunningNode(t, false) })
	t.Run("unknown to one", func(t *testing.T) { testCopyOfARunningNode(t, true) })
}

func testCopyOfARunningNode(t *testing.T, unheard bool) {
	t.Helper()
	bubble(t, func(l *lab) {
		l.three()
		original := l.followers()[0]
		other := l.followers()[1]
		if err := original.stop(); err != nil {
			l.t.Fatal(err)
		}
		clone := l.clone(original)
		if unheard {
			l.net.Cut(original.ip, other.ip)
		}
		original.start()
		l.settle(original)
		l.net.Heal()
		clone.start()
		l.eventually(10*time.Second, "the clone ends", func() bool { return clone.ended() != nil })
		// There are two possible reasons: the clone lacks newer votes and entries, and the original is running.
		if err := clone.ended(); !errors.Is(err, errCopy) && !errors.Is(err, errOldDisk) {
			l.t.Errorf("it ends with %v", err)
		}
		if clone.node.group.Transport().Enabled() || original.ended() != nil {
			l.t.Errorf("the clone took part, or the node ended: %v", original.ended())
		}
		_ = clone.stop()
		original.mustPropose("after")
	})
}

// All nodes have just swapped their addresses. One follower still remembers the other's earlier process, at the address
// that the leader has now (I14).
func TestFrozenLeaderAtAFollowersOldAddressIsReplaced(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		witness := l.followers()[0].node
		mover := l.followers()[1].node
		time.Sleep(5 * time.Second)
		earlier := mover.self().Record(leader.cfg.GRPCAdvertise)
		earlier.Start--
		earlier.StartID = "earlier"
		resume := l.net.Stall(leader.ip)
		defer resume()
		id := mover.cfg.NodeID
		if done, err := witness.starts.Replace(id, witness.starts.Of(id), earlier); !done {
			l.t.Fatal("the earlier process is not recorded: ", err)
		}
		if duplicate, err := witness.clones.Register(l.t.Context(), mover.self(), mover.cfg.GRPCAdvertise); duplicate != nil || err != nil {
			l.t.Errorf("the follower is not accepted: %v, %v", duplicate, err)
		}
		l.eventually(10*time.Second, "a follower leads", func() bool {
			return witness.leading.Load() != nil || mover.leading.Load() != nil
		})
	})
}

// The copy is a later start and has another address, like a node that has moved (I15).
func TestCloneOfAFrozenNodeIsNotAccepted(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader().node
		original := l.followers()[0]
		time.Sleep(5 * time.Second)
		resume := l.net.Stall(original.ip)
		defer resume()
		clone := l.clone(original)
		clone.start()
		if err := leader.handleJoin(l.t.Context(), clone.node.joinRequest()); err != nil {
			l.t.Log("its address is registered, but raft has not switched to it:", err)
		}
		if address := leader.Store().State().Node(clone.cfg.NodeID).GRPCAddress; address != clone.cfg.GRPCAdvertise {
			l.t.Fatalf("the registered address is %s", address)
		}
		if duplicate, err := leader.clones.Register(l.t.Context(), clone.node.self(), clone.cfg.GRPCAdvertise); !errors.Is(err, cloneguard.ErrUndecided) {
			l.t.Errorf("the copy gets %v, %v", duplicate, err)
		}
	})
}

// A process whose caller has gone is not taken for a running one, and does not replace it: an interrupted request to the
// running process says nothing about it (I15).
func TestCancelledProbeReplacesNoProcess(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		l.awaitLeader()
		called := l.followers()[0].node
		node := l.followers()[1].node
		l.eventually(10*time.Second, "the running process is known", func() bool {
			return called.starts.Of(node.cfg.NodeID).StartID == node.self().StartID
		})
		before := called.starts.Of(node.cfg.NodeID)
		clone := node.self()
		clone.StartID = "another"
		ctx, cancel := context.WithCancel(l.t.Context())
		cancel()
		if duplicate, err := called.clones.Register(ctx, clone, "10.0.0.9:7700"); !errors.Is(err, cloneguard.ErrUndecided) {
			l.t.Errorf("%v, %v", duplicate, err)
		}
		if now := called.starts.Of(node.cfg.NodeID); now != before {
			l.t.Errorf("%+v is known in the place of %+v", now, before)
		}
	})
}

// A node that is restarted, at the same address or another one, replaces its earlier process at once and does not count
// as a copy.
func TestRestartIsNotMistakenForAClone(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		for i, m := range ms {
			m.kill()
			if i == 1 {
				m.at("10.0.1.7")
			}
			m.start()
			l.settle(m)
		}
		ms[0].mustPropose("after")
	})
}

// If two machines have the same Cluster.NodeId, the second one waits and says why, and the first one is not affected.
func TestTwoNodesWithOneID(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		taken := l.followers()[0]
		second := l.machine("second", joiner, func(c *Config) { c.NodeID = taken.cfg.NodeID }).start()
		l.eventually(30*time.Second, "it says why it waits", func() bool {
			return second.node.Status().State == StateJoining && second.node.Status().WaitsFor != ""
		})
		time.Sleep(20 * time.Second)
		if got := leader.suffrage(taken.cfg.NodeID); got != "voter" || !taken.node.Status().HasQuorum {
			l.t.Errorf("the first became %q", got)
		}
		taken.mustPropose("after")
	})
}

// A node lost its disk, continued with an empty one, and is later started with the old disk again. It gets no vote and no
// entries until the cluster has admitted it again, because the old disk lacks everything that it acknowledged in between.
func TestReplacedIncarnationIsRejected(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		m := l.followers()[0]
		if err := m.stop(); err != nil {
			l.t.Fatal(err)
		}
		before := m.node.self()
		m.wipe()
		m.start()
		l.settle(m)
		l.eventually(5*time.Second, "the old disk is refused", func() bool { return errors.Is(leader.node.authorizePeer(before), cloneguard.ErrReplaced) })
		if err := leader.node.authorizePeer(m.node.self()); err != nil {
			l.t.Errorf("the new one is refused: %v", err)
		}
	})
}

// I15: a process that accepts a connection and says nothing may only be slow, so nobody takes its place.
func TestI15SilentProcessIsNotReplaced(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		silent, err := l.net.Host("10.0.0.9").Listen("10.0.0.9:7700")
		if err != nil {
			l.t.Fatal(err)
		}
		defer silent.Close()
		n := l.awaitLeader().node
		start := identity.Start{Incarnation: "1", StartID: "1", GRPC: "10.0.0.9:7700"}
		if _, err := n.clones.Probe(l.t.Context(), "d", start); !errors.Is(err, cloneguard.ErrUndecided) {
			l.t.Errorf("%v", err)
		}
		conn, err := n.peers.ConnFor("start/d", "d", start.GRPC)
		if err != nil {
			l.t.Fatal(err)
		}
		_ = conn.Close()
		if _, err := n.clones.Probe(l.t.Context(), "d", start); !errors.Is(err, cloneguard.ErrUndecided) {
			l.t.Errorf("over a connection that is being closed: %v", err)
		}
	})
}

// A node that runs on a copy also finds out from a node without a vote, while there is no leader (I15).
func TestI15CloneIsDetectedWithoutALeader(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		var copied atomic.Pointer[pb.PeerIdentity]
		learner := l.machine("d", joiner, func(c *Config) { c.Voter = false })
		learner.editResponse = func(response any) {
			if state, ok := response.(*pb.GetPeerStateResponse); ok {
				state.Rival = copied.Load()
			}
		}
		learner.start()
		l.settle(learner)
		ms[1].kill()
		ms[2].kill()
		copied.Store(&pb.PeerIdentity{NodeId: "a", Incarnation: ms[0].node.Incarnation(), StartId: "the original"})
		l.eventually(30*time.Second, "it ends", func() bool { return ms[0].ended() != nil })
		if err := ms[0].ended(); !errors.Is(err, errCopy) {
			l.t.Errorf("it ends with %v", err)
		}
	})
}

func TestRetiredIncarnationNeverDisplacesItsSuccessor(t *testing.T) {
	t.Run("which runs", func(t *testing.T) { testRetiredIncarnation(t, true) })
	t.Run("which is down", func(t *testing.T) { testRetiredIncarnation(t, false) })
}

func testRetiredIncarnation(t *testing.T, successorRuns bool) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		old := l.followers()[0]
		id := old.cfg.NodeID
		old.kill()
		time.Sleep(time.Minute)
		successor := l.machine("successor", joiner, func(c *Config) { c.NodeID = id }).start()
		inPlace := func() bool {
			record := leader.node.store.State().Node(id)
			return record.Incarnation == successor.node.Incarnation() && leader.suffrage(id) == "voter"
		}
		l.eventually(time.Minute, "the successor votes", inPlace)
		refused := func(incarnation string, wasMember bool, want error) {
			l.t.Helper()
			request := old.node.joinRequest()
			request.Incarnation = incarnation
			request.WasMember = wasMember
			if err := leader.node.handleJoin(l.t.Context(), request); !errors.Is(err, want) {
				l.t.Errorf("%s: got %v, want %v", incarnation, err, want)
			}
		}
		refused("an empty disk", false, errDenied)
		if !successorRuns {
			successor.kill()
		}
		refused(old.node.Incarnation(), false, errCopy) // as an older build joins
		refused("retired before this leader joined", true, errCopy)

		old.start()
		time.Sleep(time.Minute)
		if err := old.stop(); !errors.Is(err, errCopy) || !inPlace() {
			l.t.Errorf("the old machine ended with %v; the successor has its place: %t", err, inPlace())
		}
		if accepted := leader.node.starts.Of(id); accepted.Incarnation != successor.node.Incarnation() {
			l.t.Errorf("the leader has accepted the process %+v", accepted)
		}

		for _, m := range l.followers() {
			m.kill()
		}
		refused("known only to a later leader", true, ErrNotLeader)
	})
}
