package cluster

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newFinishUpgradeCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use:   "finish-upgrade",
		Short: "Enable a new version's features once every node runs it",
		Long: `Enable the features of a new version once every node runs it. Until then you can downgrade; afterwards you cannot.
Without this command, the upgrade finishes automatically once every node has run the new version for a day.`,
		Example: "  honua cluster finish-upgrade",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			request := &pb.FinishUpgradeRequest{RequestId: write.ID()}
			answer, err := pb.NewClusterServiceClient(s).FinishUpgrade(cmd.Context(), request)
			if err != nil {
				return err
			}
			s.Warn(answer.GetWarnings())
			shown := struct {
				Format       uint32 `json:"format"`
				AppliedIndex uint64 `json:"appliedIndex"`
			}{answer.GetFormat(), answer.GetAppliedIndex()}
			return s.Print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "Format %d is enabled: releases that do not support it can no longer run in this cluster\n", shown.Format)
				return err
			})
		},
	}
	write.Register(command.Flags())
	return command
}
