package main

import (
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// The CLI displays the node's entries and derives none of its own.
func TestStatusDisplaysTheEntriesOfTheNode(t *testing.T) {
	problem := &pb.AttentionEntry{Code: "new_code", Subject: "node1", Nodes: []string{"node1"}, Message: "is \x1b[31mhot", Remedy: "cool it"}
	info := &pb.AttentionEntry{Code: "new_info", Subject: "cluster", Message: "all is busy", Informational: true}
	for name, test := range map[string]struct {
		attention      *pb.Attention
		code, problems int
		line           string
	}{
		"nothing":     {&pb.Attention{}, 0, 0, ""},
		"information": {&pb.Attention{Entries: []*pb.AttentionEntry{info}}, 0, 0, "- all is busy\n"},
		"problem":     {&pb.Attention{Entries: []*pb.AttentionEntry{info, problem}}, 2, 1, "! node1: is \uFFFD[31mhot; cool it\n"},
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

func TestStatusExitCodeReportsAMissingLeader(t *testing.T) {
	api := sampleAPI()
	api.status.LeaderId = ""
	if got := honua(t, "status", "--exit-code", "--address", api.serve(t)); got.code != 5 {
		t.Errorf("exit code %d, want 5:\n%s%s", got.code, got.out, got.err)
	}
}
