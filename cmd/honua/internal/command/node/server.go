package node

import (
	"context"
	"errors"
	"os"
	"os/signal"
	"slices"
	"strings"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/server"
	"github.com/honua-io/honua-gitops/internal/platform/logging"
)

const serverLong = `Runs one node: it takes part in its cluster, serves the layers of the active
configuration over OGC API Features, and answers the gRPC admin API.

FILE is an appsettings.json. An environment variable with double underscores overrides a value, such
as GitOps__Watcher__PollIntervalSeconds=60. honua config check FILE checks both.`

// NewServerCommand returns `honua server`.
func NewServerCommand(s *cli.Session) *cobra.Command {
	var file string
	var dev bool
	command := &cobra.Command{
		Use: "server --config FILE", Short: "Run one node", Long: serverLong,
		Args:    cobra.NoArgs,
		Example: "  honua server --config /etc/honua/appsettings.Production.json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := cli.CheckRunsNodes(cmd.CommandPath()); err != nil {
				return err
			}
			return serve(cmd.Context(), s, file, dev)
		},
	}
	command.Flags().StringVar(&file, "config", "", "the node's appsettings.json")
	_ = command.MarkFlagRequired("config") // the flag was defined one line before
	command.Flags().BoolVar(&dev, "dev", false, "for 'honua dev': previews are open, and only pages on loopback can read them")
	command.Flags().Lookup("dev").Hidden = true
	return command
}

// serve runs a node. If the node exits with an error, serve prints the error through the non-blocking log buffer. A
// direct write to stderr could block for ever, for example on a full pipe, and keep the process from exiting.
func serve(ctx context.Context, s *cli.Session, file string, dev bool) error {
	log := logging.NewBuffer(s.Err)
	defer log.Flush(server.LastWords)
	s.Err = log
	err := server.Serve(ctx, file, dev, log)
	if err == nil {
		return nil
	}
	s.Report(err)
	return errors.Join(err, cli.ErrReported)
}

// CatchSignals keeps SIGHUP and SIGPIPE from ever terminating the process, if the command is `honua server --config`.
// It uses signal.Notify rather than signal.Ignore, because child processes inherit ignored signals.
func CatchSignals(args []string) {
	if slices.Contains(args, "server") && slices.ContainsFunc(args, func(arg string) bool { return strings.HasPrefix(arg, "--config") }) {
		signal.Notify(make(chan os.Signal, 1), syscall.SIGHUP, syscall.SIGPIPE)
	}
}
