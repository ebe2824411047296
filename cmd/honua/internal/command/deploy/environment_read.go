package deploy

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/health"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newEnvironmentListCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use:     "list",
		Short:   "List environments",
		Example: "  honua environment list\n  honua environment list -o wide",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			list, err := cli.ListEnvironments(cmd.Context(), s, read.Consistency())
			if err != nil {
				return err
			}
			return s.Print(list, func(w io.Writer) error {
				freezeLines(w, list.Freezes)
				err := environmentTable(s, w, list.Environments)
				for _, e := range list.RetiredEnvironments {
					fmt.Fprintf(s.Err, "%s %s\n", e.Name, health.EnvironmentRetired.With(e.Name))
				}
				return err
			})
		},
	}
	read.Register(command.Flags())
	return command
}

func environmentTable(s *cli.Session, w io.Writer, list []view.Environment) error {
	const narrow = 7
	t := cli.NewTable(w, s.Columns(narrow, "NAME", s.Paint("HEALTH"), s.Paint("SYNC"), "DEPLOYED", "LATEST", "DEPLOYMENT", "POLLED",
		"BRANCH", "ACTIVATION", "DIGEST", "HOLDS", "PAUSED")...)
	for _, e := range list {
		t.Row(s.Columns(narrow, e.Name, s.Paint(e.Health), s.Paint(e.SyncStatus), view.Short(e.DeployedCommit),
			view.Short(e.LatestCommit), e.ActiveDeploymentID, cli.UTC(e.LastUpdated),
			e.Branch, cli.Number(e.ActivationIndex), view.Short(e.ActiveDigest), cli.Number(uint64(len(e.Holds))), cli.YesNo(e.Pause != nil))...)
	}
	return t.Flush()
}

func freezeLines(w io.Writer, freezes []view.Pause) {
	for _, freeze := range freezes {
		fmt.Fprintf(w, "All environments are paused%s\n\n", pauseText(freeze))
	}
}

func pauseText(p view.Pause) string {
	text := fmt.Sprintf(" by %s since %s: %s", terminal.Line(p.Actor), cli.UTC(p.Since), terminal.Line(p.Reason))
	if p.Until != nil {
		text += ", until " + cli.UTC(p.Until)
	}
	return text
}

func newEnvironmentShowCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use:   "show ENVIRONMENT",
		Short: "Show one environment: what it serves, on which nodes, and what newer commits wait for",
		Long: `Show what an environment serves, on which nodes, what newer commits are waiting for, and the policy in effect. With
-o json or yaml, it also shows the effective configuration: each server setting and data source, with the file and
line that set it and the value that it overrides. The table omits defaults.`,
		Example: "  honua environment show production\n  honua environment show production -o json",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			answer, err := environmentWith(cmd.Context(), s, &pb.GetEnvironmentRequest{
				Name: args[0], Consistency: read.Consistency(), IncludeConfiguration: true,
			})
			if err != nil {
				return err
			}
			e := shownEnvironment{view.NewEnvironment(answer.GetEnvironment()), view.NewConfiguration(answer.GetConfiguration())}
			return s.Print(e, func(w io.Writer) error {
				freezeLines(w, view.NewEnvironmentList(nil, answer.GetFreeze(), 0).Freezes)
				why := explain(cmd.Context(), s, read, undecided(e.Environment)...)
				if err := environmentDetails(s, w, e.Environment, why); err != nil {
					return err
				}
				if err := policyTable(w, e.Policy); err != nil {
					return err
				}
				return configurationTable(s, w, e.Configuration)
			})
		},
	}
	read.Register(command.Flags())
	return command
}

// undecided returns the deployments of an environment for which an approval may be suggested.
func undecided(e view.Environment) []view.Deployment {
	if e.CurrentDeployment == nil {
		return e.Waiting
	}
	return append(slices.Clip(e.Waiting), *e.CurrentDeployment)
}

// shownEnvironment is the answer of `environment show`.
type shownEnvironment struct {
	view.Environment
	Configuration *view.Configuration `json:"configuration"`
}

// policyTable prints the policy in effect, if the node reports it.
func policyTable(w io.Writer, p *view.EffectivePolicy) error {
	if p == nil {
		return nil
	}
	rules, err := p.Flat()
	if err != nil {
		return err
	}
	fmt.Fprintf(w, "\nThe policy in effect comes from %s.\n", terminal.Line(p.Origin()))
	if p.Retained {
		fmt.Fprintln(w, "A rollback retained it, and it stays until the next deployment.")
	}
	t := cli.NewTable(w, "POLICY", "VALUE")
	for _, rule := range rules {
		t.Row(terminal.Line(rule.Key), terminal.Line(rule.Value))
	}
	return t.Flush()
}

