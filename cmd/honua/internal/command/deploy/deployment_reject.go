package deploy

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newDeploymentRejectCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var layers []string
	choice := deploymentChoice{undecided: true}
	command := &cobra.Command{
		Use:     "reject ID | -e ENVIRONMENT --reason WHY",
		Short:   "Reject a deployment that awaits approval; its layers are then on hold",
		Example: `  honua deployment reject production-20261121-143022 --reason "wrong table"`,
		RunE: func(cmd *cobra.Command, args []string) error {
			choice.requestID = write.ID()
			id, err := chosenID(cmd.Context(), s, choice, args, cli.ReadFlags{})
			if err != nil {
				return err
			}
			request := &pb.RejectDeploymentRequest{RequestId: write.ID(), Id: id, Reason: write.Reason, Approver: write.Approver, Layers: layers}
			return endDeployment(cmd.Context(), s, func(ctx context.Context) (decided, error) {
				answer, err := pb.NewDeploymentServiceClient(s).RejectDeployment(ctx, request)
				s.Warn(answer.GetWarnings())
				return decided{answer.GetDeployment(), answer.GetAppliedIndex()}, err
			})
		},
	}
	write.RequireReason(command)
	choice.register(command)
	registerLayers(command, &layers)
	write.Register(command.Flags())
	return command
}

func newDeploymentUnapproveCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use:     "unapprove ID",
		Short:   "Take back your approval of a deployment that has not started",
		Example: `  honua deployment unapprove production-20261121-143022 --reason "I misread the plan"`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.UnapproveDeploymentRequest{RequestId: write.ID(), Id: args[0], Reason: write.Reason, Approver: write.Approver}
			answer, err := pb.NewDeploymentServiceClient(s).UnapproveDeployment(cmd.Context(), request)
			if err != nil {
				return err
			}
			return printDeployment(s, answer.GetDeployment())
		},
	}
	command.Flags().StringVar(&write.Reason, "reason", "", "why")
	write.Register(command.Flags())
	return command
}

func newDeploymentCancelCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var layers []string
	command := &cobra.Command{
		Use:   "cancel ID",
		Short: "Cancel a deployment that has not been activated; its layers are then on hold",
		Long: `Cancel a deployment that has not been activated. That refuses its change: the layers are then on hold, and their next
change needs approval. To deploy it later, pause the environment instead.`,
		Example: `  honua deployment cancel production-20261121-143022 --reason "wrong export"`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.CancelDeploymentRequest{RequestId: write.ID(), Id: args[0], Reason: write.Reason, Actor: write.Approver, Layers: layers}
			return endDeployment(cmd.Context(), s, func(ctx context.Context) (decided, error) {
				answer, err := pb.NewDeploymentServiceClient(s).CancelDeployment(ctx, request)
				s.Warn(answer.GetWarnings())
				return decided{answer.GetDeployment(), answer.GetAppliedIndex()}, err
			})
		},
	}
	command.Flags().StringVar(&write.Reason, "reason", "", "why")
	registerLayers(command, &layers)
	write.Register(command.Flags())
	return command
}
