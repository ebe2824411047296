package deploy

import (
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

// NewDeploymentCommand returns `honua deployment`.
func NewDeploymentCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("deployment", "Show deployments; approve, reject and roll them back",
		newDeploymentListCommand(s),
		newDeploymentShowCommand(s),
		newDeploymentHistoryCommand(s),
		newDeploymentWatchCommand(s),
		newDeploymentPlanCommand(s),
		newDeploymentApproveCommand(s),
		newDeploymentRejectCommand(s),
		newDeploymentCancelCommand(s),
		newDeploymentRetryCommand(s),
		newDeploymentRollbackCommand(s),
	)
	group.Aliases = []string{"deployments", "deploy"}
	return group
}
