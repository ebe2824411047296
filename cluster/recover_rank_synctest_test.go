package cluster

import (
	"errors"
	"log/slog"
	"slices"
	"strings"
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func peerWithLog(id string, timeline, term, index uint64) *pb.GetPeerStateResponse {
	return &pb.GetPeerStateResponse{NodeId: id, Identity: &pb.PeerIdentity{Recovery: timeline}, LastLogTerm: term, LastLogIndex: index}
}

func TestLogsAreRankedByTimelineTermAndIndex(t *testing.T) {
	foreign := peerWithLog("foreign", 9, 9, 999)
	foreign.ClusterId = "another"
	ranking := rankLogs("", peerWithLog("deposed", 0, 2, 900), peerWithLog("b", 0, 3, 70), peerWithLog("a", 0, 3, 70), foreign,
		peerWithLog("emptied", 0, 0, 0), peerWithLog("recovered", 1, 1, 5), peerWithLog("longer", 0, 3, 71))
	var got []string
	for _, end := range ranking {
		got = append(got, end.node)
	}
	if want := []string{"recovered", "longer", "a", "b", "deposed"}; !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}

// replicaAhead returns the survivors of a cluster that has lost two of its three voters. The third was down when the
// replica joined, and so lacks the request "acknowledged". All four nodes run.
func (l *lab) replicaAhead(role func(*Config)) (outdated, replica *machine) {
	l.t.Helper()
	voters := l.three()
	outdated = voters[0]
	outdated.kill()
	replica = l.machine("replica", role).start()
	l.settle(replica)
	replica.mustPropose("acknowledged")
	l.awaitSameState(l.awaitLeader(), replica)
	l.halt(voters[1:]...)
	for _, m := range voters[1:] {
		m.wipe()
		m.start()
	}
	outdated.start()
	time.Sleep(20 * time.Second)
	l.eventually(2*time.Minute, "gossip tells the voter of the replica", func() bool { return len(outdated.node.Members()) == 4 })
	return outdated, replica
}

func TestRecoveryFollowsTheNewestLogToAReadReplica(t *testing.T) {
	bubble(t, func(l *lab) {
		outdated, replica := l.replicaAhead(asReplica)
		outdated.says("stop replica, run there")
		replica.says("stop replica, run there")

		outdated.kill()
		err := CheckRecovery(l.t.Context(), outdated.cfg)
		if !errors.Is(err, errNewerLog) || !strings.Contains(err.Error(), "stop replica, and recover there") {
			l.t.Errorf("on the outdated voter: %v", err)
		}
		outdated.start()
		replica.kill()
		if err := CheckRecovery(l.t.Context(), replica.cfg); err != nil {
			l.t.Errorf("on the replica: %v", err)
		}

		outdated.kill()
		replica.mustRecover()
		l.eventually(time.Minute, "the emptied voters are promoted", func() bool { return len(replica.node.group.Voters()) == 3 })
		if replica.node.Store().State().Request("acknowledged") == nil {
			l.t.Error("an acknowledged change is lost")
		}
		if err := replica.stop(); err != nil {
			l.t.Fatal(err)
		}
		replica.start()
		l.eventually(time.Minute, "the restart makes it a replica again", func() bool { return replica.suffrage("replica") == "nonvoter" })
	})
}

func TestNewerEphemeralReplicaCausesOnlyAWarning(t *testing.T) {
	bubble(t, func(l *lab) {
		outdated, _ := l.replicaAhead(asEphemeral)
		outdated.says("stop a, run there", "only ephemeral replicas have (replica)")
		outdated.kill()
		var log logBuffer
		cfg := outdated.cfg
		cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
		if err := CheckRecovery(l.t.Context(), cfg); err != nil || log.count("an ephemeral read replica has changes") != 1 {
			l.t.Errorf("no warning, or an error: %v", err)
		}
	})
}

func TestRecoveryNamesTheLogsThatItCannotCompare(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.halt(ms[:]...)
		var log logBuffer
		cfg := ms[0].cfg
		cfg.Logger = slog.New(slog.NewTextHandler(&log, nil))
		if err := CheckRecovery(l.t.Context(), cfg); err != nil || log.count("their logs were not compared") != 1 {
			l.t.Errorf("no warning, or an error: %v", err)
		}
	})
}

