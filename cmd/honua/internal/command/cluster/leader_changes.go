package cluster

import (
	"fmt"
	"io"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// statusWithChanges is the output of `cluster status`.
type statusWithChanges struct {
	view.ClusterStatus
	// LeaderChanges has the newest change first.
	LeaderChanges []leaderChange `json:"leaderChanges"`
}

// leaderChange is the JSON form of pb.LeaderChange.
type leaderChange struct {
	Time              view.Time `json:"time"`
	Term              uint64    `json:"term"`
	OldLeaderID       string    `json:"oldLeaderId"`
	NewLeaderID       string    `json:"newLeaderId"`
	LeaderlessSeconds float64   `json:"leaderlessSeconds,omitempty"`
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

func printLeaderChanges(w io.Writer, changes []leaderChange) error {
	if len(changes) == 0 {
		return nil
	}
	fmt.Fprintln(w)
	t := cli.NewTable(w, "LEADER CHANGED", "TERM", "FROM", "TO", "LEADERLESS", "CAUSE")
	for _, c := range changes {
		leaderless := "-"
		if c.LeaderlessSeconds > 0 {
			leaderless = fmt.Sprintf("%.3fs", c.LeaderlessSeconds)
		}
		t.Row(cli.UTC(&c.Time), cli.Number(c.Term), c.OldLeaderID, c.NewLeaderID, leaderless, c.Cause+": "+c.Description)
	}
	return t.Flush()
}
