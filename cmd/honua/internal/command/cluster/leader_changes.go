package cluster

import (
	"context"
	"fmt"
	"io"
	"slices"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// statusWithChanges is the output of `cluster status`.
type statusWithChanges struct {
	view.ClusterStatus
	// LeaderChanges has the newest change first. Nodes before 0.10.0 report none.
	LeaderChanges []leaderChange `json:"leaderChanges"`
}

// leaderChange is the JSON form of pb.LeaderChange.
type leaderChange struct {
	Time              view.Time `json:"time"`
	Term              uint64    `json:"term"`
	OldLeaderID       string    `json:"oldLeaderId"`
	NewLeaderID       string    `json:"newLeaderId"`
	LeaderlessSeconds float64   `json:"leaderlessSeconds"`
	Cause             string    `json:"cause"`
	Description       string    `json:"description"`
}

func newStatusWithChanges(answer *pb.GetStatusResponse) statusWithChanges {
	changes := []leaderChange{}
	for _, c := range answer.GetLeaderChanges() {
		changes = append(changes, leaderChange{
			Time: view.Time{Time: c.GetTime().AsTime()}, Term: c.GetTerm(),
			OldLeaderID: c.GetOldLeaderId(), NewLeaderID: c.GetNewLeaderId(),
			LeaderlessSeconds: c.GetLeaderless().AsDuration().Seconds(),
			Cause:             c.GetCause(), Description: c.GetDescription(),
		})
	}
	return statusWithChanges{ClusterStatus: view.NewClusterStatus(answer), LeaderChanges: changes}
}

// addEarlierLeaderChanges extends the history in a status with that of the longest-running node of --address. A
// restarted node has forgotten the earlier changes, including the one that its own exit caused.
func addEarlierLeaderChanges(ctx context.Context, s *cli.Session, status *pb.GetStatusResponse) {
	target, err := s.Target()
	if err != nil {
		return
	}
	var oldest *pb.Server
	for _, server := range status.GetServers() {
		reachable := server.GetStartedMs() != 0 && slices.Contains(target.Addresses, server.GetGrpcAddress())
		if reachable && (oldest == nil || server.GetStartedMs() < oldest.GetStartedMs()) {
			oldest = server
		}
	}
	if oldest == nil || oldest.GetId() == status.GetNodeId() {
		return
	}
	other, err := cli.StatusOf(ctx, s, oldest.GetGrpcAddress())
	if err != nil {
		return // the status is useful without them
	}
	for _, change := range other.GetLeaderChanges() {
		known := status.GetLeaderChanges()
		if len(known) == 0 || change.GetTerm() < known[len(known)-1].GetTerm() {
			status.LeaderChanges = append(status.LeaderChanges, change)
		}
	}
}

func printLeaderChanges(w io.Writer, changes []leaderChange) error {
	if len(changes) == 0 {
		return nil
	}
	fmt.Fprintln(w)
	t := cli.NewTable(w, "LEADER CHANGED", "TERM", "FROM", "TO", "LEADERLESS", "CAUSE")
	for _, c := range changes {
		leaderless := fmt.Sprintf("%.3fs", c.LeaderlessSeconds)
		t.Row(cli.UTC(&c.Time), cli.Number(c.Term), c.OldLeaderID, c.NewLeaderID, leaderless, c.Cause+": "+c.Description)
	}
	return t.Flush()
}
