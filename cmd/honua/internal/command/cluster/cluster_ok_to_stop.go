package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// okToStopView is the output of `cluster ok-to-stop`.
type okToStopView struct {
	Node    string           `json:"node"`
	OK      bool             `json:"ok"`
	Reason  stopcheck.Reason `json:"reason"`
	Message string           `json:"message"`
}

func newOKToStopCommand(s *cli.Session) *cobra.Command {
	var wait time.Duration
	command := &cobra.Command{
		Use:   "ok-to-stop NODE",
		Short: "Check that the cluster keeps its quorum without a node",
		Long: `Exit with 0 if a node can be stopped now, and otherwise with 2 and the reason. A voter can be stopped if the other
voters that store a new log entry and have room on their disks form a quorum, or if it is already down. A read
replica can always be stopped. A stop is also refused if a rollback is possible now, and would not be afterwards.

The check ignores broken layers and other problems. The command takes no lock, so stop one node at a time.`,
		Example: "  honua cluster ok-to-stop node2 --wait 5m && ssh node2 sudo reboot",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			node := args[0]
			verdict, err := awaitVerdict(cmd.Context(), s, node, wait)
			if err != nil {
				return err
			}
			shown := okToStopView{Node: node, OK: verdict.OK(), Reason: verdict.Reason, Message: explainVerdict(node, verdict)}
			if verdict.Reason == stopcheck.UnknownNode {
				return errors.New(shown.Message)
			}
			err = s.Print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, shown.Message)
				return err
			})
			if err == nil && !shown.OK {
				return cli.ErrPending
			}
			return err
		},
	}
	command.Flags().DurationVar(&wait, "wait", 0, "repeat the check for this long, until the node can be stopped")
	return command
}

// awaitVerdict checks a node at least once, and again for as long as waiting is allowed and may help.
func awaitVerdict(ctx context.Context, s *cli.Session, node string, wait time.Duration) (stopcheck.Verdict, error) {
	deadline := time.Now().Add(wait)
	for {
		now, err := observe(ctx, s)
		verdict := now.Check(node)
		final := verdict.OK() || verdict.Reason == stopcheck.UnknownNode
		if err != nil {
			final = cli.ExitCode(err) == cli.ExitDenied
		}
		if final || !time.Now().Before(deadline) || !clock.Sleep(ctx, pollInterval) {
			return verdict, err
		}
	}
}

var verdictTexts = map[stopcheck.Reason]string{
	stopcheck.NotVoter:        "%s can be stopped: it has no vote",
	stopcheck.AlreadySilent:   "%s can be stopped: it is already down or cut off",
	stopcheck.QuorumRemains:   "%s can be stopped: the other voters form a quorum",
	stopcheck.UnknownNode:     "there is no node %q in the cluster",
	stopcheck.NoLeader:        "%s may be needed for an election: the cluster has no leader",
	stopcheck.TooFewVoters:    "%s is needed for the quorum: the cluster has fewer than three voters",
	stopcheck.QuorumAtRisk:    "%s is needed for the quorum: ",
	stopcheck.RollbacksAtRisk: "%s is needed for rollbacks: ",
}

func explainVerdict(node string, verdict stopcheck.Verdict) string {
	var others []string
	for _, m := range verdict.WaitsFor {
		others = append(others, m.ID+" "+shortcoming(m))
	}
	return fmt.Sprintf(verdictTexts[verdict.Reason], node) + strings.Join(others, ", ")
}

// shortcoming says why a member does not count for the quorum.
func shortcoming(m stopcheck.Member) string {
	switch {
	case m.Replication == stopcheck.Silent:
		return "does not respond to the leader"
	case m.Replication == stopcheck.DiskFull:
		return "has a full disk"
	case m.AwaitsVote:
		return "has no vote yet"
	case m.Replication == stopcheck.Current:
		return "does not respond to the leader's gRPC calls"
	}
	return "has not confirmed that it has caught up"
}
