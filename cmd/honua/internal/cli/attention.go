package cli

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	"github.com/honua-io/honua-gitops/internal/health/attention"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// AttentionEntries returns the entries of a status. Nodes before 0.5.0 send none, so for them it applies the node's rules to what
// their API returns. If that fails, the entries are incomplete and come with an error.
func AttentionEntries(ctx context.Context, s *Session, status *pb.GetStatusResponse) ([]view.AttentionEntry, error) {
	if status.GetAttention() != nil {
		return view.NewAttentionEntries(status.GetAttention().GetEntries()), nil
	}
	var environments *pb.ListEnvironmentsResponse
	var targets *pb.ListNotificationsResponse
	err := s.Call(ctx, func(ctx context.Context, c *client.Client) (err error) {
		// A cluster in the first format has no notifications, and refuses this call.
		targets, _ = c.Notifications().ListNotifications(ctx, &pb.ListNotificationsRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
		environments, err = c.Environments().ListEnvironments(ctx, &pb.ListEnvironmentsRequest{Consistency: pb.Consistency_CONSISTENCY_STALE})
		return err
	})
	input := attention.FromResponses(time.Now(), status, environments, targets.GetNotifications())
	return view.NewAttentionEntries(attention.Entries(input)), err
}

// AttentionLines formats the entries whose Informational field equals informational, one line each.
func AttentionLines(entries []view.AttentionEntry, informational bool) []string {
	lines := []string{}
	for _, entry := range entries {
		if entry.Informational == informational {
			lines = append(lines, entry.String())
		}
	}
	return lines
}

// PrintLines prints a heading and its lines, each after a marker. It prints nothing without lines.
func PrintLines(w io.Writer, heading, marker string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprint(w, heading)
	}
	for _, line := range lines {
		fmt.Fprintln(w, marker+terminal.Sanitize(line))
	}
}
