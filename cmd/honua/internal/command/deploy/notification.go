package deploy

import (
	"context"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewNotificationCommand returns `honua notification`.
func NewNotificationCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("notification", "Inspect, test and retry notifications",
		newNotificationListCommand(s), newNotificationTestCommand(s), newNotificationRetryCommand(s), newNotificationSkipCommand(s))
}

func newNotificationListCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use: "list", Short: "List the targets, with the messages that wait for each, and the reason", Args: cobra.NoArgs,
		Example: "  honua notification list\n  honua notification list -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := listNotifications(cmd.Context(), s, read.Consistency())
			if err != nil {
				return err
			}
			return s.Print(list, func(w io.Writer) error { return notificationTable(s, w, list.Notifications) })
		},
	}
	read.Register(command.Flags())
	return command
}

func listNotifications(ctx context.Context, s *cli.Session, consistency pb.Consistency) (view.NotificationList, error) {
	answer, err := pb.NewNotificationServiceClient(s).ListNotifications(ctx, &pb.ListNotificationsRequest{Consistency: consistency})
	return view.NewNotificationList(answer), err
}

func notificationTable(s *cli.Session, w io.Writer, list []view.Notification) error {
	if len(list) == 0 {
		_, err := fmt.Fprintln(w, "no notifications are configured: add targets under Notifications in the nodes' settings")
		return err
	}
	const narrow = 6
	t := cli.NewTable(w, s.Columns(narrow, "NAME", "TYPE", "WAITING", "SET ASIDE", "LAST DELIVERED", "PROBLEM", "DELIVERED", "REFUSED", "SKIPPED", "DROPPED", "EVENTS")...)
	for _, n := range list {
		t.Row(s.Columns(narrow, terminal.Line(n.Name), n.Type, cli.Number(n.Waiting), cli.Number(uint64(len(n.SetAside))), cli.UTC(n.LastDeliveredAt), s.Clip(n.Problem, 80),
			cli.Number(n.Delivered), cli.Number(n.Refused), cli.Number(n.Skipped), cli.Number(n.Dropped), terminal.Line(strings.Join(n.Events, ",")))...)
	}
	if err := t.Flush(); err != nil {
		return err
	}
	for _, n := range list {
		for _, e := range n.SetAside {
			event := strings.Join(strings.Fields(e.Event+" "+e.Environment+" "+e.DeploymentID), " ")
			fmt.Fprintf(w, "%s refused %s: %s\n", terminal.Line(n.Name), terminal.Line(event), terminal.Line(e.Problem))
		}
	}
	return nil
}

// testTimeout is how long a test message may take. It is a little longer than the time that a target has to answer.
const testTimeout = 25 * time.Second

// notificationTested is the answer of `notification test`.
type notificationTested struct {
	Name   string `json:"name"`
	NodeID string `json:"nodeId"`
}

func newNotificationTestCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: "test NAME", Short: "Send a test message, and say why it does not arrive", Args: cobra.ExactArgs(1),
		Long: `Send a test notification from the node that you call. Real notifications are sent by the leader, and any voter can
become the leader, so test each node with --address to confirm that it has the secrets. For commit-status, the node
only looks up the repository on the Git host, and sets no status.`,
		Example:     "  honua notification test chat\n  honua notification test chat --address 10.0.0.2:7700",
		Annotations: cli.MarkChangesCluster(),
		RunE: func(cmd *cobra.Command, args []string) error {
			c, err := s.Client()
			if err != nil {
				return err
			}
			limit := testTimeout
			if s.Flags.Timeout > 0 {
				limit = s.Flags.Timeout
			}
			ctx, cancel := context.WithTimeout(cmd.Context(), limit)
			defer cancel()
			answer, err := c.Notifications().TestNotification(ctx, &pb.TestNotificationRequest{Name: args[0]})
			if err != nil {
				return err
			}
			return s.Print(notificationTested{args[0], answer.GetNodeId()}, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "%s took a test message from node %s\n", terminal.Line(args[0]), terminal.Line(answer.GetNodeId()))
				return err
			})
		},
	}
}

// notificationChanged is the answer of `notification retry` and `notification skip`.
type notificationChanged struct {
	Name         string `json:"name"`
	Events       uint64 `json:"events"`
	AppliedIndex uint64 `json:"appliedIndex"`
}

func newNotificationRetryCommand(s *cli.Session) *cobra.Command {
	return newDeliveryCommand(s, "retry", "Send all waiting and refused messages now", "tried again",
		func(ctx context.Context, name string, write *cli.WriteFlags) (uint64, uint64, error) {
			answer, err := pb.NewNotificationServiceClient(s).RetryNotification(ctx, &pb.RetryNotificationRequest{
				RequestId: write.ID(), Name: name, Reason: write.Reason, Actor: write.Approver,
			})
			return answer.GetEvents(), answer.GetAppliedIndex(), err
		})
}

func newNotificationSkipCommand(s *cli.Session) *cobra.Command {
	return newDeliveryCommand(s, "skip", "Delete all waiting and refused messages", "given up",
		func(ctx context.Context, name string, write *cli.WriteFlags) (uint64, uint64, error) {
			answer, err := pb.NewNotificationServiceClient(s).SkipNotification(ctx, &pb.SkipNotificationRequest{
				RequestId: write.ID(), Name: name, Reason: write.Reason, Actor: write.Approver,
			})
			return answer.GetEvents(), answer.GetAppliedIndex(), err
		})
}

// changeOfDelivery makes a change to the messages that wait for a target. It returns the number of events that it
// applies to, and the index of the change.
type changeOfDelivery func(ctx context.Context, name string, write *cli.WriteFlags) (events, index uint64, err error)

func newDeliveryCommand(s *cli.Session, use, short, done string, ask changeOfDelivery) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use: use + " NAME", Short: short, Args: cobra.ExactArgs(1),
		Example: "  honua notification " + use + " chat",
		RunE: func(cmd *cobra.Command, args []string) error {
			events, index, err := ask(cmd.Context(), args[0], &write)
			if err != nil {
				return err
			}
			shown := notificationChanged{Name: args[0], Events: events, AppliedIndex: index}
			return s.Print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "%s: %d events are %s\n", terminal.Line(shown.Name), shown.Events, done)
				return err
			})
		},
	}
	command.Flags().StringVar(&write.Reason, "reason", "", "why, for the record")
	write.Register(command.Flags())
	return command
}
