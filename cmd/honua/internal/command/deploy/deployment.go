package deploy

import (
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

// NewDeploymentCommand returns `honua deployment`.
func NewDeploymentCommand(s *cli.Session) *cobra.Command {
	withID := func(command *cobra.Command) *cobra.Command {
		cli.CompleteArgument(command, s.CompleteDeployments)
		return command
	}
	group := cli.NewGroup("deployment", "Show deployments; approve, reject and roll them back",
		newDeploymentListCommand(s),
		withID(newDeploymentShowCommand(s)),
		newDeploymentHistoryCommand(s),
		withID(newDeploymentWatchCommand(s)),
		withID(newDeploymentPlanCommand(s)),
		withID(newDeploymentApproveCommand(s)),
		withID(newDeploymentUnapproveCommand(s)),
		withID(newDeploymentRejectCommand(s)),
		withID(newDeploymentCancelCommand(s)),
		withID(newDeploymentRetryCommand(s)),
		newDeploymentRollbackCommand(s),
		newDeploymentTestCommand(s),
	)
	group.Aliases = []string{"deployments", "deploy"}
	for _, flag := range []string{"id", "from", "to"} {
		cli.CompleteFlag(group, flag, s.CompleteDeployments)
	}
	return group
}
