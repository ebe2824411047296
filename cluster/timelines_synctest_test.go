package cluster

import (
	"errors"
	"log/slog"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/identity"
	"github.com/honua-io/honua-gitops/cluster/internal/peerconn"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// recovered stops three nodes and makes the first the only member of its cluster.
func (l *lab) recovered() [3]*machine {
	l.t.Helper()
	ms := l.three()
	l.awaitLeader().mustPropose("before")
	l.settle(ms[:]...)
	for _, m := range ms {
		m.kill()
	}
	if _, err := Recover("a", ms[0].cfg.DataDirectory, ms[0].cfg.RaftAdvertise, slog.New(slog.DiscardHandler)); err != nil {
		l.t.Fatal(err)
	}
	return ms
}

// archives returns the old logs that a node keeps in its folders for abandoned data.
func (m *machine) archives() []string {
	found, err := filepath.Glob(filepath.Join(m.cfg.DataDirectory, identity.RejoinFolder+"*", storage.LogFile))
	if err != nil {
		m.lab.t.Fatal(err)
	}
	return found
}

// Nodes that come back with their old disks join the cluster that was recovered without them. Their old data are kept
// in a folder.
func TestReturningNodesJoinTheRecoveredCluster(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.recovered()
		ms[0].start()
		l.settle(ms[0])
		ms[0].mustPropose("alone")
		for _, m := range ms[1:] {
			m.start()
		}
		for _, m := range ms[1:] {
			l.eventually(30*time.Second, "it gives way", func() bool { return m.ended() != nil })
			if err := m.ended(); !errors.Is(err, errRecoveredWithout) {
				l.t.Fatalf("%s ends with %v", m.cfg.NodeID, err)
			}
			_ = m.stop()
			m.start()
		}
		l.settle(ms[:]...)
		l.eventually(time.Minute, "three voters", func() bool {
			return ms[0].suffrage("b") == "voter" && ms[0].suffrage("c") == "voter"
		})
		if len(ms[1].archives()) != 1 || len(ms[2].archives()) != 1 {
			l.t.Errorf("archived: %q, %q", ms[1].archives(), ms[2].archives())
		}
		ms[2].mustPropose("together")
	})
}

// abandonedRecovery recovers the first node, but the others return and commit a command before it is started. After a power
// cut, it starts first, and then the second one.
func (l *lab) abandonedRecovery(command func(term uint64) Command) [3]*machine {
	ms := l.recovered()
	ms[1].start()
	ms[2].start()
	leader := l.awaitLeader()
	if _, err := leader.propose(5*time.Second, command(leader.node.Status().Term)); err != nil {
		l.t.Fatal(err)
	}
	l.settle(ms[1:]...)
	ms[1].kill()
	ms[2].kill()
	ms[0].start()
	l.settle(ms[0])
	ms[1].start()
	return ms
}

// I3.
func TestAbandonedRecoveryDoesNotReplaceLaterDecisions(t *testing.T) {
	bubble(t, func(l *lab) {
		revocation := &pb.Payload{Command: &pb.Payload_EndSession{EndSession: &pb.EndSessionCommand{Id: "leaked"}}}
		ms := l.abandonedRecovery(func(term uint64) Command { return Command{Term: term, Payload: revocation} })
		l.eventually(30*time.Second, "the recovered node names the other timeline", func() bool {
			warning := ms[0].node.splitBrainWarning.Load()
			return warning != nil && strings.HasPrefix(*warning, "b is on another timeline")
		})
		ms[2].start()
		l.eventually(time.Minute, "the recovered node yields", func() bool { return errors.Is(ms[0].node.checkAvailable(), errYielded) })
		if err := errors.Join(ms[1].ended(), ms[2].ended()); err != nil {
			l.t.Error(err)
		}
	})
}

func TestAbandonedRecoveryReplacesLaterEntriesThatDecideNothing(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.abandonedRecovery(func(uint64) Command { return poll("later") })
		l.eventually(30*time.Second, "it gives way", func() bool { return errors.Is(ms[1].ended(), errRecoveredWithout) })
		_ = ms[1].stop()
	})
}

