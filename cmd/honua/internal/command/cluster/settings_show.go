package cluster

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewSettingsCommand returns `honua settings`.
func NewSettingsCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("settings", "Show and change the settings that all nodes share", newSettingsShowCommand(s), newSettingsApplyCommand(s))
	group.Long = `Show and change the settings that all nodes of a running cluster share.

To check one node's appsettings.json, run honua config check.`
	return group
}

func newSettingsShowCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use: "show", Short: "Show the shared settings in effect", Args: cobra.NoArgs,
		Long: `Show the replicated settings: the repository, environments, policies and limits, under their keys in appsettings.json.
A policy in the repository replaces the whole policy of the settings. The values that it overrules are marked.`,
		Example: "  honua settings show\n  honua settings show -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			inForce, err := settingsInForce(cmd.Context(), s, read.Consistency())
			if err != nil {
				return err
			}
			list, err := cli.ListEnvironments(cmd.Context(), s, read.Consistency())
			if err != nil {
				return err
			}
			inForce.OverruledBy = repositoryPolicies(list.Environments)
			return printSettings(s, inForce)
		},
	}
	read.Register(command.Flags())
	return command
}

func settingsInForce(ctx context.Context, s *cli.Session, consistency pb.Consistency) (inForce view.Settings, err error) {
	answer, err := pb.NewSettingsServiceClient(s).GetSettings(ctx, &pb.GetSettingsRequest{Consistency: consistency})
	inForce = view.NewSettings(answer.GetSettings())
	inForce.FileDigest = answer.GetFileDigest()
	inForce.AppliedIndex = answer.GetAppliedIndex()
	return inForce, err
}

func printSettings(s *cli.Session, shown view.Settings) error {
	flat, err := shown.Flat()
	if err != nil {
		return err
	}
	notes, err := overruledNotes(shown)
	if err != nil {
		return err
	}
	return s.Print(shown, func(w io.Writer) error {
		t := cli.NewTable(w, "KEY", "VALUE")
		for _, setting := range flat {
			t.Row(terminal.Sanitize(setting.Key), terminal.Sanitize(setting.Value+notes[setting.Key]))
		}
		return t.Flush()
	})
}

// repositoryPolicies returns the policies in effect that come from the repository, by environment.
func repositoryPolicies(environments []view.Environment) map[string]*view.EffectivePolicy {
	policies := map[string]*view.EffectivePolicy{}
	for _, e := range environments {
		if e.Policy != nil && e.Policy.Commit != "" {
			policies[e.Name] = e.Policy
		}
	}
	return policies
}

// overruledNotes returns a note with the value in effect for each key of the settings that the repository overrules.
func overruledNotes(settings view.Settings) (map[string]string, error) {
	notes := map[string]string{}
	for environment, inEffect := range settings.OverruledBy {
		prefix := "gitOps.deploymentPolicies." + environment + "."
		configured := view.EffectivePolicy{Values: settings.GitOps.DeploymentPolicies[environment]}
		overruled, err := configured.Flat()
		if err != nil {
			return nil, err
		}
		for _, rule := range overruled {
			notes[prefix+rule.Key] = "  (overruled by the repository: not set)"
		}
		rules, err := inEffect.Flat()
		if err != nil {
			return nil, err
		}
		for _, rule := range rules {
			notes[prefix+rule.Key] = "  (overruled by the repository: " + rule.Value + ")"
		}
	}
	return notes, nil
}
