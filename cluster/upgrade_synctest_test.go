package cluster

import (
	"context"
	"errors"
	"strconv"
	"strings"
	"testing"
	"time"
	"uuid"

	"github.com/honua-io/honua-gitops/cluster/internal/clustertest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestCheckFormatAcceptsOnlySupportedFormats(t *testing.T) {
	for _, test := range []struct {
		inForce, newest, oldest uint32
		word                    string
	}{
		{1, 1, 1, ""}, {1, 2, 1, ""}, {2, 2, 1, ""},
		{2, 1, 1, "knows up to 1"}, {1, 3, 2, "knows 2 and later"},
	} {
		err := checkFormat(test.inForce, test.newest, test.oldest)
		if (err == nil) != (test.word == "") || (err != nil && (!errors.Is(err, errFormat) || !strings.Contains(err.Error(), test.word))) {
			t.Errorf("%+v: %v", test, err)
		}
	}
}

// A node whose build is too old for the enabled format is not admitted, and says why.
func TestOldBuildIsNotAdmitted(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader()
		join := func(newest, oldest uint32) error {
			r := leader.node.joinRequest()
			r.NodeId = "late"
			r.Incarnation = "late1"
			r.RaftAddress = "10.0.0.9:7701"
			r.Format = newest
			r.OldestFormat = oldest
			return leader.node.checkJoin(r)
		}
		if err := join(fsm.FormatVersion, fsm.OldestFormat); err != nil {
			l.t.Error(err)
		}
		if err := join(fsm.FormatVersion+1, fsm.FormatVersion+1); !errors.Is(err, errFormat) {
			l.t.Errorf("a build that dropped the format: %v", err)
		}
	})
}

// Commands of a format that is not in effect, and unknown commands, never get into the log, so that no node halts because
// of them.
func TestLaterCommandsNeverSplitTheCluster(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.awaitLeader()
		unknown := &pb.Payload{}
		unknown.ProtoReflect().SetUnknown([]byte{0xfa, 0x3f, 0x00}) // field 1023 stands for a command of a later build
		pause := &pb.Payload{Command: &pb.Payload_Pause{Pause: &pb.PauseCommand{All: true, Reason: "r"}}}
		for _, m := range ms {
			for _, c := range []struct {
				format  uint32
				payload *pb.Payload
			}{{fsm.FormatVersion, unknown}, {fsm.FormatVersion + 1, pause}} {
				data, err := fsm.Encode(fsm.Header{
					Format: c.format, RequestID: uuid.New().String(), IssuedAt: time.Now().UnixMilli(), ProposedAt: time.Now().UnixMilli(),
				}, c.payload)
				if err != nil {
					l.t.Fatal(err)
				}
				ctx, cancel := context.WithTimeout(l.t.Context(), time.Second)
				_, err = m.node.proposeOnce(ctx, data)
				cancel()
				if !errors.Is(err, ErrUnapplicable) {
					l.t.Errorf("%s, format %d: %v", m.cfg.NodeID, c.format, err)
				}
			}
		}
		for _, m := range ms {
			if err := m.node.applier.Err(); err != nil {
				l.t.Error(err)
			}
		}
	})
}

func TestLeaderFinishesAnUpgradeItself(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		if result, err := l.leader().node.FinishUpgrade(l.t.Context(), nil); err != nil || result.Refusal == nil || result.Refusal.Reason != "format_in_force" {
			l.t.Errorf("%+v, %v", result, err)
		}
	})
}

// A new cluster begins with the newest format that all of its initial voters know, and with an id that each of them had
// before the first entry.
func TestNewClusterBeginsWithTheNewestFormat(t *testing.T) {
	bubble(t, func(l *lab) {
		for _, m := range l.three() {
			l.eventually(10*time.Second, "the newest format is enabled", func() bool { return m.node.Store().State().FormatEnabled(fsm.FormatVersion) })
			state := m.node.Store().State()
			if m.node.identity.Lineage().ClusterID != state.Meta().ClusterID {
				l.t.Errorf("%s: format %d, cluster %s, told %s", m.cfg.NodeID, state.Meta().Format, state.Meta().ClusterID, m.node.identity.Lineage().ClusterID)
			}
		}
	})
}

