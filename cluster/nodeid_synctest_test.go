package cluster

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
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
		registered, err := snapshotRegistrations(ms[1].node.disk.Snapshots)
		if want := (registration{"b", ms[1].node.Incarnation(), "10.0.0.2:7700", "of another node"}); err != nil || !slices.Contains(registered, want) {
			l.t.Errorf("%+v, %v", registered, err)
		}
	})
}

// A node keeps the id of its data directory, unless somebody configured another one.
func TestNodeKeepsTheIDOfItsDataDirectory(t *testing.T) {
	for name, test := range map[string]struct {
		known            string
		hasState, chosen bool
		want             string
	}{
		"the same": {"a", true, true, "a"}, "the host was renamed": {"old", true, false, "old"}, "another one was configured": {"old", true, true, ""},
		"nothing is there yet": {"old", false, true, "a"},
	} {
		n := nodeWithLineage(t, identity.Lineage{NodeID: test.known})
		disk := storage.None()
		disk.HasState = test.hasState
		got, err := resolveNodeID(&Config{NodeID: "a", NodeIDDerived: !test.chosen, Logger: n.log}, n.identity, disk)
		if got != test.want || (err == nil) != (test.want != "") {
			t.Errorf("%s: %q, %v", name, got, err)
		}
	}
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
			m.cfg.NodeID = "renamed"
			m.cfg.NodeIDDerived = false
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