// configurationTable prints the settings that are in a file. The JSON output
// also has the defaults.
func configurationTable(s *cli.Session, w io.Writer, c *view.Configuration) error {
	if c == nil {
		return nil
	}
	cli.Newline(w)
	t := cli.NewTable(w, "CONFIGURATION", "VALUE", "FROM", "OVERRIDES")
	for _, setting := range c.Settings {
		if setting.Source != "" {
			t.Row(terminal.Line(setting.Name), s.Clip(string(setting.Value), 40), terminal.Line(setting.Source), terminal.Line(setting.Overrides))
		}
	}
	for _, source := range c.DataSources {
		t.Row("data source "+terminal.Line(source.ID), terminal.Line(source.Type), terminal.Line(source.Source), terminal.Line(source.Overrides))
	}
	return t.Flush()
}

func environmentDetails(s *cli.Session, w io.Writer, e view.Environment, why explanations) error {
	fmt.Fprintf(w, "%s  %s  %s\n", e.Name, s.Paint(e.Health), s.Paint(e.SyncStatus))
	cli.PrintField(w, "Health", e.HealthMessage)
	for _, finding := range e.RowFindings {
		cli.PrintField(w, "Rows", finding.Message)
	}
	cli.PrintField(w, "Branch", e.Branch)
	cli.PrintField(w, "Deployed", view.Short(e.DeployedCommit))
	cli.PrintField(w, "Latest", view.Short(e.LatestCommit))
	if e.Planning != nil {
		cli.PrintField(w, "In progress", e.Planning.Description)
	}
	cli.PrintField(w, "Digest", e.ActiveDigest)
	cli.PrintField(w, "Deployment", e.ActiveDeploymentID)
	cli.PrintField(w, "Polled", cli.UTC(e.LastUpdated))
	cli.PrintField(w, "Poll error", e.PollError)
	cli.PrintField(w, "Kept private", strings.Join(e.KeptPrivate, ", "))
	for _, withheld := range e.Withheld {
		cli.PrintField(w, "Withheld", strings.TrimSuffix(withheld.Layer+": "+strings.Join(withheld.Columns, ", "), ": "))
	}
	switch {
	case e.PrivateByDefault:
		cli.PrintField(w, "Access", "private, because Ogc.Access is not set")
	case e.PrivateUntilResume:
		cli.PrintField(w, "Access", "private after a restore, until a valid commit is read or the environment is resumed")
	}
	for _, pause := range e.Pauses {
		fmt.Fprintf(w, "Paused%s. Next: honua environment resume %s (with --force, if the pause is not your own)\n", pauseText(pause), e.Name)
	}
	printHolds(w, e)
	printPending(w, e.Waiting, why)
	if d := e.CurrentDeployment; d != nil {
		cli.Newline(w)
		deploymentSummary(s, w, *d)
		failure(w, *d)
		approvals(w, *d, why)
	}
	cli.Newline(w)
	t := cli.NewTable(w, "NODE", "SERVES", "DIGEST", "AVAILABLE", "NOTE")
	for _, served := range e.ServedBy {
		t.Row(served.NodeID, cli.Number(served.ActivationIndex), view.Short(served.Digest), cli.YesNo(served.Available), terminal.Line(served.Message))
	}
	return t.Flush()
}

func newEnvironmentHistoryCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	var limit uint32
	command := &cobra.Command{
		Use:   "history ENVIRONMENT",
		Short: "List what an environment served, the newest first",
		Long: `List each deployment, rollback and restore that changed what an environment serves, the newest first.

For all deployments, including those that wait or have failed, run honua deployment list.
For the steps that each one went through, run honua deployment history.`,
		Example: "  honua environment history production",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			list, err := cli.ListActivations(cmd.Context(), s, args[0], limit, read.Consistency())
			if err != nil {
				return err
			}
			return s.Print(list, func(w io.Writer) error {
				t := cli.NewTable(w, "INDEX", "KIND", "DEPLOYMENT", "COMMIT", "DIGEST", "AT", "ACTOR", "REASON")
				for _, a := range list.Activations {
					t.Row(cli.Number(a.Index), a.Kind, a.DeploymentID, view.Short(a.Commit), view.Short(a.Digest), cli.UTC(a.At),
						terminal.Line(a.Actor), s.Clip(a.Reason, 60))
				}
				return t.Flush()
			})
		},
	}
	command.Flags().Uint32Var(&limit, "limit", 50, "maximum number of rows; 0 shows all")
	read.Register(command.Flags())
	return command
}
