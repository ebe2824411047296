package deploy

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newCaptureTakeCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var environment string
	command := &cobra.Command{
		Use:   "take [LAYER...] -e ENVIRONMENT",
		Short: "Capture tables now, and wait for the result",
		Long: `Capture the tables of some layers now, or all captured tables of the environment. Run it at the end of each load.
The command returns when each table is served, awaits approval or has failed. It exits with 1 if one has failed.`,
		Example: "  honua capture take -e production\n  honua capture take parcels zoning -e production --exit-code",
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.TakeCapturesRequest{RequestId: write.ID(), Environment: environment, Layers: args, Actor: write.Approver}
			answer, err := pb.NewCaptureServiceClient(s).TakeCaptures(cmd.Context(), request)
			if err != nil {
				return err
			}
			return followTake(cmd.Context(), s, &write, environment, answer)
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment (required)")
	cli.RequireFlag(command, "environment")
	write.Register(command.Flags())
	write.RegisterWait(command.Flags())
	return command
}

func newCaptureApproveCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	request := &pb.ApproveCaptureRequest{}
	command := &cobra.Command{
		Use:   "approve ID",
		Short: "Approve a capture, and wait until it is served",
		Example: `  honua capture approve production-42-3f9a01b
  honua capture approve production-42-3f9a01b --override --reason "the second approver is away"`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := write.CheckOverride(); err != nil {
				return err
			}
			request.RequestId = write.ID()
			request.Id = args[0]
			request.Reason = write.Reason
			request.Approver = write.Approver
			request.Comment = write.Comment
			request.Override = write.Override
			return decideCapture(cmd.Context(), s, &write, func(ctx context.Context) (*pb.Capture, error) {
				answer, err := pb.NewCaptureServiceClient(s).ApproveCapture(ctx, request)
				return answer.GetCapture(), err
			})
		},
	}
	command.Flags().Uint32Var(&request.ExpectedRevision, "revision", 0, "approve only if it has not been compared again (revision in JSON)")
	write.RegisterApproval(command.Flags(), "publish despite missing approvals or a pause")
	return command
}

func newCaptureRejectCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use:     "reject ID --reason WHY",
		Short:   "Reject a waiting capture; only capture take proposes its rows again",
		Example: `  honua capture reject production-42-3f9a01b --reason "half of the load is missing"`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			write.Async = true // the answer is the outcome
			request := &pb.RejectCaptureRequest{RequestId: write.ID(), Id: args[0], Reason: write.Reason, Approver: write.Approver}
			return decideCapture(cmd.Context(), s, &write, func(ctx context.Context) (*pb.Capture, error) {
				answer, err := pb.NewCaptureServiceClient(s).RejectCapture(ctx, request)
				return answer.GetCapture(), err
			})
		},
	}
	write.RequireReason(command)
	write.Register(command.Flags())
	return command
}

const relatedTitle = "These tables share rows with this one, and may still serve the load. Roll them back separately:\n"

func newCaptureRollbackCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	request := &pb.RollbackCaptureRequest{}
	command := &cobra.Command{
		Use:   "rollback LAYER -e ENVIRONMENT --reason WHY",
		Short: "Serve an earlier capture of a layer's table again",
		Long: `Serve an earlier capture of a layer's table again, for all layers of that table. This needs no database, and works
despite a pause. Afterwards, every capture of the table needs approval until one is approved.`,
		Example: `  honua capture rollback parcels -e production --reason "the load swapped two columns"`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request.RequestId = write.ID()
			request.Layer = args[0]
			request.Reason = write.Reason
			request.Actor = write.Approver
			err := decideCapture(cmd.Context(), s, &write, func(ctx context.Context) (*pb.Capture, error) {
				answer, err := pb.NewCaptureServiceClient(s).RollbackCapture(ctx, request)
				cli.PrintLines(s.Err, relatedTitle, "  ", answer.GetRelatedTables())
				return answer.GetCapture(), err
			})
			if err == nil && !write.Async {
				cli.ConfirmWithdrawal(cmd.Context(), s)
			}
			return err
		},
	}
	command.Flags().StringVarP(&request.Environment, "environment", "e", "", "the environment (required)")
	command.Flags().StringVar(&request.FromId, "from", "", "roll back only if this capture is still the published one")
	command.Flags().StringVar(&request.ToId, "to", "", "the capture to serve; by default the last one that gave readers other features")
	cli.RequireFlag(command, "environment")
	write.RequireReason(command)
	write.Register(command.Flags())
	write.RegisterWait(command.Flags())
	return command
}
