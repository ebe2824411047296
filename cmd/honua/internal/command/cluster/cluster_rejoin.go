package cluster

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cluster"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/config"
)

// errAlone means that the node's settings name no other node that it could
// join.
var errAlone = errors.New("Cluster.Join is empty, and this node would found a cluster of its own: name a node of the other side there")

func newClusterRejoinCommand(s *cli.Session) *cobra.Command {
	var file string
	var yes bool
	command := &cobra.Command{
		Use:   "rejoin --config FILE",
		Short: "Move this node's Raft log aside, so that it rejoins after a recovery; needs no cluster",
		Long: `Move the Raft log of a stopped node aside, so that the node rejoins its cluster at the next start. Use this for a node
that predates a recovery, or if a recovery left two clusters and the other one is to continue. The log is not deleted:
it stays in a folder of Cluster.DataDirectory.`,
		Example: "  honua cluster rejoin --config /etc/honua/appsettings.Production.json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			settings, err := config.Load(file, os.Environ())
			if err != nil {
				return err
			}
			return rejoin(s, settings, yes)
		},
	}
	command.Flags().StringVar(&file, "config", "", "the node's appsettings.json (required)")
	command.Flags().BoolVar(&yes, "yes", false, "do not ask")
	cli.RequireFlag(command, "config")
	return command
}

func rejoin(s *cli.Session, settings *config.Config, yes bool) error {
	directory := settings.Cluster.DataDirectory
	if len(settings.Cluster.Join) == 0 {
		return errAlone
	}
	if err := actAsOwner(filepath.Join(directory, "raft.db")); err != nil {
		return err
	}
	if !yes {
		if err := s.Confirm(fmt.Sprintf("Put the Raft log of %s aside? Changes that only this cluster has no longer apply.", settings.Cluster.NodeID)); err != nil {
			return err
		}
	}
	logger, err := offlineLogger(s, settings)
	if err != nil {
		return err
	}
	aside, err := cluster.Rejoin(directory, logger)
	if err != nil {
		return err
	}
	return s.Print(map[string]string{"nodeId": settings.Cluster.NodeID, "setAside": aside}, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "The log is in %s now.\nNext: start the node: it joins as a non-voter and votes after about ten seconds.\n", aside)
		return err
	})
}
