package main

import (
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentWatchCommand(s *session) *cobra.Command {
	var environment string
	var after uint64
	command := &cobra.Command{
		Use:   "watch [ID]",
		Short: "Follow one deployment until it finishes, or all until Ctrl-C",
		Long: `Follow one deployment until it is Completed, Failed, RolledBack or Superseded, or all of them until Ctrl-C.
If the node stops, the command continues at another one, without a gap. With -o json each event is one line.`,
		Example: "  honua deployment watch production-20261121-143022\n  honua deployment watch -e production -o json",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := s.checkFormat(); err != nil {
				return err
			}
			request := &pb.WatchDeploymentsRequest{Environment: environment, AfterIndex: after, Progress: !s.structured()}
			if len(args) == 1 {
				request.Id = args[0]
				return watchOne(cmd.Context(), s, request)
			}
			return watchAll(cmd.Context(), s, request)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "only this environment's")
	command.Flags().Uint64Var(&after, "after", 0, "resume after this index, such as that of the last event that you saw")
	return command
}

// watchOne follows a deployment to its end, even if it waits for an approval or a window. Without --timeout it has no
// time limit.
func watchOne(ctx context.Context, s *session, request *pb.WatchDeploymentsRequest) error {
	var last *pb.Deployment
	display := s.newProgress()
	err := watchEvents(ctx, s, request, func(m *pb.WatchDeploymentsResponse) error {
		if m.GetDeployment() == nil {
			return nil
		}
		last = m.GetDeployment()
		showDeployment(display, last)
		if ended(last) {
			return errSettled
		}
		return nil
	})
	display.close()
	if err := watchError(ctx, s, err, request.GetId()+" is "+stateName(last)); err != nil {
		return err
	}
	return deploymentOutcome(s, last, false, false)
}

// watchAll prints every event until the command is interrupted, which is its normal end.
func watchAll(ctx context.Context, s *session, request *pb.WatchDeploymentsRequest) error {
	err := watchEvents(ctx, s, request, func(m *pb.WatchDeploymentsResponse) error {
		return printEvent(s, m)
	})
	if errors.Is(ctx.Err(), context.Canceled) && errors.Is(err, context.Canceled) {
		err = nil
	}
	return watchError(ctx, s, err, "the watch")
}

// watchEvents passes events to handle. If the cluster no longer has the next ones, it tells the user, and continues
// with the present state.
func watchEvents(ctx context.Context, s *session, request *pb.WatchDeploymentsRequest, handle func(*pb.WatchDeploymentsResponse) error) error {
	c, err := s.client()
	if err != nil {
		return err
	}
	if s.flags.timeout > 0 {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, s.flags.timeout)
		defer cancel()
	}
	for {
		err := connection.Each(c.WatchDeployments(ctx, request), handle)
		if !errors.Is(err, client.ErrGap) {
			return err
		}
		fmt.Fprintf(s.err, "Some events are not kept any more (%s); going on with the present.\n", client.Message(err))
		request.AfterIndex = 0
	}
}

// eventView is one line of `deployment watch -o json`.
type eventView struct {
	Index      uint64            `json:"index"`
	Event      *view.AuditRecord `json:"event"`
	Deployment view.Deployment   `json:"deployment"`
}

func printEvent(s *session, m *pb.WatchDeploymentsResponse) error {
	if t := m.GetTransfer(); t != nil {
		var nodes []string
		for _, n := range t.GetNodes() {
			nodes = append(nodes, terminal.Sanitize(n.GetNodeId())+" "+view.NewDataProgress(n).String())
		}
		_, err := fmt.Fprintf(s.err, "%s  %s  %s\n", terminal.Sanitize(t.GetEnvironment()), view.Short(t.GetCommit()), strings.Join(nodes, "; "))
		return err
	}
	if m.GetDeployment() == nil {
		return nil
	}
	d := view.NewDeployment(m.GetDeployment())
	shown := eventView{Index: m.GetIndex(), Deployment: d}
	if m.GetEvent() != nil {
		event := view.NewAuditRecord(m.GetEvent())
		shown.Event = &event
	}
	switch s.flags.output {
	case formatJSON:
		return writeJSONLine(s.out, shown)
	case formatYAML:
		fmt.Fprintln(s.out, "---")
		return writeYAML(s.out, shown)
	}
	what := ""
	if shown.Event != nil {
		what = shown.Event.Action
	}
	_, err := fmt.Fprintf(s.out, "%s  %s  %s  %s  %s%s\n", utc(d.UpdatedAt), d.ID, s.paint(d.State), view.Short(d.Commit), terminal.Sanitize(what), because(d))
	return err
}