// mustRecover recovers the cluster on a stopped node, and fails unless the node then leads.
func (m *machine) mustRecover() {
	m.lab.t.Helper()
	if err := m.recoverAlone(); err != nil {
		m.lab.t.Fatal(err)
	}
	m.start()
	m.lab.eventually(time.Minute, "the node leads or exits", func() bool { return m.ended() != nil || m.node.leading.Load() != nil })
	if err := m.ended(); err != nil {
		m.lab.t.Fatalf("the recovered node exits: %v", err)
	}
}

func TestInterruptedRecoveryCanBeRepeated(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.halt(ms[:]...)
		m := ms[0]
		if err := m.withUnwritableLineage(m.recoverAlone); err == nil {
			l.t.Fatal("the recovery did not need the lineage")
		}
		if err := CheckRecovery(l.t.Context(), m.cfg); err != nil {
			l.t.Fatalf("the second attempt: %v", err)
		}
		time.Sleep(time.Second) // Raft names a snapshot after the millisecond
		m.mustRecover()
		if m.node.Recovery() == "" {
			l.t.Error("the node is alone on the old timeline")
		}
	})
}

// A deposed leader has installed a snapshot that ends among its uncommitted entries, and has received no entry since.
func TestRecoveryIgnoresEntriesThatASnapshotSuperseded(t *testing.T) {
	bubble(t, func(l *lab) {
		var all []*machine
		for _, id := range []string{"a", "b", "c"} {
			m := l.machine(id)
			m.snapshots = &snapshotFaults{}
			all = append(all, m.start())
		}
		l.settle(all...)
		old := l.awaitLeader()
		isolate := func() { l.net.Isolate(old.ip, addressesOf(all)...) }
		isolate()
		old.appendUncommitted(20)
		l.transferAndDrain("")
		leader := l.awaitLeader()
		leader.compactAt(old.lastIndex() - 5)
		want := leader.node.Store().State()
		old.snapshots.afterInstall(isolate)
		l.net.Heal()
		l.eventually(time.Minute, "the snapshot is installed", func() bool { return old.snapshots.installed.Load() > 0 })
		l.halt(all...)
		done, err := Recover(old.cfg.NodeID, old.cfg.DataDirectory, old.cfg.RaftAdvertise, l.logger())
		if err != nil || done.StateHash != want.Hash() {
			l.t.Errorf("the recovery ends at index %d, want %d: %v", done.AppliedIndex, want.Index(), err)
		}
		l.settle(old.start())
	})
}

// The operator gives up on a recovery that has failed, because the other voters return.
func TestFailedRecoveryLeavesTheNodeOnItsTimeline(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.halt(ms[:]...)
		if _, err := Recover(ms[0].cfg.NodeID, ms[0].cfg.DataDirectory, "", l.logger()); err == nil {
			l.t.Fatal("a recovery succeeds without an address")
		}
		l.settle(ms[0].start(), ms[1].start())
		if id := ms[0].node.Recovery(); id != "" {
			l.t.Errorf("the node is on the timeline %s", id)
		}
	})
}

// A recovery is interrupted after it has made the node the only member, and the operator just starts the node.
func TestInterruptedRecoveryBeginsItsTimelineAtTheStart(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		l.halt(ms[:]...)
		m := ms[0]
		if err := m.withUnwritableLineage(m.recoverAlone); err == nil {
			l.t.Fatal("the recovery did not need the lineage")
		}
		l.settle(m.start())
		if m.node.Recovery() == "" {
			l.t.Error("the node is alone on the old timeline")
		}
	})
}
