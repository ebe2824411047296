package devcluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"google.golang.org/protobuf/types/known/durationpb"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestEachLeaderIsAnnouncedOnce(t *testing.T) {
	var lines []string
	a := &leaderAnnouncer{announced: 2, say: func(format string, args ...any) {
		lines = append(lines, fmt.Sprintf(format, args...))
	}}
	changes := []*pb.LeaderChange{
		{Term: 4, NewLeaderId: "node3", Cause: "silent", Description: "silence", Leaderless: durationpb.New(time.Second)},
		{Term: 3, NewLeaderId: "node2", Cause: "exited", Description: "an exit", Leaderless: durationpb.New(time.Millisecond)},
	}
	for second, status := range []*pb.GetStatusResponse{
		{LeaderId: "node1", Term: 2},
		nil,                          // a node is down
		{LeaderId: "node3", Term: 4}, // it has restarted, and has no history
		{LeaderId: "node3", Term: 4, LeaderChanges: changes},
		{LeaderId: "node3", Term: 4, LeaderChanges: changes},
		{Term: 5}, // all nodes have restarted
		{LeaderId: "node1", Term: 6},
		{LeaderId: "node1", Term: 6},
		{LeaderId: "node1", Term: 6},
		{LeaderId: "node1", Term: 6},
	} {
		a.observe(status, time.Unix(int64(second), 0))
	}
	want := []string{
		"node2 is the new leader in term 3, after 1ms without a leader: an exit",
		"node3 is the new leader in term 4, after 1s without a leader: silence",
		"node1 is the new leader in term 6",
	}
	if !slices.Equal(lines, want) {
		t.Errorf("got %q, want %q", lines, want)
	}
}
