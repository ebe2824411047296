package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newEnvironmentSyncCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var liftHold bool
	command := &cobra.Command{
		Use:   "sync ENVIRONMENT",
		Short: "Poll Git now, and wait for the result",
		Long: `Poll Git now, and wait for the result. The command returns when the environment serves the newest commit, or when that
commit awaits approval, has failed or is set aside. With --lift-hold, it also proposes a commit again that was set aside;
its layers stay on hold.`,
		Example: "  honua environment sync development\n  honua environment sync production --lift-hold",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.SyncEnvironmentRequest{
				RequestId: write.ID(), Environment: args[0], LiftHold: liftHold, Actor: write.Approver,
			}
			return syncEnvironment(cmd.Context(), s, &write, request)
		},
	}
	command.Flags().BoolVar(&liftHold, "lift-hold", false, "propose a commit again that was set aside; its layers stay on hold")
	write.Register(command.Flags())
	write.RegisterWait(command.Flags())
	return command
}

// syncView is the answer of `environment sync`.
type syncView struct {
	Generation  uint64            `json:"generation"`
	Outcome     string            `json:"outcome"`
	Message     string            `json:"message"`
	Environment *view.Environment `json:"environment"`
}

func (r syncResult) String() string {
	return [...]string{"Running", "Synced", "AwaitingApproval", "Waiting", "Failed", "Held", "Unreadable"}[r]
}

func syncEnvironment(ctx context.Context, s *cli.Session, write *cli.WriteFlags, request *pb.SyncEnvironmentRequest) error {
	answer, err := pb.NewEnvironmentServiceClient(s).SyncEnvironment(ctx, request)
	if err != nil {
		return err
	}
	if write.Async {
		return printSync(s, syncView{Generation: answer.GetGeneration(), Outcome: syncRunning.String(), Message: "the leader will poll Git now"})
	}
	end, err := untilSynced(ctx, s, request.GetEnvironment(), answer)
	if err != nil {
		return err
	}
	explainSync(ctx, s, end)
	return syncEnded(s, end, answer.GetGeneration(), write.ExitCode)
}

// explainSync prints the reasons that belong to the outcome of a sync.
func explainSync(ctx context.Context, s *cli.Session, end syncEnd) {
	e := end.environment
	switch {
	case end.result == syncDone:
		warnUnreviewed(ctx, s, e)
	case end.result != syncAwaiting && end.result != syncWaiting:
	case e.GetOperation().GetAwaitingApproval():
		printRollbackReasons(ctx, s, e.GetName(), e.GetOperation().GetDeploymentId())
	default:
		printReasons(ctx, s, view.NewDeployment(latestDeployment(e)))
	}
}

// syncEnd is the outcome of a sync.
type syncEnd struct {
	result      syncResult
	message     string
	environment *pb.Environment
}

func untilSynced(ctx context.Context, s *cli.Session, name string, answer *pb.SyncEnvironmentResponse) (syncEnd, error) {
	bounded, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	watching, enough := context.WithCancelCause(bounded)
	defer enough(nil)
	quiet := newQuiet(func() { enough(errQuiet) })
	defer quiet.stop()
	display := s.NewProgress()
	defer display.Close()
	var end syncEnd
	followed := "" // the id of the deployment whose progress is shown until it ends
	err := watchEnvironment(watching, s, name, func(m *pb.WatchEnvironmentsResponse) error {
		end.environment = m.GetEnvironment()
		end.result, end.message = syncOutcome(end.environment, m.GetPollGeneration(), answer.GetGeneration())
		if d := end.environment.GetCurrentDeployment(); d != nil && (inFlight(end.environment) || d.GetId() == followed) {
			followed = d.GetId()
			showDeployment(display, d)
		} else if end.result == syncRunning {
			display.Show([]string{end.message})
		}
		if end.result != syncRunning {
			return cli.ErrSettled
		}
		quiet.observe(nothingMoves(end.environment, m.GetPollGeneration() >= answer.GetGeneration()))
		return nil
	})
	if errors.Is(context.Cause(watching), errQuiet) {
		end.result = syncHeld
		end.message = heldText(end.environment)
		return end, nil
	}
	return end, cli.WatchError(ctx, s, err, end.message)
}

// syncEnded prints the outcome of a sync, and returns the error that decides
// the exit code.
func syncEnded(s *cli.Session, end syncEnd, generation uint64, exitCode bool) error {
	e := view.NewEnvironment(end.environment)
	shown := syncView{Generation: generation, Outcome: end.result.String(), Message: end.message, Environment: &e}
	if end.result != syncDone && end.result != syncAwaiting && end.result != syncWaiting {
		return reportSyncFailure(s, end, shown)
	}
	if err := printSync(s, shown); err != nil {
		return err
	}
	if exitCode && end.result != syncDone {
		return cli.ErrPending
	}
	return nil
}

// reportSyncFailure prints why the newest commit is not served, and what to do about
// it.
func reportSyncFailure(s *cli.Session, end syncEnd, shown syncView) error {
	if s.Structured() {
		if err := printSync(s, shown); err != nil {
			return err
		}
	}
	fmt.Fprintf(s.Err, "Error: %s\n", terminal.Line(end.message))
	if d := end.environment.GetCurrentDeployment(); d.GetCommit() == end.environment.GetLatestCommit() {
		for _, problem := range d.GetProblems() {
			if !strings.Contains(end.message, problem) {
				fmt.Fprintf(s.Err, "  %s\n", terminal.Sanitize(problem))
			}
		}
	}
	switch end.result {
	case syncFailed, syncHeld:
		fmt.Fprintf(s.Err, "It is not retried automatically: fix it with a new commit, or honua environment sync %s --lift-hold\n", end.environment.GetName())
	case syncUnread:
		fmt.Fprintln(s.Err, "What is served stays as it is; polling continues.")
	}
	return cli.ErrReported
}

func printSync(s *cli.Session, shown syncView) error {
	return s.Print(shown, func(w io.Writer) error {
		_, err := fmt.Fprintln(w, terminal.Line(shown.Message))
		return err
	})
}
