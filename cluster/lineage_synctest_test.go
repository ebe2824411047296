package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A new cluster begins with the newest format that all of its founders know, and with an id that each of them had before
// the first entry.
func TestNewClusterBeginsWithTheNewestFormat(t *testing.T) {
	bubble(t, func(l *lab) {
		for _, m := range l.three() {
			l.eventually(10*time.Second, "the newest format is in force", func() bool { return m.node.Store().State().FormatEnabled(fsm.FormatVersion) })
			state := m.node.Store().State()
			if m.node.identity.Lineage().ClusterID != state.Meta().ClusterID {
				l.t.Errorf("%s: format %d, cluster %s, told %s", m.cfg.NodeID, state.Meta().Format, state.Meta().ClusterID, m.node.identity.Lineage().ClusterID)
			}
		}
	})
}

// If one of the founders did not know the newest format, an operator can put it into force later, at any node, once
// every node knows it.
func TestFinishUpgrade(t *testing.T) {
	bubble(t, func(l *lab) {
		a, b, c := l.machine("a"), l.machine("b"), l.machine("c")
		b.answers = func(answer any) {
			if state, ok := answer.(*pb.GetPeerStateResponse); ok {
				state.NewestFormat = 0
			}
		}
		for _, m := range []*machine{a, b, c} {
			m.start()
		}
		l.settle(a, b, c)
		leader := l.awaitLeader()
		if format := leader.node.Store().State().Meta().Format; format != fsm.FirstFormat {
			l.t.Fatalf("it begins with format %d", format)
		}
		follower := l.followers()[0]
		if result, err := follower.node.FinishUpgrade(l.t.Context(), nil); err != nil || fsm.AsRefusal(result.Err()).Reason != "old_node" {
			l.t.Fatalf("before every node knows it: %+v, %v", result, err)
		}
		for _, m := range []*machine{a, b, c} {
			result, err := leader.node.Propose(l.t.Context(), Command{Term: leader.node.leading.Load().Number, Payload: &pb.Payload{
				Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
					NodeId: m.cfg.NodeID, Incarnation: m.node.Incarnation(), Available: true, Format: fsm.FormatVersion,
				}},
			}})
			if err = errors.Join(err, result.Err()); err != nil {
				l.t.Fatal(err)
			}
		}
		result, err := follower.node.FinishUpgrade(l.t.Context(), &pb.Caller{Identity: "ann"})
		if err = errors.Join(err, result.Err()); err != nil {
			l.t.Fatal(err)
		}
		l.eventually(5*time.Second, "it is in force everywhere", func() bool {
			return a.node.Store().State().FormatEnabled(fsm.FormatVersion) && b.node.Store().State().FormatEnabled(fsm.FormatVersion) &&
				c.node.Store().State().FormatEnabled(fsm.FormatVersion)
		})
	})
}

// A leader that still runs the earlier release answers that its newest format is enabled already. That is no success.
func TestFinishUpgradeNamesAnOldLeader(t *testing.T) {
	bubble(t, func(l *lab) {
		enabled, err := fsm.EncodeResult(fsm.Result{Refusal: &fsm.Refusal{Class: fsm.ClassExists, Reason: "format_in_force"}})
		if err != nil {
			l.t.Fatal(err)
		}
		machines := []*machine{l.machine("a"), l.machine("b"), l.machine("c")}
		for _, m := range machines {
			m.answers = func(answer any) {
				switch answer := answer.(type) {
				case *pb.GetPeerStateResponse:
					answer.NewestFormat = 0
				case *pb.RaiseFormatResponse:
					answer.Result = enabled
				}
			}
			m.start()
		}
		l.settle(machines...)
		leader := l.awaitLeader()
		observed, err := leader.node.Propose(l.t.Context(), Command{Term: leader.node.leading.Load().Number, Payload: &pb.Payload{
			Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
				NodeId: leader.cfg.NodeID, Incarnation: leader.node.Incarnation(), Available: true, Format: fsm.FirstFormat,
			}},
		}})
		if err = errors.Join(err, observed.Err()); err != nil {
			l.t.Fatal(err)
		}
		result, err := l.followers()[0].node.FinishUpgrade(l.t.Context(), nil)
		if err != nil || result.Refusal == nil {
			l.t.Fatalf("%+v, %v", result, err)
		}
		if got := result.Refusal; got.Reason != "old_node" || !strings.Contains(got.Message, strconv.Quote(leader.cfg.NodeID)) {
			l.t.Errorf("the refusal is %+v, and the leader is %s", got, leader.cfg.NodeID)
		}
	})
}

// After a host is renamed, the node keeps the id in its data directory, even if an earlier build wrote it. A configured
// id that differs from it is refused.
func TestRenamedHost(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		l.awaitLeader()
		m := l.followers()[0]
		id := m.cfg.NodeID
		for _, released := range []bool{false, true} {
			if err := m.stop(); err != nil {
				l.t.Fatal(err)
			}
			if released {
				if err := os.Remove(filepath.Join(m.cfg.DataDirectory, identity.LineageFile)); err != nil {
					l.t.Fatal(err)
				}
			}
			m.cfg.NodeID, m.cfg.NodeIDDerived = "renamed", false
			if _, err := Open(m.cfg); !errors.Is(err, ErrDataDirectory) || !strings.Contains(err.Error(), "set it back to "+id) {
				l.t.Fatalf("a configured id: %v", err)
			}
			m.cfg.NodeIDDerived = true
			m.start()
			if got := m.node.NodeID(); got != id {
				l.t.Fatalf("it takes part as %s", got)
			}
			m.cfg.NodeID = id
			l.settle(m)
		}
		if err := l.awaitLeader().node.Transfer(l.t.Context(), nil, id); err != nil {
			l.t.Fatal(err)
		}
		l.eventually(5*time.Second, "it can lead", func() bool { return l.leader() == m })
	})
}
