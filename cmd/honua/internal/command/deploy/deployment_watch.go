package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentWatchCommand(s *cli.Session) *cobra.Command {
	var environment, token string
	var after uint64
	command := &cobra.Command{
		Use:   "watch [ID]",
		Short: "Follow one deployment until it finishes, or all until Ctrl-C",
		Long: `Follow one deployment until it is Completed, Failed, RolledBack or Superseded, or all of them until Ctrl-C.
If the node stops, the command continues at another one, without a gap. With -o json each event is one line.`,
		Example: "  honua deployment watch production-20261121-143022\n  honua deployment watch -e production -o json",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.WatchDeploymentsRequest{Environment: environment, AfterIndex: after, ResumeToken: token, Progress: !s.Structured()}
			if len(args) == 1 {
				request.Id = args[0]
				return watchOne(cmd.Context(), s, request)
			}
			return watchAll(cmd.Context(), s, request)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "only this environment's")
	command.Flags().Uint64Var(&after, "after", 0, "resume after this index, such as that of the last event that you saw")
	command.Flags().StringVar(&token, "resume-token", "", "resume after the event with this resumeToken; unlike --after, this notices a rebuilt cluster")
	return command
}

// watchOne follows a deployment to its end, even if it waits for an approval or a window. Without --timeout it has no
// time limit.
func watchOne(ctx context.Context, s *cli.Session, request *pb.WatchDeploymentsRequest) error {
	var last *pb.Deployment
	display := s.NewProgress()
	err := watchEvents(ctx, s, request, func(m *pb.WatchDeploymentsResponse) error {
		if m.GetDeployment() == nil {
			return nil
		}
		last = m.GetDeployment()
		showDeployment(display, last)
		if ended(last) {
			return cli.ErrSettled
		}
		return nil
	})
	display.Close()
	if err := cli.WatchError(ctx, s, err, request.GetId()+" is "+stateName(last)+reasonsOf(last)); err != nil {
		return err
	}
	return deploymentOutcome(ctx, s, last, false, false)
}

// watchAll prints every event until the command is interrupted, which is its normal end.
func watchAll(ctx context.Context, s *cli.Session, request *pb.WatchDeploymentsRequest) error {
	err := watchEvents(ctx, s, request, func(m *pb.WatchDeploymentsResponse) error {
		return printEvent(s, m)
	})
	if errors.Is(ctx.Err(), context.Canceled) && errors.Is(err, context.Canceled) {
		err = nil
	}
	return cli.WatchError(ctx, s, err, "the watch")
}

// watchEvents passes events to handle. If the cluster no longer has the next ones, it tells the user, and continues
// with the present state.
func watchEvents(ctx context.Context, s *cli.Session, request *pb.WatchDeploymentsRequest, handle func(*pb.WatchDeploymentsResponse) error) error {
	c, err := s.Client()
	if err != nil {
		return err
	}
	if s.Flags.Timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.Flags.Timeout)
		defer cancel()
	}
	for {
		err := connection.Each(c.WatchDeployments(ctx, request), handle)
		if !errors.Is(err, client.ErrGap) {
			return err
		}
		fmt.Fprintf(s.Err, "Some events are no longer retained (%s); continuing from the current state.\n", client.Message(err))
		request.AfterIndex = 0
		request.ResumeToken = ""
	}
}

// eventView is one line of `deployment watch -o json`.
type eventView struct {
	Index uint64            `json:"index"`
	Event *view.AuditRecord `json:"event"`
	// Deployment is nil if the cluster no longer retains it.
	Deployment  *view.Deployment `json:"deployment"`
	ResumeToken string           `json:"resumeToken,omitempty"`
}

func printEvent(s *cli.Session, m *pb.WatchDeploymentsResponse) error {
	if t := m.GetTransfer(); t != nil {
		var nodes []string
		for _, n := range t.GetNodes() {
			nodes = append(nodes, terminal.Line(n.GetNodeId())+" "+view.NewDataProgress(n).String())
		}
		_, err := fmt.Fprintf(s.Err, "%s  %s  %s\n", terminal.Line(t.GetEnvironment()), view.Short(t.GetCommit()), strings.Join(nodes, "; "))
		return err
	}
	if m.GetDeployment() == nil && m.GetEvent() == nil {
		return nil
	}
	shown := eventView{Index: m.GetIndex(), ResumeToken: m.GetResumeToken()}
	if m.GetDeployment() != nil {
		shown.Deployment = new(view.NewDeployment(m.GetDeployment()))
	}
	if m.GetEvent() != nil {
		shown.Event = new(view.NewAuditRecord(m.GetEvent()))
	}
	switch s.Flags.Output {
	case cli.FormatJSON:
		return cli.WriteJSONLine(s.Out, shown)
	case cli.FormatYAML:
		fmt.Fprintln(s.Out, "---")
		return cli.WriteYAML(s.Out, shown)
	}
	_, err := fmt.Fprintln(s.Out, shown.line(s))
	return err
}

// line has the time of the event, but the present state of its deployment.
func (v eventView) line(s *cli.Session) string {
	d := v.Deployment
	if d == nil {
		return terminal.Line(fmt.Sprintf("%s  %s  -  -  %s", cli.UTC(v.Event.At), v.Event.Object, v.Event.Action))
	}
	event := cmp.Or(v.Event, &view.AuditRecord{At: d.UpdatedAt})
	return fmt.Sprintf("%s  %s  %s  %s  %s%s",
		cli.UTC(event.At), d.ID, s.Paint(d.StateLabel()), view.Short(d.Commit), terminal.Line(event.Action), because(*d))
}
