package cluster

import (
	"context"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/fsm"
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
			if err := s.CheckFormat(); err != nil {
				return err
			}
			request := &pb.FinishUpgradeRequest{RequestId: write.ID()}
			var answer *pb.FinishUpgradeResponse
			err := s.Call(cmd.Context(), func(ctx context.Context, c *client.Client) (err error) {
				answer, err = c.Cluster().FinishUpgrade(ctx, request)
				if err != nil {
					return err
				}
				return confirmUpgrade(ctx, c, answer.GetFormat())
			})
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

// confirmUpgrade fails if some nodes know a later format than the enabled one. A node of an earlier release reports
// success in that case, because it cannot tell.
func confirmUpgrade(ctx context.Context, c *client.Client, enabled uint32) error {
	if enabled >= fsm.FormatVersion {
		return nil
	}
	cluster, err := c.Cluster().GetStatus(ctx, &pb.GetStatusRequest{})
	if err != nil {
		return err
	}
	newest := enabled
	for _, server := range cluster.GetServers() {
		newest = max(newest, server.GetFormat())
	}
	if newest == enabled {
		return nil
	}
	var old []string
	for _, server := range cluster.GetServers() {
		if server.GetFormat() < newest {
			old = append(old, server.GetId())
		}
	}
	remedy := "run this command again"
	if len(old) > 0 { // else the last node was upgraded just now
		remedy = "upgrade " + strings.Join(old, ", ") + ", and " + remedy
	}
	return fmt.Errorf("the upgrade is not finished: the cluster still uses format %d instead of %d; %s", enabled, newest, remedy)
}
