package deploy

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// removedEnvironment is the answer of `environment remove`.
type removedEnvironment struct {
	Environment  string `json:"environment"`
	AppliedIndex uint64 `json:"appliedIndex"`
}

func newEnvironmentRemoveCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use:   "remove NAME",
		Short: "Stop serving a retired environment",
		Long: `Stop serving an environment that the settings no longer name, and delete its versions and deployments. Its audit records
stay, and a restore does not bring it back. A node that is offline stops serving it once it has caught up.`,
		Example: `  honua environment remove staging --reason "no longer needed"`,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.RemoveEnvironmentRequest{RequestId: write.ID(), Environment: args[0], Reason: write.Reason, Actor: write.Approver}
			answer, err := pb.NewRetirementServiceClient(s).RemoveEnvironment(cmd.Context(), request)
			if err != nil {
				return err
			}
			shown := removedEnvironment{Environment: args[0], AppliedIndex: answer.GetAppliedIndex()}
			return s.Print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "%s is removed: the nodes stop serving it\n", shown.Environment)
				return err
			})
		},
	}
	command.Flags().StringVar(&write.Reason, "reason", "", "why, for the record")
	write.Register(command.Flags())
	return command
}
