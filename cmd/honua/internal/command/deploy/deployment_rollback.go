package deploy

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

func newDeploymentRollbackCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var environment, to string
	var dryRun bool
	command := &cobra.Command{
		Use:   "rollback -e ENVIRONMENT --reason WHY",
		Short: "Roll back to an earlier deployment, and wait until it is served",
		Long: `Roll back to an earlier completed deployment, and wait until it is served. Without --to, the target is the newest
earlier deployment that was not itself rolled back. The current deployment's files are then on hold: they are not
deployed again until someone retries that deployment or syncs with --lift-hold.`,
		Example: `  honua deployment rollback -e production --dry-run
  honua deployment rollback -e production --reason "tiles are empty"
  honua deployment rollback -e production --to production-20261120-091500 --reason "tiles are empty"`,
		Args: func(cmd *cobra.Command, args []string) error {
			if !dryRun {
				cli.RequireFlag(cmd, "reason")
			}
			return cobra.NoArgs(cmd, args)
		},
		RunE: func(cmd *cobra.Command, _ []string) error {
			if dryRun {
				return rollbackDryRun(cmd.Context(), s, environment, to)
			}
			request := &pb.RollbackDeploymentRequest{
				RequestId: write.ID(), Environment: environment, ToId: to, Reason: write.Reason, Actor: write.Approver,
			}
			return rollback(cmd.Context(), s, &write, request)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment (required)")
	command.Flags().StringVar(&to, "to", "", "the deployment to go back to")
	command.Flags().StringVar(&write.Reason, "reason", "", "why (required)")
	cli.RequireFlag(command, "environment")
	command.Flags().BoolVar(&dryRun, "dry-run", false, "print the plan, and change nothing; needs no reason")
	write.Register(command.Flags())
	write.RegisterWait(command.Flags())
	return command
}

// rollbackPlanWait is how long a rollback waits for its plan. Comparing large files must not delay an emergency.
const rollbackPlanWait = 3 * time.Second

func rollbackDryRun(ctx context.Context, s *cli.Session, environment, to string) error {
	if err := s.CheckFormat(cli.FormatMarkdown); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	plan, err := rollbackPlan(ctx, s, environment, to)
	if err != nil {
		return err
	}
	return s.PrintPlan(plan, false)
}

// rollbackPlan returns what a rollback would change, and names its target.
func rollbackPlan(ctx context.Context, s *cli.Session, environment, to string) (catalog.Plan, error) {
	c, err := s.Client()
	if err != nil {
		return catalog.Plan{}, err
	}
	answer, err := c.Deployments().PlanDeployment(ctx, &pb.PlanDeploymentRequest{Environment: environment, Id: to, Rollback: true})
	if err != nil {
		return catalog.Plan{}, err
	}
	if !answer.GetRollback() {
		return catalog.Plan{}, errors.New("this node does not plan rollbacks: upgrade it")
	}
	if target := answer.GetDeployment(); !s.Structured() {
		fmt.Fprintf(s.Err, "Back to %s: %s\n", target.GetId(), terminal.Sanitize(view.FirstLine(target.GetMessage())))
	}
	return view.NewPlan(answer.GetPlan()), nil
}

func rollback(ctx context.Context, s *cli.Session, write *cli.WriteFlags, request *pb.RollbackDeploymentRequest) error {
	if err := s.CheckFormat(); err != nil {
		return err
	}
	if !s.Structured() {
		brief, cancel := context.WithTimeout(ctx, rollbackPlanWait)
		if plan, err := rollbackPlan(brief, s, request.GetEnvironment(), request.GetToId()); err == nil { // else the rollback says what is wrong
			_ = catalog.WriteText(s.Err, plan)
		}
		cancel()
	}
	var answer *pb.RollbackDeploymentResponse
	err := s.Call(ctx, func(ctx context.Context, c *client.Client) (err error) {
		answer, err = c.Deployments().RollbackDeployment(ctx, request)
		return err
	})
	if err != nil {
		return err
	}
	if !write.Async {
		if err := untilRolledBack(ctx, s, request.GetEnvironment(), answer); err != nil {
			return err
		}
	}
	target, err := getDeployment(ctx, s, answer.GetTargetId(), pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil {
		return err
	}
	return deploymentOutcome(s, target, write.ExitCode, true)
}

// untilRolledBack waits until the rollback has ended or needs an approval.
func untilRolledBack(ctx context.Context, s *cli.Session, environment string, answer *pb.RollbackDeploymentResponse) error {
	bounded, cancel := context.WithTimeout(ctx, s.Flags.ForOutcome())
	defer cancel()
	display := s.NewProgress()
	defer display.Close()
	target, state := answer.GetTargetId(), ""
	err := watchEnvironment(bounded, s, environment, func(m *pb.WatchEnvironmentsResponse) error {
		e := m.GetEnvironment()
		state = fmt.Sprintf("rolling back %s to %s", environment, target)
		display.Show(rollbackLines(state, e, answer.GetOperationId()))
		done, err := rolledBack(e, answer)
		if done && err == nil {
			return cli.ErrSettled
		}
		return err
	})
	return cli.WatchError(ctx, s, err, state)
}

// rollbackLines returns a line for the rollback, and one for each node below
// it.
func rollbackLines(head string, e *pb.Environment, operation uint64) []string {
	op := e.GetOperation()
	if op.GetId() != operation || op.GetAwaitingApproval() {
		return []string{head}
	}
	if phase := view.Name(op.GetPhase()); phase != "" {
		head += " / " + phase
	}
	return append([]string{head}, nodeLines(view.NewDeployment(e.GetCurrentDeployment()).Nodes, 0)...)
}

// rolledBack reports whether a rollback that the cluster accepted has ended,
// and how.
func rolledBack(e *pb.Environment, answer *pb.RollbackDeploymentResponse) (done bool, err error) {
	if op := e.GetOperation(); op.GetId() == answer.GetOperationId() {
		if op.GetAwaitingApproval() {
			return true, fmt.Errorf("the rollback awaits approval: honua deployment approve %s", answer.GetDeployment().GetId())
		}
		return false, nil
	}
	outcome := e.GetLastOutcome()
	switch {
	case outcome.GetOperationId() < answer.GetOperationId():
		return false, nil
	case outcome.GetOperationId() == answer.GetOperationId() && !outcome.GetOk():
		return true, errors.New("the rollback failed: " + outcome.GetMessage())
	default:
		return true, nil
	}
}
