package main

import (
	"bytes"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The CLI displays the node's entries and derives none of its own. The sample has four problems, which it finds only if the
// node is of a release that sends no entries.
func TestStatusDisplaysTheEntriesOfTheNode(t *testing.T) {
	problem := &pb.AttentionEntry{Code: "new_code", Subject: "node1", Nodes: []string{"node1"}, Message: "is \x1b[31mhot", Remedy: "cool it"}
	info := &pb.AttentionEntry{Code: "new_info", Subject: "cluster", Message: "all is busy", Informational: true}
	for name, test := range map[string]struct {
		attention      *pb.Attention
		code, problems int
		line           string
	}{
		"earlier release": {nil, 2, 4, "! node2: no contact for 12s"},
		"nothing":         {&pb.Attention{}, 0, 0, ""},
		"information":     {&pb.Attention{Entries: []*pb.AttentionEntry{info}}, 0, 0, "- all is busy\n"},
		"problem":         {&pb.Attention{Entries: []*pb.AttentionEntry{info, problem}}, 2, 1, "! node1: is \uFFFD[31mhot; cool it\n"},
	} {
		api := sampleAPI()
		api.status.Attention = test.attention
		address := api.serve(t)
		status := honua(t, "status", "--exit-code", "--address", address)
		if status.code != test.code {
			t.Errorf("%s: exit code %d, want %d: %s", name, status.code, test.code, status.err)
		}
		for _, out := range []string{status.out, honua(t, "cluster", "status", "--address", address).out} {
			if strings.Count(out, "! ") != test.problems || !strings.Contains(out, test.line) {
				t.Errorf("%s: want %d problems and %q:\n%s", name, test.problems, test.line, out)
			}
		}
	}
}

func TestLeaderLine(t *testing.T) {
	server := []view.Server{{ID: "node1", Voter: true, Healthy: true}}
	for want, status := range map[string]view.ClusterStatus{
		"NO CLUSTER YET: node1 belongs to none":        {NodeID: "node1"},
		"STARTING: node1":                              {NodeID: "node1", ClusterID: "c1"},
		"NO LEADER: 2 voters have to reach each other": {NodeID: "node1", Quorum: 2, Servers: server},
		"NO CLUSTER YET":                               {NodeID: "node1", ClusterID: "c1", WaitsFor: "it was removed"},
		"Leader node1":                                 {NodeID: "node1", LeaderID: "node1", HasQuorum: true, Servers: server},
	} {
		var line bytes.Buffer
		leaderLine(&line, status)
		if !strings.HasPrefix(line.String(), want) {
			t.Errorf("%q, want %q", line.String(), want)
		}
	}
}

// A deployment that waits for another environment is listed separately if that environment cannot proceed without intervention.
func TestGatesInStatus(t *testing.T) {
	for code, want := range map[string]struct {
		heading, begins string
	}{
		"gate":        {"Starts automatically", "begins as soon as it can: waits for staging"},
		"gate_closed": {"Stopped at the gate", "does not begin before somebody acts: waits for staging"},
	} {
		d := view.Deployment{ID: "production-1", State: "Pending", WaitingCode: code, WaitingFor: "waits for staging"}
		var shown bytes.Buffer
		printPending(&shown, []view.Deployment{d})
		if !strings.HasPrefix(shown.String(), "\n"+want.heading) || !strings.Contains(shown.String(), want.begins) {
			t.Errorf("%s: %s", code, shown.String())
		}
	}
}

// For a node that is behind, status shows the commit that it still serves.
func TestStatusOfANodeThatIsBehind(t *testing.T) {
	e := view.Environment{Name: "production", ActiveDigest: "d2", DeployedCommit: "2222222222", ServedBy: []view.Served{
		{NodeID: "n1", Digest: "d2", Commit: "2222222222"}, {NodeID: "n2", Digest: "d1", Commit: "1111111111"}, {NodeID: "n3", Digest: "d0"},
	}}
	for node, want := range map[string]string{"n1": "production@2222222", "n2": "production@1111111 (behind)", "n3": "production (behind)"} {
		if got := serves(view.Server{ID: node}, []view.Environment{e}); got != want {
			t.Errorf("%s: %q, want %q", node, got, want)
		}
	}
}