// Read replicas that kept running during a recovery join the recovered cluster after a rolling restart.
func TestRestartedReplicasJoinTheRecoveredCluster(t *testing.T) {
	bubble(t, func(l *lab) {
		voters := l.three()
		var replicas []*machine
		for _, name := range []string{"d", "e"} {
			replica := l.machine(name, joiner, func(c *Config) { c.Voter = false })
			replica.start()
			replicas = append(replicas, replica)
		}
		l.settle(replicas...)
		for _, m := range voters {
			m.kill()
		}
		survivor := voters[0]
		if _, err := Recover("a", survivor.cfg.DataDirectory, survivor.cfg.RaftAdvertise, slog.New(slog.DiscardHandler)); err != nil {
			l.t.Fatal(err)
		}
		survivor.start()
		l.settle(survivor)

		for _, replica := range replicas {
			replica.kill()
			replica.start()
			l.eventually(30*time.Second, "the replica exits", func() bool { return replica.ended() != nil })
			if err := replica.ended(); !errors.Is(err, errRecoveredWithout) {
				l.t.Fatalf("%s exits with %v", replica.cfg.NodeID, err)
			}
			_ = replica.stop()
			replica.start()
			l.settle(survivor, replica)
			if got := survivor.suffrage(replica.cfg.NodeID); got != "nonvoter" {
				l.t.Errorf("%s rejoined as %q", replica.cfg.NodeID, got)
			}
		}
	})
}

// A node that gave up its old timeline has an empty disk and cannot confirm that another node's disk is up to date. A
// node that returns with its old disk therefore does not enable Raft, and joins the recovered cluster as soon as that
// responds (I3, I15).
func TestAnEmptiedNodeVouchesForNoDisk(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.recovered()
		ms[1].wipe()
		ms[1].start()
		ms[2].start()
		time.Sleep(15 * time.Second)
		if ms[2].node.group.Transport().Enabled() {
			l.t.Error("it takes part on the word of a node without a log")
		}
		ms[0].start()
		l.eventually(30*time.Second, "it gives way", func() bool { return ms[2].ended() != nil })
		if err := ms[2].ended(); !errors.Is(err, errRecoveredWithout) {
			l.t.Fatalf("it ends with %v", err)
		}
		_ = ms[2].stop()
		ms[2].start()
		l.settle(ms[:]...)
		ms[2].mustPropose("together")
	})
}

// The recovered cluster does not admit a node with a log from before the recovery, although its state still has a
// record of the node (I3, I11).
func TestALogFromBeforeARecoveryIsNotAdmitted(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.recovered()
		late := ms[2].node.joinRequest()
		ms[0].start()
		l.settle(ms[0])
		if err := ms[0].node.handleJoin(l.t.Context(), late); !errors.Is(err, errOtherHistory) {
			l.t.Errorf("its log is admitted: %v", err)
		}
		if ms[0].suffrage("c") != "" {
			l.t.Error("it is in the configuration")
		}
		late.ClusterId = ""
		late.Incarnation = "of an empty disk"
		if err := ms[0].node.handleJoin(l.t.Context(), late); err != nil || ms[0].suffrage("c") != "nonvoter" {
			l.t.Errorf("its empty disk is not: %v", err)
		}
	})
}

// If both timelines of a cluster have a leader, the one that reaches fewer voters stops making decisions and says so. Its
// nodes join the other timeline when the operator tells them to. Neither timeline accepts entries of the other.
func TestSplitBrainFencesTheSmallerSide(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.recovered()
		ms[1].start()
		ms[2].start()
		l.settle(ms[1:]...) // these nodes cannot know of the recovery yet
		ms[1].mustPropose("on the old side")
		ms[0].start()
		l.eventually(30*time.Second, "the smaller side yields", func() bool {
			_, err := ms[0].propose(time.Second, poll("smaller"))
			return errors.Is(err, errYielded) && notExecuted(err)
		})
		for range 8 { // the nodes of the other side have no order
			if why := ms[0].node.Status().WaitsFor; !strings.Contains(why, rejoinCommand) || !strings.Contains(why, ms[1].node.Status().LeaderID+" reaches more voters") {
				l.t.Fatalf("it says %q", why)
			}
			time.Sleep(splitBrainInterval)
		}
		ms[1].says("a leads another timeline", rejoinCommand)
		ms[2].says("a leads another timeline", rejoinCommand)
		ms[2].mustPropose("the larger side goes on")
		if err := ms[0].stop(); err != nil {
			l.t.Fatal(err)
		}
		if archive, err := Rejoin(ms[0].cfg.DataDirectory, slog.New(slog.DiscardHandler)); err != nil || archive == "" {
			l.t.Fatalf("%q, %v", archive, err)
		}
		ms[0].start()
		l.settle(ms[:]...)
		if len(ms[0].archives()) != 1 {
			l.t.Error("its log is not kept")
		}
		ms[0].mustPropose("together")
	})
}

