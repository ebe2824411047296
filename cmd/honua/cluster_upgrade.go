package main

import (
	"context"
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newFinishUpgradeCommand(s *session) *cobra.Command {
	var write writeFlags
	command := &cobra.Command{
		Use:   "finish-upgrade",
		Short: "Switch on what is new in a version, when every node runs it",
		Long: `Switch on what is new in a version, when every node runs it. Until then you can install the earlier
version again, afterwards not. Without this command, it happens by itself when every node has run the new version for a day.`,
		Example: "  honua cluster finish-upgrade",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			if err := s.checkFormat(); err != nil {
				return err
			}
			request := &pb.FinishUpgradeRequest{RequestId: write.id()}
			var answer *pb.FinishUpgradeResponse
			err := s.call(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
				answer, err = c.Cluster().FinishUpgrade(ctx, request)
				return err
			})
			if err != nil {
				return err
			}
			s.warn(answer.GetWarnings())
			shown := struct {
				Format       uint32 `json:"format"`
				AppliedIndex uint64 `json:"appliedIndex"`
			}{answer.GetFormat(), answer.GetAppliedIndex()}
			return s.print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "Format %d is in force: versions that do not know it can't run in this cluster any more\n", shown.Format)
				return err
			})
		},
	}
	write.register(command.Flags())
	return command
}
