package deploy

import (
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

// NewEnvironmentCommand returns `honua environment`.
func NewEnvironmentCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("environment", "Show environments; sync, pause and resume them",
		newEnvironmentListCommand(s),
		withEnvironmentArgument(s, newEnvironmentShowCommand(s)),
		withEnvironmentArgument(s, newEnvironmentHistoryCommand(s)),
		withEnvironmentArgument(s, newEnvironmentDriftCommand(s)),
		withEnvironmentArgument(s, newEnvironmentSyncCommand(s)),
		withEnvironmentArgument(s, newEnvironmentWaitCommand(s)),
		withEnvironmentArgument(s, newEnvironmentPauseCommand(s)),
		withEnvironmentArgument(s, newEnvironmentResumeCommand(s)),
		newEnvironmentEndHoldCommand(s),
		newEnvironmentRepublishCommand(s),
		newEnvironmentImportCommand(s),
		newEnvironmentRemoveCommand(s),
	)
	group.Aliases = []string{"environments", "env"}
	return group
}
