package cluster

import (
	"errors"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestNodeRemembersTheSettingsThatItReported(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		leader := l.leader().node
		term := Term{Number: leader.leading.Load().Number, Node: leader}
		for _, seen := range []struct {
			m         *machine
			digest    string
			available bool
		}{{ms[0], "first", true}, {ms[0], "second", true}, {ms[1], "of another node", true}, {ms[0], "", false}} {
			result, err := term.Propose(l.t.Context(), &pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{
				NodeId: seen.m.cfg.NodeID, Incarnation: seen.m.node.Incarnation(), Available: seen.available, SettingsDigest: seen.digest, Format: fsm.FormatVersion,
			}}})
			if err = errors.Join(err, result.Err()); err != nil {
				l.t.Fatal(err)
			}
		}
		time.Sleep(time.Second)
		for m, want := range map[*machine]string{ms[0]: "second", ms[2]: ""} {
			_ = m.stop()
			if got, err := m.start().node.LastSettingsDigest(); got != want || err != nil {
				l.t.Errorf("%s: %q, %v", m.cfg.NodeID, got, err)
			}
		}
		if err := ms[1].node.group.Raft().Snapshot().Error(); err != nil {
			l.t.Fatal(err)
		}
		admitted, err := snapshotAdmissions(ms[1].node.disk.Snapshots)
		if want := (admission{"b", ms[1].node.Incarnation(), "10.0.0.2:7700", "of another node"}); err != nil || !slices.Contains(admitted, want) {
			l.t.Errorf("%+v, %v", admitted, err)
		}
	})
}