// If one of the initial voters did not know the newest format, an operator can enable it later, at any node, once every
// node knows it.
func TestFinishUpgrade(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.machine("a")
		b := l.machine("b")
		c := l.machine("c")
		b.editResponse = func(response any) {
			if state, ok := response.(*pb.GetPeerStateResponse); ok {
				state.NewestFormat = format.Floor
			}
		}
		for _, m := range []*machine{a, b, c} {
			m.start()
		}
		l.settle(a, b, c)
		leader := l.awaitLeader()
		if first := leader.node.Store().State().Meta().Format; first != format.Floor {
			l.t.Fatalf("it begins with format %d", first)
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
		l.eventually(5*time.Second, "it is enabled everywhere", func() bool {
			return a.node.Store().State().FormatEnabled(fsm.FormatVersion) && b.node.Store().State().FormatEnabled(fsm.FormatVersion) &&
				c.node.Store().State().FormatEnabled(fsm.FormatVersion)
		})
	})
}

// The refusal has to arrive before the client gives up its attempt, or the outcome would be unknown.
func TestFinishUpgradeNamesADeadOldNode(t *testing.T) {
	bubble(t, func(l *lab) {
		a := l.machine("a")
		b := l.machine("b")
		old := l.machine("old")
		old.editResponse = func(response any) {
			if state, ok := response.(*pb.GetPeerStateResponse); ok {
				state.NewestFormat = format.Floor
			}
		}
		l.settle(a.start(), b.start(), old.start())
		old.kill()
		leader := l.awaitOtherLeader(old)
		for _, m := range []*machine{a, b} {
			observed := &pb.ObserveNode{NodeId: m.cfg.NodeID, Incarnation: m.node.Incarnation(), Available: true, Format: fsm.FormatVersion}
			payload := &pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: observed}}
			if err := leader.node.proposeInTerm(l.t.Context(), leader.node.Status().Term, payload); err != nil {
				l.t.Fatal(err)
			}
		}

		attempt, cancel := context.WithTimeout(l.t.Context(), 3*time.Second)
		defer cancel()
		result, err := leader.node.FinishUpgrade(attempt, nil)
		if err != nil || result.Refusal == nil || !strings.Contains(result.Refusal.Message, `"old"`) {
			l.t.Errorf("%+v, %v", result.Refusal, err)
		}
	})
}

// A leader that still runs the earlier release responds that its newest format is enabled already. That is no success.
func TestFinishUpgradeNamesAnOldLeader(t *testing.T) {
	bubble(t, func(l *lab) {
		enabled, err := fsm.EncodeResult(fsm.Result{Refusal: &fsm.Refusal{Class: fsm.ClassExists, Reason: "format_in_force"}})
		if err != nil {
			l.t.Fatal(err)
		}
		machines := []*machine{l.machine("a"), l.machine("b"), l.machine("c")}
		for _, m := range machines {
			m.editResponse = func(response any) {
				switch answer := response.(type) {
				case *pb.GetPeerStateResponse:
					answer.NewestFormat = format.Floor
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
				NodeId: leader.cfg.NodeID, Incarnation: leader.node.Incarnation(), Available: true, Format: format.Floor,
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

func TestFormatNeedsTheSupportOfEveryNode(t *testing.T) {
	store := clustertest.NewStore(t)
	for i, id := range []string{"a", "b"} {
		for _, payload := range []*pb.Payload{
			{Command: &pb.Payload_RegisterNode{RegisterNode: &pb.RegisterNode{NodeId: id, Incarnation: "1", Voter: true}}},
			{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: id, Incarnation: "1", Available: true, Format: uint32(3 - i)}}},
		} {
			clustertest.Apply(t, store, payload)
		}
	}
	both := []string{"a", "b"}
	if !allSupportFormat(store.State(), both, 2) || allSupportFormat(store.State(), both, 3) {
		t.Error("a knows the formats up to 3, and b up to 2")
	}
}
