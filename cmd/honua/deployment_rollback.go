package main

import (
	"context"
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentRollbackCommand(s *session) *cobra.Command {
	var write writeFlags
	var environment, to string
	command := &cobra.Command{
		Use:   "rollback -e ENVIRONMENT --reason WHY",
		Short: "Activate an earlier completed deployment again, and wait until it is served",
		Long: `Activate an earlier completed deployment again, and wait until it is served. Without --to, this is
the deployment that was active before. The files of the present deployment are then on hold: they are not
deployed again until somebody retries the deployment, or uses --lift-hold.`,
		Example: `  honua deployment rollback -e production --reason "tiles are empty"
  honua deployment rollback -e production --to production-20261120-091500 --reason "tiles are empty"`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			request := &pb.RollbackDeploymentRequest{
				RequestId: write.id(), Environment: environment, ToId: to, Reason: write.reason, Actor: write.approver,
			}
			return s.rollback(cmd.Context(), &write, request)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment (required)")
	command.Flags().StringVar(&to, "to", "", "the deployment to go back to")
	command.Flags().StringVar(&write.reason, "reason", "", "why (required)")
	required(command, "environment")
	required(command, "reason")
	write.register(command.Flags())
	write.waits(command.Flags())
	return command
}

func (s *session) rollback(ctx context.Context, write *writeFlags, request *pb.RollbackDeploymentRequest) error {
	if err := s.checkFormat(); err != nil {
		return err
	}
	var answer *pb.RollbackDeploymentResponse
	err := s.call(ctx, func(ctx context.Context, c *client.Client) (err error) {
		answer, err = c.Deployments().RollbackDeployment(ctx, request)
		return err
	})
	if err != nil {
		return err
	}
	if !write.async {
		if err := s.untilRolledBack(ctx, request.GetEnvironment(), answer); err != nil {
			return err
		}
	}
	target, err := s.deployment(ctx, answer.GetTargetId(), pb.Consistency_CONSISTENCY_UNSPECIFIED)
	if err != nil {
		return err
	}
	return s.deploymentOutcome(target, write.exitCode, true)
}

// untilRolledBack waits until the rollback has ended or needs an approval.
func (s *session) untilRolledBack(ctx context.Context, environment string, answer *pb.RollbackDeploymentResponse) error {
	bounded, cancel := context.WithTimeout(ctx, s.flags.forOutcome())
	defer cancel()
	display := s.newProgress()
	defer display.close()
	target, state := answer.GetTargetId(), ""
	err := s.watchEnvironment(bounded, environment, func(m *pb.WatchEnvironmentsResponse) error {
		e := m.GetEnvironment()
		state = fmt.Sprintf("rolling back %s to %s", environment, target)
		display.show(rollbackLines(state, e, answer.GetOperationId()))
		done, err := rolledBack(e, answer)
		if done && err == nil {
			return errSettled
		}
		return err
	})
	return s.watched(ctx, err, state)
}

// rollbackLines returns a line for the rollback, and one for each node below
// it.
func rollbackLines(head string, e *pb.Environment, operation uint64) []string {
	op := e.GetOperation()
	if op.GetId() != operation || op.GetAwaitingApproval() {
		return []string{head}
	}
	return append([]string{head + " / " + view.Name(op.GetPhase())}, nodeLines(view.NewDeployment(e.GetCurrentDeployment()).Nodes, 0)...)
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
