package cli

import (
	"slices"

	"github.com/spf13/cobra"
	"github.com/spf13/pflag"
)

// NewGroup returns a command that only contains other commands.
func NewGroup(use, short string, commands ...*cobra.Command) *cobra.Command {
	group := &cobra.Command{
		Use: use, Short: short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error { return cmd.Help() },
	}
	group.AddCommand(commands...)
	return group
}

// Offline declares that a command and its subcommands call no cluster. Of the global flags, their help lists only --output
// and those in `used`. They still accept the others, which a script may pass to every command.
func Offline(command *cobra.Command, used ...string) *cobra.Command {
	command.SetUsageFunc(func(cmd *cobra.Command) error {
		cmd.Root().PersistentFlags().VisitAll(func(flag *pflag.Flag) {
			flag.Hidden = flag.Name != "output" && !slices.Contains(used, flag.Name)
		})
		return cmd.Root().UsageFunc()(cmd)
	})
	return command
}

// RequireFlag marks a flag as required. It panics if there is no such flag, which
// is a mistake in this program.
func RequireFlag(command *cobra.Command, flag string) {
	if err := command.MarkFlagRequired(flag); err != nil {
		panic(err)
	}
}

// annotationChangesCluster is the key in cobra.Command.Annotations that MarkChangesCluster sets.
const annotationChangesCluster = "changesCluster"

// MarkChangesCluster returns the annotations of a command that changes a cluster, but has no --request-id.
func MarkChangesCluster() map[string]string {
	return map[string]string{annotationChangesCluster: "true"}
}

// ChangesCluster reports whether a command changes the cluster that it calls.
func ChangesCluster(cmd *cobra.Command) bool {
	return cmd.Annotations[annotationChangesCluster] != "" || cmd.Flags().Lookup("request-id") != nil
}
