package deploy

import (
	"cmp"
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentPlanCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var environment, id string
	var exitCode bool
	command := &cobra.Command{
		Use:   "plan [ID | ENVIRONMENT | COMMIT] [-e ENVIRONMENT]",
		Short: "Show what the waiting deployment would change",
		Long: "Show what the waiting deployment would change. With an id or a commit, show the plan of any deployment.\n" +
			"While a rollback awaits approval, its environment and the deployment that it undoes show the plan of that rollback.\n\n" + namingHelp,
		Example:     "  honua deployment plan\n  honua deployment plan production-20261121-143022\n  honua deployment plan -e production -o markdown",
		Args:        cobra.MaximumNArgs(1),
		Annotations: cli.MoreFormats(cli.FormatMarkdown),
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(args) > 0 {
				if cmd.Flags().Changed("id") {
					return &cli.UsageError{Command: cmd, Err: errors.New("name the deployment once: as the argument, or with --id")}
				}
				d, err := findDeployment(cmd.Context(), s, args[0], environment, read)
				if err != nil {
					return err
				}
				if d.GetEnvironment() == args[0] {
					environment = args[0] // as with -e, a deployment that no longer waits has nothing left to change
				} else {
					id = d.GetId()
				}
			}
			answer, err := planOf(cmd.Context(), s, &pb.PlanDeploymentRequest{Environment: environment, Id: id, Consistency: read.Consistency()})
			if err != nil {
				return err
			}
			rollback, err := rollbackInsteadOf(cmd.Context(), s, answer.GetPlan().GetEnvironment(), id, read)
			if err != nil {
				return err
			}
			if rollback != nil {
				return s.PrintPlan(view.NewPlan(rollback.GetPlan()), exitCode)
			}
			plan := view.NewPlan(answer.GetPlan())
			if answer.GetDeployment() == nil && plan.Empty() && !s.Structured() {
				_, err := fmt.Fprintf(s.Out, "No deployment waits in %s, which serves %s.\n", plan.Environment, view.Short(plan.FromCommit))
				return err
			}
			plan.ID = answer.GetDeployment().GetPlanId()
			if err := s.PrintPlan(plan, exitCode); err != nil {
				return err
			}
			if d := view.NewDeployment(answer.GetDeployment()); d.State == "Failed" {
				fmt.Fprintf(s.Err, "%s %s\n", d.ID, terminal.Line(d.Ending()))
			}
			return nil
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment, if there are several")
	command.Flags().StringVar(&id, "id", "", "the deployment, instead of the argument")
	command.Flags().BoolVar(&exitCode, "exit-code", false, "exit with 2 if something changes")
	command.PreRunE = defaultEnvironment(s)
	read.Register(command.Flags())
	return command
}

// rollbackInsteadOf returns the plan of the rollback that awaits approval in an environment, or nil if there is none, or if
// id names another deployment than the one that it undoes.
func rollbackInsteadOf(ctx context.Context, s *cli.Session, environment, id string, read cli.ReadFlags) (*pb.PlanDeploymentResponse, error) {
	answer, err := environmentWith(ctx, s, &pb.GetEnvironmentRequest{Name: environment, Consistency: read.Consistency()})
	e := answer.GetEnvironment()
	if err != nil || !awaitsRollback(e, cmp.Or(id, e.GetActiveDeploymentId())) {
		return nil, err
	}
	op := e.GetOperation()
	fmt.Fprintf(s.Err, "The rollback of %s to %s awaits approval, and this is its plan.\n", op.GetDeploymentId(), op.GetTargetId())
	return requestedRollbackPlan(ctx, s, e)
}

// awaitsRollback reports whether the rollback of a deployment awaits approval.
func awaitsRollback(e *pb.Environment, id string) bool {
	return e.GetOperation().GetAwaitingApproval() && e.GetOperation().GetDeploymentId() == id
}

// requestedRollbackPlan returns the plan of the rollback that awaits approval in an environment.
func requestedRollbackPlan(ctx context.Context, s *cli.Session, e *pb.Environment) (*pb.PlanDeploymentResponse, error) {
	return planOf(ctx, s, &pb.PlanDeploymentRequest{Environment: e.GetName(), Id: e.GetOperation().GetTargetId(), Rollback: true})
}

func planOf(ctx context.Context, s *cli.Session, request *pb.PlanDeploymentRequest) (*pb.PlanDeploymentResponse, error) {
	return pb.NewDeploymentServiceClient(s).PlanDeployment(ctx, request)
}
