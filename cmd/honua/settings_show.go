package main

import (
	"context"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newSettingsCommand(s *session) *cobra.Command {
	return newGroup("settings", "Show and change the settings that all nodes share", newSettingsShowCommand(s), newSettingsApplyCommand(s))
}

func newSettingsShowCommand(s *session) *cobra.Command {
	var read readFlags
	command := &cobra.Command{
		Use: "show", Short: "Show the shared settings in effect", Args: cobra.NoArgs,
		Long: `Show the replicated settings: the repository, environments, policies and limits, under their keys in appsettings.json.
Policies in the repository take precedence over these.`,
		Example: "  honua settings show\n  honua settings show -o json",
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.checkFormat(); err != nil {
				return err
			}
			inForce, err := settingsInForce(cmd.Context(), s, read.consistency())
			if err != nil {
				return err
			}
			return printSettings(s, inForce)
		},
	}
	read.register(command.Flags())
	return command
}

func settingsInForce(ctx context.Context, s *session, consistency pb.Consistency) (inForce view.Settings, err error) {
	err = s.call(ctx, func(ctx context.Context, c *client.Client) error {
		answer, err := c.Settings().GetSettings(ctx, &pb.GetSettingsRequest{Consistency: consistency})
		inForce = view.NewSettings(answer.GetSettings())
		inForce.FileDigest, inForce.AppliedIndex = answer.GetFileDigest(), answer.GetAppliedIndex()
		return err
	})
	return inForce, err
}

func printSettings(s *session, shown view.Settings) error {
	flat, err := shown.Flat()
	if err != nil {
		return err
	}
	return s.print(shown, func(w io.Writer) error {
		t := newTable(w, "KEY", "VALUE")
		for _, setting := range flat {
			t.row(terminal.Sanitize(setting.Key), terminal.Sanitize(setting.Value))
		}
		return t.flush()
	})
}
