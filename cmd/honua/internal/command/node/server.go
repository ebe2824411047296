package node

import (
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/server"
)

const serverLong = `Runs one node: it takes part in its cluster, serves the layers of the active
configuration over OGC API Features, and answers the gRPC admin API.

FILE is an appsettings.json. An environment variable with double underscores overrides a value, such
as GitOps__Watcher__PollIntervalSeconds=60. honua config check FILE checks both.`

// NewServerCommand returns `honua server`.
func NewServerCommand(s *cli.Session) *cobra.Command {
	var file string
	command := &cobra.Command{
		Use: "server --config FILE", Short: "Run one node", Long: serverLong,
		Args:    cobra.NoArgs,
		Example: "  honua server --config /etc/honua/appsettings.Production.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cli.CheckRunsNodes(cmd.CommandPath()); err != nil {
				return err
			}
			return server.Serve(cmd.Context(), file, s.Err)
		},
	}
	command.Flags().StringVar(&file, "config", "", "the node's appsettings.json")
	_ = command.MarkFlagRequired("config") // the flag was defined one line before
	return command
}
