package deploy

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// overrideEffect is what --override does to a deployment.
const overrideEffect = "start despite missing approvals, a gate, the deployment window or a pause"

func newDeploymentApproveCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var choice deploymentChoice
	var accepted acceptance
	command := &cobra.Command{
		Use:   "approve ID | -e ENVIRONMENT",
		Short: "Approve a deployment, and wait until it is done",
		Long: `Approve a deployment, and wait for its outcome. With -e, the command prints the plan of the deployment that awaits
approval in that environment, and asks for confirmation. Without a terminal, -e needs --commit or --plan, so that a
script cannot approve a commit that arrived a second ago.

Some reasons are explicit, such as a layer that is on hold. A terminal shows them, and asks. Without one, the approval
or override is refused unless --accept names the key of each.

To approve a rollback, name the deployment that it undoes. An approval with --commit or --plan never counts for it.`,
		Example: `  honua deployment approve -e production
  honua deployment approve production-20261121-143022
  honua deployment approve production-20261121-143022 --override --reason "fixes the outage"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := write.CheckOverride(); err != nil {
				return err
			}
			request := &pb.ApproveDeploymentRequest{
				Comment: write.Comment, ExpectedCommit: choice.commit, ExpectedPlanId: choice.plan,
				Override: write.Override, Reason: write.Reason, Approver: write.Approver,
			}
			choice.undecided = !write.Override
			choice.requestID = write.ID()
			if len(args) > 0 {
				request.Id = args[0]
			} else if err := chooseApproval(cmd.Context(), s, choice, request, &accepted); err != nil {
				return err
			}
			if err := accepted.ask(cmd.Context(), s, request.GetId(), "Approve "+request.GetId()+"?"); err != nil {
				return err
			}
			request.AcceptedKeys = accepted.keys
			request.RequestId = write.ID()
			return approve(cmd.Context(), s, &write, request)
		},
	}
	command.Flags().StringVar(&choice.commit, "commit", "", "approve only if the deployment is of this commit (40 digits; with -e, 7 are enough)")
	command.Flags().StringVar(&choice.plan, "plan", "", "approve only if this is still its plan (planId in JSON)")
	choice.register(command)
	accepted.register(command)
	write.RegisterApproval(command.Flags(), overrideEffect)
	return command
}

// approve sends an approval, and follows the deployment or the rollback that it was for.
func approve(ctx context.Context, s *cli.Session, write *cli.WriteFlags, request *pb.ApproveDeploymentRequest) error {
	answer, err := pb.NewDeploymentServiceClient(s).ApproveDeployment(ctx, request)
	if err != nil {
		return err
	}
	after := decided{answer.GetDeployment(), answer.GetAppliedIndex()}
	if answer.GetRollbackOperationId() == 0 {
		return followDeployment(ctx, s, write, after)
	}
	err = followRollback(ctx, s, write, &pb.RollbackDeploymentResponse{
		Deployment: answer.GetDeployment(), TargetId: answer.GetRollbackTargetId(), OperationId: answer.GetRollbackOperationId(),
	})
	if errors.Is(err, errRollbackAwaitsApproval) { // the approval counts, so this is no failure
		d := answer.GetDeployment()
		fmt.Fprintf(s.Err, "%d of %d approvals; %v\n", len(d.GetApprovals()), d.GetRequiredApprovers(), err)
		if s.Structured() {
			return printDeployment(s, d)
		}
		return nil
	}
	return err
}

// chooseApproval makes a request name the deployment that waits in an environment, and what the person has seen of it.
func chooseApproval(ctx context.Context, s *cli.Session, choice deploymentChoice, request *pb.ApproveDeploymentRequest, accepted *acceptance) error {
	if choice.commit != "" && len(choice.commit) < 7 {
		return errors.New("--commit needs at least 7 digits")
	}
	first, wasRollback, err := decidedBefore(ctx, s, choice)
	if err != nil {
		return err
	}
	if wasRollback && choice.commit == "" {
		request.Id = first.GetId()
		return nil
	}
	if first != nil {
		request.Id = first.GetId()
		request.ExpectedCommit = first.GetCommit()
		if choice.commit == "" && choice.plan == "" { // the plan was confirmed at a terminal
			request.ExpectedPlanId = first.GetPlanId()
		}
		return nil
	}
	d, e, err := waitingDeployment(ctx, s, choice, cli.ReadFlags{})
	if err != nil {
		return err
	}
	request.Id = d.GetId()
	isRollback := awaitsRollback(e, d.GetId())
	if !isRollback {
		request.ExpectedCommit = d.GetCommit()
	}
	switch {
	case choice.commit != "" || choice.plan != "":
		return nil
	case !s.Interactive && isRollback:
		return fmt.Errorf("a rollback waits in %s; without a terminal, name it: honua deployment approve %s", e.GetName(), d.GetId())
	case !s.Interactive:
		return listWaiting(s, "without a terminal, -e needs --commit or --plan", []*pb.Deployment{d})
	}
	var answer *pb.PlanDeploymentResponse
	question := "Approve " + d.GetId() + "?"
	if isRollback {
		question = "Approve the rollback to " + e.GetOperation().GetTargetId() + "?"
		answer, err = requestedRollbackPlan(ctx, s, e)
	} else {
		answer, err = planOf(ctx, s, &pb.PlanDeploymentRequest{Id: d.GetId()})
	}
	if err != nil {
		return err
	}
	if err := s.WritePlan(s.Err, view.NewPlan(answer.GetPlan())); err != nil {
		return err
	}
	cli.Newline(s.Err)
	beforeApproval(s.Err, view.NewDeployment(answer.GetDeployment()))
	if err := accepted.confirm(s, answer.GetDeployment(), question); err != nil {
		return err
	}
	if !isRollback {
		request.ExpectedPlanId = answer.GetDeployment().GetPlanId()
	}
	return nil
}

func newDeploymentRetryCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var accepted acceptance
	command := &cobra.Command{
		Use:     "retry ID",
		Short:   "Retry a failed or rolled-back deployment, and wait for its outcome",
		Example: "  honua deployment retry production-20261121-143022",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := write.CheckOverride(); err != nil {
				return err
			}
			if write.Override {
				if err := accepted.ask(cmd.Context(), s, args[0], "Start "+args[0]+" now?"); err != nil {
					return err
				}
			} else if len(accepted.keys) > 0 {
				return errors.New("--accept needs --override; without it, retry first, and then approve")
			}
			request := &pb.RetryDeploymentRequest{
				RequestId: write.ID(), Id: args[0], Override: write.Override, Reason: write.Reason, Actor: write.Approver,
				AcceptedKeys: accepted.keys,
			}
			return decide(cmd.Context(), s, &write, func(ctx context.Context) (decided, error) {
				answer, err := pb.NewDeploymentServiceClient(s).RetryDeployment(ctx, request)
				return decided{answer.GetDeployment(), answer.GetAppliedIndex()}, err
			})
		},
	}
	write.RegisterOverride(command.Flags(), overrideEffect)
	accepted.register(command)
	write.Register(command.Flags())
	write.RegisterWait(command.Flags())
	return command
}
