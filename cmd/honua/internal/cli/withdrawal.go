package cli

import (
	"context"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	// withdrawalWait is how long a command waits for nodes that are about to serve a withdrawal.
	withdrawalWait  = 5 * time.Second
	withdrawalPause = 100 * time.Millisecond
)

// ConfirmWithdrawal warns of the members that do not confirm the newest withdrawal, such as a restore, within a few
// seconds. The withdrawal has been executed in any case, so a failure of this check is only a warning too.
func ConfirmWithdrawal(ctx context.Context, s *Session) {
	for deadline := time.Now().Add(withdrawalWait); ; {
		status, err := GetStatus(ctx, s, ReadFlags{})
		if err != nil {
			s.Warn([]string{"could not check whether all nodes serve this change: " + err.Error()})
			return
		}
		nodes, mayFollow := unconfirmedNodes(status)
		if len(nodes) == 0 {
			return
		}
		if !mayFollow || time.Now().After(deadline) || !clock.Sleep(ctx, withdrawalPause) {
			s.Warn([]string{strings.Join(nodes, ", ") + " may still serve the earlier data; honua status says why"})
			return
		}
	}
}

// unconfirmedNodes also reports whether one of them is worth waiting for, because it responds and is in contact with the leader.
func unconfirmedNodes(status *pb.GetStatusResponse) (nodes []string, mayFollow bool) {
	for _, server := range status.GetServers() {
		if server.GetWithdrawalUnconfirmed() {
			nodes = append(nodes, server.GetId())
			mayFollow = mayFollow || (server.GetStartedMs() != 0 && !server.GetUnavailable())
		}
	}
	return nodes, mayFollow
}
