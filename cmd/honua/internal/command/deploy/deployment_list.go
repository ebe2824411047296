package deploy

import (
	"cmp"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/view"
)

func newDeploymentListCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var environment string
	var limit uint32
	command := &cobra.Command{
		Use:   "list",
		Short: "List deployments, the newest first",
		Long: `List deployments, one on each line, the newest first.

For the steps that each one went through, run honua deployment history.
For what was served when, including rollbacks and restores, run honua environment history.`,
		Example: "  honua deployment list -e production\n  honua deployment list --limit 0 -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := cli.ListDeployments(cmd.Context(), s, environment, limit, read.Consistency())
			if err != nil {
				return err
			}
			return s.Print(list, func(w io.Writer) error { return deploymentTable(s, w, list.Deployments) })
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "only this environment's")
	command.Flags().Uint32Var(&limit, "limit", 50, "maximum number of rows; 0 shows all")
	read.Register(command.Flags())
	return command
}

func newDeploymentHistoryCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var environment string
	var limit uint32
	command := &cobra.Command{
		Use:   "history [-e ENVIRONMENT]",
		Short: "Show an environment's deployments, with the steps of each",
		Long: `Show an environment's newest deployments, each with its result and the steps that it went through.

For a table with one line for each deployment, run honua deployment list.
For what was served when, including rollbacks and restores, run honua environment history.`,
		Example: "  honua deployment history -e production",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := cli.ListDeployments(cmd.Context(), s, environment, limit, read.Consistency())
			if err != nil {
				return err
			}
			return s.Print(list, func(w io.Writer) error {
				for i, d := range list.Deployments {
					if i > 0 {
						cli.Newline(w)
					}
					deploymentSummary(s, w, d)
					printTransitions(s, w, d)
				}
				return nil
			})
		},
	}
	command.Flags().StringVarP(&environment, "environment", "e", "", "the environment, if there are several")
	command.Flags().Uint32Var(&limit, "limit", 10, "maximum number of rows; 0 shows all")
	command.PreRunE = defaultEnvironment(s)
	read.Register(command.Flags())
	return command
}

func deploymentTable(s *cli.Session, w io.Writer, list []view.Deployment) error {
	const narrow = 7
	t := cli.NewTable(w, s.Columns(narrow, "ID", s.Paint("STATE"), s.Paint("HEALTH"), "COMMIT", "AUTHOR", "STARTED", "MESSAGE",
		"ENVIRONMENT", "PHASE", "SYNC", "RISK", "INITIATED BY", "COMPLETED")...)
	for _, d := range list {
		t.Row(s.Columns(narrow, d.ID, s.Paint(d.StateLabel()), s.Paint(cmp.Or(d.HealthLabel(), "-")), view.Short(d.Commit), cli.Clip(d.Author, 24),
			cli.UTC(d.StartedAt), s.Clip(view.FirstLine(d.Message), 50),
			d.Environment, d.Phase, d.SyncStatus, d.Risk, d.InitiatedBy, cli.UTC(d.CompletedAt))...)
	}
	return t.Flush()
}