// A recovery is refused while the cluster can continue without one. Nodes that lost their disks do not count for that.
func TestRecoveryIsRefusedWhereNoneIsNeeded(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		check := func() error { return CheckRecovery(l.t.Context(), ms[0].cfg) }
		ms[0].kill()
		l.awaitLeader()
		for range 30 { // the responses have no order
			if err := check(); !errors.Is(err, ErrRecoveryNotNeeded) || !strings.Contains(err.Error(), "leads it") {
				l.t.Errorf("while the others have a leader: %v", err)
			}
		}
		ms[1].kill()
		time.Sleep(5 * time.Second)
		if err := check(); !errors.Is(err, ErrRecoveryNotNeeded) || !strings.Contains(err.Error(), "a, c have its state") {
			l.t.Errorf("while two of three have the state: %v", err)
		}
		ms[2].kill()
		ms[2].wipe()
		ms[2].start()
		time.Sleep(5 * time.Second)
		if err := check(); err != nil {
			l.t.Errorf("after the others lost their disks: %v", err)
		}
	})
}

// A learner has the state too, but it cannot elect anybody.
func TestALearnerDoesNotStandInTheWayOfARecovery(t *testing.T) {
	bubble(t, func(l *lab) {
		ms := l.three()
		learner := l.machine("d", joiner, func(c *Config) { c.Voter = false }).start()
		l.settle(ms[0], ms[1], ms[2], learner)
		l.eventually(10*time.Second, "a knows the learner", func() bool { return ms[0].suffrage("d") == "nonvoter" })
		time.Sleep(time.Second)
		for _, m := range ms { // at once, or an election would give the learner a newer log
			l.net.Down(m.ip)
		}
		l.halt(ms[:]...)
		time.Sleep(5 * time.Second)
		if err := CheckRecovery(l.t.Context(), ms[0].cfg); err != nil {
			l.t.Error(err)
		}
	})
}

// Of the leaders of two timelines, one yields even if both reach as many voters.
func TestSplitBrainTieFencesOneLeader(t *testing.T) {
	bubble(t, func(l *lab) {
		l.three()
		leader := l.awaitLeader().node
		follower := l.followers()[0].node
		for _, test := range []struct {
			other  peerconn.Identity
			voters int
			yields bool
		}{
			{peerconn.Identity{Node: "0"}, 4, true}, {peerconn.Identity{Node: "z", Recovery: 1}, 2, false},
			{peerconn.Identity{Node: "0", Recovery: 1}, 3, true}, {peerconn.Identity{Node: "z"}, 3, true}, {peerconn.Identity{Node: "0"}, 3, false},
		} {
			if leader.losesSplitBrain(test.other, test.voters) != test.yields || follower.losesSplitBrain(test.other, test.voters) {
				l.t.Errorf("want %+v, and that no follower yields", test)
			}
		}
	})
}

