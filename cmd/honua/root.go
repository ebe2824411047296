package main

import (
	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/command/auth"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/command/author"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/command/cluster"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/command/deploy"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/command/node"
)

const rootLong = `Honua GitOps deploys map layers from Git to a Raft cluster, and serves them over OGC API Features.
Each commit is planned and checked before any node serves it. Nodes that lag or are down catch up later.

Try it on this machine:    honua dev --demo
Compare changed map data:  honua diff --open
Publish a file:            honua init . && honua layer add FILE, then commit
See what waits, and why:   honua status
Review and approve it:     honua deployment approve -e ENVIRONMENT
Roll it back:              honua deployment rollback -e ENVIRONMENT --reason WHY

Exit codes: 0 done, 1 error, 2 changes, approval or attention needed (with --exit-code), 3 timed out,
4 denied, 5 no leader, 6 outcome unknown (the error names the request id to retry with).`

// newRootCommand returns the root command with all others.
func newRootCommand(s *cli.Session) *cobra.Command {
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
	root.SetIn(s.In)
	root.SetOut(s.Out)
	root.SetErr(s.Err)
	root.SetFlagErrorFunc(func(cmd *cobra.Command, err error) error { return &cli.UsageError{Command: cmd, Err: err} })
	s.Flags.Register(root.PersistentFlags())
	root.PersistentPreRunE = func(cmd *cobra.Command, _ []string) error {
		if err := s.CheckFormat(cmd); err != nil {
			return err
		}
		return s.GuardContext(cmd)
	}
	root.AddGroup(
		&cobra.Group{ID: groupRun, Title: "Run:"},
		&cobra.Group{ID: groupCompare, Title: "Compare changes:"},
		&cobra.Group{ID: groupOperate, Title: "Operate a cluster:"},
		&cobra.Group{ID: groupAuthor, Title: "Write configuration:"},
	)
	root.AddCommand(grouped(groupRun,
		cli.Offline(node.NewServerCommand(s)),
		cli.Offline(node.NewNodeCommand(s)),
		cli.Offline(node.NewDevCommand(s)),
		cli.Offline(node.NewHealthCommand(s), "ca", "timeout"),
		cli.Offline(node.NewConfigCommand(s)),
		cli.Offline(auth.NewTLSCommand(s)),
	)...)
	root.AddCommand(grouped(groupCompare,
		cli.Offline(author.NewDiffCommand(s)),
		cli.Offline(author.NewPlanCommand(s)),
	)...)
	root.AddCommand(grouped(groupOperate,
		deploy.NewStatusCommand(s),
		deploy.NewDeploymentCommand(s),
		deploy.NewEnvironmentCommand(s),
		deploy.NewCaptureCommand(s),
		cluster.NewClusterCommand(s),
		deploy.NewUICommand(s),
		deploy.NewNotificationCommand(s),
		deploy.NewAuditCommand(s),
		cluster.NewSettingsCommand(s),
		cluster.NewDataCommand(s),
		cluster.NewDebugCommand(s),
		auth.NewTokenCommand(s),
		auth.NewLoginCommand(s),
		auth.NewLogoutCommand(s),
		auth.NewWhoamiCommand(s),
		auth.NewContextCommand(s),
	)...)
	root.AddCommand(grouped(groupAuthor,
		cli.Offline(author.NewInitCommand(s)),
		cli.Offline(author.NewLayerCommand(s)),
		cli.Offline(author.NewValidateCommand(s)),
		cli.Offline(author.NewSchemaCommand(s)),
	)...)
	root.AddCommand(node.WorkerCommands()...)
	addVersion(root, s)
	for _, command := range root.Commands() {
		complete := author.CompleteEnvironments
		if command.GroupID == groupOperate {
			complete = s.CompleteEnvironments
		}
		cli.CompleteFlag(command, "environment", complete)
	}
	cli.AcceptDays(root)
	cli.ExplainUsage(root)
	cli.PlainSwitches(root)
	return root
}

// These are the groups in the help of the root command.
const (
	groupRun     = "run"
	groupCompare = "compare"
	groupOperate = "operate"
	groupAuthor  = "author"
)

func grouped(id string, commands ...*cobra.Command) []*cobra.Command {
	for _, command := range commands {
		command.GroupID = id
	}
	return commands
}
