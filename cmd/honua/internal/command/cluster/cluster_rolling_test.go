package cluster

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// observed returns three voters that n1 leads, after a change to n3.
func observed(change func(*pb.Server)) observation {
	status := &pb.GetStatusResponse{LeaderId: "n1", HasQuorum: true, FailureTolerance: new(uint32)}
	for _, id := range []string{"n1", "n2", "n3"} {
		status.Servers = append(status.Servers, &pb.Server{
			Id: id, Leader: id == "n1", Voter: true, StartedMs: 2, Replication: "current",
		})
	}
	change(status.GetServers()[2])
	return newObservation(status, []view.Member{{ID: "n3", Voter: true}})
}

func TestRollingRestartDecidesByVotesAndLog(t *testing.T) {
	before := serverOf(observed(func(s *pb.Server) { s.StartedMs = 1 }).status, "n3")
	for name, test := range map[string]struct {
		change  func(*pb.Server)
		problem string // why n3 is not back
		blocks  bool   // n2 has to wait, and n3 comes first
	}{
		"notices":       {func(s *pb.Server) { s.Notices = []string{"differs"} }, "<nil>", false},
		"same process":  {func(s *pb.Server) { s.StartedMs = 1 }, "not restarted", false},
		"behind":        {func(s *pb.Server) { s.Replication = "behind" }, "caught up", true},
		"cannot rejoin": {func(s *pb.Server) { s.Replication = "silent" }, "respond to the leader", true},
		"empty disk":    {func(s *pb.Server) { s.Voter = false }, "no vote", true},
		"not reported":  {func(s *pb.Server) { s.Replication = "" }, "caught up", true},
		"dead": {func(s *pb.Server) {
			s.StartedMs = 0
			s.Replication = "behind"
		}, "does not respond", true},
	} {
		now := observed(test.change)
		if got := fmt.Sprint(checkRejoined(before, now)); !strings.Contains(got, test.problem) {
			t.Errorf("%s: the problem is %q, want %q", name, got, test.problem)
		}
		if verdict := now.Check("n2"); (len(verdict.WaitsFor) > 0) != test.blocks || !now.Check("n3").OK() {
			t.Errorf("%s: n2 gets %+v, and n3 %+v", name, verdict, now.Check("n3"))
		}
		if order, err := restartOrder(now, nil); err != nil || (order[0] == "n3") != test.blocks || order[2] != "n1" {
			t.Errorf("%s: the order is %v, %v", name, order, err)
		}
	}
}

func TestRunningNonvoterAwaitsItsVoteUnlessGossipListsAReplica(t *testing.T) {
	status := &pb.GetStatusResponse{Servers: []*pb.Server{{Id: "replica", StartedMs: 1}, {Id: "new", StartedMs: 1}, {Id: "gone"}}}
	for _, m := range newObservation(status, []view.Member{{ID: "replica"}}).Members {
		if m.AwaitsVote != (m.ID == "new") {
			t.Errorf("got %+v", m)
		}
	}
}

func TestOnlyLayersThatTheRestartBrokeCount(t *testing.T) {
	probe := func(kind, object string) *pb.NodeDrift {
		return &pb.NodeDrift{ActivationIndex: 2, Findings: []*pb.DriftFinding{{Kind: kind, Object: object}}}
	}
	for _, test := range []struct {
		after *pb.NodeDrift
		want  string
	}{
		{&pb.NodeDrift{ActivationIndex: 3}, "<nil>"},
		{probe("source", "roads"), "<nil>"},
		{probe("file", "production.json"), "<nil>"},
		{probe("source", "rivers"), "no longer serves rivers"},
		{probe("catalog", "production"), "no longer serves production"},
		{&pb.NodeDrift{Error: "timeout"}, "cannot be probed"},
		{&pb.NodeDrift{ActivationIndex: 1}, "older version"},
	} {
		if got := fmt.Sprint(compareProbes(probe("source", "roads"), test.after)); !strings.Contains(got, test.want) {
			t.Errorf("%v: got %q, want %q", test.after, got, test.want)
		}
	}
}

func TestAbortedRollingRestartSaysHowToSkipTheNode(t *testing.T) {
	r := &rolling{touched: []string{"n3"}}
	const skip = "skip n3: honua cluster rolling-restart n2 n1 --command"
	if got := r.abort([]string{"n3", "n2", "n1"}, errReplicaGone).Error(); !strings.Contains(got, skip) {
		t.Errorf("got %q, want %q in it", got, skip)
	}
	// Without names, the command would restart all nodes again.
	if got := r.abort([]string{"n3"}, errReplicaGone).Error(); strings.Contains(got, "skip") {
		t.Errorf("no node remains, but got %q", got)
	}
}