func TestRecoveryMakesTimelinesDiverge(t *testing.T) {
	own := peerconn.Identity{Cluster: "c", RecoveryID: "r1", StartID: "s1"}
	for name, test := range map[string]struct {
		peer peerconn.Identity
		want bool
	}{
		"the same":         {peerconn.Identity{Cluster: "c", RecoveryID: "r1", StartID: "s2"}, false},
		"another recovery": {peerconn.Identity{Cluster: "c", RecoveryID: "r2", StartID: "s2"}, true},
		"another cluster":  {peerconn.Identity{Cluster: "d", RecoveryID: "r2", StartID: "s2"}, false},
		"an old build":     {peerconn.Identity{Cluster: "c"}, false},
	} {
		if test.peer.Diverges(own) != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
}

func TestPeersOnAnotherTimelineAreRejected(t *testing.T) {
	for name, test := range map[string]struct {
		own    identity.Lineage
		caller peerconn.Identity
		says   string
	}{
		"the same":                      {identity.Lineage{Recovery: 2, RecoveryID: "r2"}, peerconn.Identity{StartID: "1", Cluster: "ours", Recovery: 2, RecoveryID: "r2"}, ""},
		"an old build":                  {identity.Lineage{Recovery: 2, RecoveryID: "r2"}, peerconn.Identity{Cluster: "ours"}, ""},
		"no cluster yet":                {identity.Lineage{Recovery: 2, RecoveryID: "r2"}, peerconn.Identity{StartID: "1"}, ""},
		"admitted by an old build here": {identity.Lineage{}, peerconn.Identity{StartID: "1", Cluster: "ours", Recovery: 2, RecoveryID: "r2"}, ""},
		"from before the recovery":      {identity.Lineage{Recovery: 2, RecoveryID: "r2"}, peerconn.Identity{StartID: "1", Cluster: "ours", Recovery: 1, RecoveryID: "r1"}, "a log from before the recovery"},
		"from after another recovery":   {identity.Lineage{Recovery: 2, RecoveryID: "r2"}, peerconn.Identity{StartID: "1", Cluster: "ours", Recovery: 2, RecoveryID: "x"}, "was recovered on another node"},
	} {
		err := nodeWithLineage(t, test.own).checkTimeline(test.caller)
		if (err == nil) != (test.says == "") || (err != nil && (!errors.Is(err, errOtherHistory) || !strings.Contains(err.Error(), test.says))) {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// A node that hears of a recovery from other nodes joins the recovered cluster only if they know its data directory.
func TestNodeAdoptsATimelineThatKnowsItsIncarnation(t *testing.T) {
	for name, test := range map[string]struct {
		recovery       uint64
		knows, another bool
		in             bool
	}{
		"admitted after it": {0, true, false, true}, "not known there": {0, false, false, false},
		"known with another directory": {0, true, true, false}, "recovered here": {1, true, false, false},
	} {
		n := nodeWithLineage(t, identity.Lineage{Recovery: test.recovery, RecoveryID: strings.Repeat("r", int(test.recovery))})
		reply := &pb.GetPeerStateResponse{
			Identity: &pb.PeerIdentity{StartId: "1", ClusterId: "ours", Recovery: 2, RecoveryId: "r2"}, KnowsCaller: test.knows, CallerIncarnation: n.Incarnation(),
		}
		if test.another {
			reply.CallerIncarnation = "another"
		}
		in, others, err := n.splitByTimeline(peerStates{"b": reply})
		if err != nil || len(in) == 1 != test.in || len(others) == 1 == test.in || n.Recovery() == "r2" != test.in {
			t.Errorf("%s: %q and %q, %v", name, names(in), names(others), err)
		}
	}
}

// A node gives its log up only for a later timeline that has a leader, and only if nobody continues with its own.
func TestNodeRejoinsOnlyALaterTimelineWithALeader(t *testing.T) {
	later := func(leader string) peerStates {
		return peerStates{"c": {LeaderId: leader, Identity: &pb.PeerIdentity{Recovery: 2, RecoveryId: "r2"}}}
	}
	for name, test := range map[string]struct {
		own, others peerStates
		wait, gives bool
	}{
		"nobody has another": {nil, nil, false, false}, "a later one with a leader": {nil, later("c"), false, true},
		"a later one without a leader": {nil, later(""), true, false},
		"its own has a leader":         {peerStates{"b": {LeaderId: "b"}}, later("c"), false, false},
		"its own goes on":              {peerStates{"b": {TakesPart: true}}, later("c"), false, false},
		"its own has a silent node":    {peerStates{"b": {}}, later("c"), false, true},
		"an earlier one":               {nil, peerStates{"c": {LeaderId: "c", Identity: &pb.PeerIdentity{Recovery: 1, RecoveryId: "x"}}}, false, false},
	} {
		wait, err := nodeWithLineage(t, identity.Lineage{Recovery: 1, RecoveryID: "r1"}).rejoinIfSuperseded(test.own, test.others)
		if wait != test.wait || errors.Is(err, errRecoveredWithout) != test.gives {
			t.Errorf("%s: it waits %t, %v", name, wait, err)
		}
	}
}
