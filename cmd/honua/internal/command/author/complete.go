package author

import (
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/gitsync"
)

// CompleteEnvironments offers the environments of the configuration in the working directory, if there is one.
func CompleteEnvironments(_ *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
	names, _ := gitsync.ListEnvironments(".")
	return cli.Offer(names, prefix)
}
