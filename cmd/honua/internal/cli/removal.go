package cli

import (
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// removalPoll is the pause between two questions to the nodes.
const removalPoll = 500 * time.Millisecond

// ListDataFiles returns the cluster's data files, and the nodes that still have removed ones.
func (s *Session) ListDataFiles(ctx context.Context) (*pb.ListDataFilesResponse, error) {
	return pb.NewDataServiceClient(s).ListDataFiles(ctx, &pb.ListDataFilesRequest{})
}

// DescribeRemains says in words what a node still has of removed files.
func DescribeRemains(r *pb.RemovedDataPlaces) string {
	if r.GetError() != "" {
		return fmt.Sprintf("node %s may still have removed files: %s", r.GetNodeId(), r.GetError())
	}
	return fmt.Sprintf("node %s still has removed files in %s", r.GetNodeId(), strings.Join(r.GetPlaces(), ", "))
}

// AwaitRemoval waits until no member has a removed file any more, and returns the files that the cluster keeps. Only a node
// that has applied the log up to index can tell.
func (s *Session) AwaitRemoval(ctx context.Context, title string, index uint64) (*pb.ListDataFilesResponse, error) {
	bounded, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	display := s.NewProgress()
	defer display.Close()
	state := "the nodes are cleaning their disks"
	for {
		answer, err := s.ListDataFiles(bounded)
		if err == nil && answer.GetAppliedIndex() >= index {
			if len(answer.GetRemains()) == 0 {
				return answer, nil
			}
			lines := []string{title}
			for _, r := range answer.GetRemains() {
				lines = append(lines, "  "+terminal.Sanitize(DescribeRemains(r)))
			}
			display.Show(lines)
			state = strings.TrimSpace(lines[1])
		}
		select {
		case <-bounded.Done():
			return nil, WatchError(ctx, s, bounded.Err(), state)
		case <-time.After(removalPoll):
		}
	}
}

// ServedAfterErasure explains what to do about a capture from before an erasure that readers still get.
func ServedAfterErasure(c *pb.Capture) string {
	return terminal.Sanitize(fmt.Sprintf("%s still serves capture %s of table %s: see honua capture list -e %[1]s",
		c.GetEnvironment(), c.GetId(), c.GetTable()))
}
