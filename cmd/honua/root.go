package main

import (
	"github.com/spf13/cobra"
)

const rootLong = `Honua GitOps deploys map layers from Git to a Raft cluster, and serves them over OGC API Features.
Each commit is checked, planned and published on all nodes together, or on none.

Try it on this machine:   honua dev
Look at a cluster:        honua status
Create a repository:      honua init my-config
Publish a file:           honua layer add FILE

Exit codes: 0 done, 1 error, 2 changes, approval or attention needed (with --exit-code), 3 timed out,
4 denied, 5 no leader, 6 outcome unknown (the error names the request id to retry with).`

// newRootCommand returns the root command with all others.
func newRootCommand(s *session) *cobra.Command {
	root := &cobra.Command{
		Use:               "honua",
		Short:             "Configuration from Git for a cluster of geospatial servers",
		Long:              rootLong,
		SilenceErrors:     true,
		SilenceUsage:      true,
		CompletionOptions: cobra.CompletionOptions{HiddenDefaultCmd: false},
		Args:              cobra.NoArgs,
		RunE:              func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	root.SetIn(s.in)
	root.SetOut(s.out)
	root.SetErr(s.err)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return &usageError{cmd, err} })
	s.flags.register(root.PersistentFlags())
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error { return s.guardContext(cmd) }
	root.AddGroup(
		&cobra.Group{ID: groupRun, Title: "Run:"},
		&cobra.Group{ID: groupOperate, Title: "Operate a cluster:"},
		&cobra.Group{ID: groupAuthor, Title: "Write configuration:"},
	)
	root.AddCommand(grouped(groupRun,
		newServerCommand(s),
		newDevCommand(s),
		newHealthCommand(s),
		newConfigCommand(s),
		newTLSCommand(s),
	)...)
	root.AddCommand(grouped(groupOperate,
		newStatusCommand(s),
		newUICommand(s),
		newDeploymentCommand(s),
		newEnvironmentCommand(s),
		newNotificationCommand(s),
		newAuditCommand(s),
		newClusterCommand(s),
		newSettingsCommand(s),
		newDataCommand(s),
		newDebugCommand(s),
		newTokenCommand(s),
		newLoginCommand(s),
		newLogoutCommand(s),
		newWhoamiCommand(s),
		newContextCommand(s),
	)...)
	root.AddCommand(grouped(groupAuthor,
		newInitCommand(s),
		newLayerCommand(s),
		newValidateCommand(s),
		newPlanCommand(s),
		newSchemaCommand(s),
	)...)
	root.AddCommand(workerCommands()...)
	root.AddCommand(newVersionCommand(s))
	explainUsage(root)
	return root
}

// These are the groups in the help of the root command.
const (
	groupRun     = "run"
	groupOperate = "operate"
	groupAuthor  = "author"
)

func grouped(id string, commands ...*cobra.Command) []*cobra.Command {
	for _, command := range commands {
		command.GroupID = id
	}
	return commands
}

// newGroup returns a command that only contains other commands.
func newGroup(use, short string, commands ...*cobra.Command) *cobra.Command {
	group := &cobra.Command{
		Use: use, Short: short, Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, args []string) error { return cmd.Help() },
	}
	group.AddCommand(commands...)
	return group
}
