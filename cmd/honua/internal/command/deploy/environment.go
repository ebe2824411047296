package deploy

import (
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
)

// NewEnvironmentCommand returns `honua environment`.
func NewEnvironmentCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("environment", "Show environments; sync, pause and resume them",
		newEnvironmentListCommand(s),
		newEnvironmentShowCommand(s),
		newEnvironmentHistoryCommand(s),
		newEnvironmentDriftCommand(s),
		newEnvironmentSyncCommand(s),
		newEnvironmentWaitCommand(s),
		newEnvironmentPauseCommand(s),
		newEnvironmentResumeCommand(s),
		newEnvironmentImportCommand(s),
	)
	group.Aliases = []string{"environments", "env"}
	return group
}
