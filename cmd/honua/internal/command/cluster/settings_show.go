package cluster

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// NewSettingsCommand returns `honua settings`.
func NewSettingsCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("settings", "Show and change the settings that all nodes share", newSettingsShowCommand(s), newSettingsApplyCommand(s))
}

func newSettingsShowCommand(s *cli.Session) *cobra.Command {
	var read cli.ReadFlags
	command := &cobra.Command{
		Use: "show", Short: "Show the shared settings in effect", Args: cobra.NoArgs,
		Long: `Show the replicated settings: the repository, environments, policies and limits, under their keys in appsettings.json.
Policies in the repository take precedence over these.`,
		Example: "  honua settings show\n  honua settings show -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.CheckFormat(); err != nil {
				return err
			}
			inForce, err := settingsInForce(cmd.Context(), s, read.Consistency())
			if err != nil {
				return err
			}
			return printSettings(s, inForce)
		},
	}
	read.Register(command.Flags())
	return command
}

func settingsInForce(ctx context.Context, s *cli.Session, consistency pb.Consistency) (inForce view.Settings, err error) {
	err = s.Call(ctx, func(ctx context.Context, c *client.Client) error {
		answer, err := c.Settings().GetSettings(ctx, &pb.GetSettingsRequest{Consistency: consistency})
		inForce = view.NewSettings(answer.GetSettings())
		inForce.FileDigest, inForce.AppliedIndex = answer.GetFileDigest(), answer.GetAppliedIndex()
		return err
	})
	return inForce, err
}

func printSettings(s *cli.Session, shown view.Settings) error {
	flat, err := shown.Flat()
	if err != nil {
		return err
	}
	return s.Print(shown, func(w io.Writer) error {
		t := cli.NewTable(w, "KEY", "VALUE")
		for _, setting := range flat {
			t.Row(terminal.Sanitize(setting.Key), terminal.Sanitize(setting.Value))
		}
		return t.Flush()
	})
}
