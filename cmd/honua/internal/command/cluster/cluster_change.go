package cluster

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/view"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// appliedView is the answer of commands that add or remove members of the cluster.
type appliedView struct {
	Node         string `json:"node"`
	AppliedIndex uint64 `json:"appliedIndex"`
}

func newClusterJoinCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	command := &cobra.Command{
		Use:   "join ADDRESS",
		Short: "Add a running node to the cluster; ADDRESS is its gossip host:port",
		Long: `Add a running node to the cluster. ADDRESS is its gossip host:port. A node normally joins automatically through
Cluster.Join; use this command for a node without that setting.`,
		Example: "  honua cluster join 10.0.0.4:7702",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.AddServerRequest{RequestId: write.ID(), Address: args[0]}
			return reconfigure(cmd.Context(), s, args[0], "has joined", func(ctx context.Context) (uint64, error) {
				answer, err := pb.NewClusterServiceClient(s).AddServer(ctx, request)
				return answer.GetAppliedIndex(), err
			})
		},
	}
	write.Register(command.Flags())
	return command
}

func newClusterRemoveCommand(s *cli.Session) *cobra.Command {
	var write cli.WriteFlags
	var yes, force bool
	var path string
	command := &cobra.Command{
		Use:   "remove NODE",
		Short: "Remove a node from the cluster",
		Long: `Remove a node from the cluster. Once the node hears of it, it is not ready and serves no layers. If it is restarted, it
rejoins, and a voter gets its vote back. To retire a machine, also disable its service and delete its data directory.
With --dir, the node also leaves the cluster directory and your context, so that nothing renews or installs it again.

Removing a voter changes how many failures the cluster tolerates, so the command asks for confirmation.`,
		Example: "  honua cluster remove node3 --dir prod\n  honua cluster remove node3 --yes",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			request := &pb.RemoveServerRequest{RequestId: write.ID(), Id: args[0], Force: force}
			if path != "" {
				return removeWithDirectory(cmd.Context(), s, request, yes, path)
			}
			return removeMember(cmd.Context(), s, request, yes)
		},
	}
	command.Flags().StringVar(&path, "dir", "", "also remove the node from this cluster directory")
	command.Flags().BoolVar(&yes, "yes", false, "do not ask")
	command.Flags().BoolVar(&force, "force", false, "remove it even if no other node has some of its data files")
	write.Register(command.Flags())
	return command
}

func removeMember(ctx context.Context, s *cli.Session, request *pb.RemoveServerRequest, yes bool) error {
	if !yes {
		if err := confirmRemoval(ctx, s, request.GetId(), request.GetRequestId() != ""); err != nil {
			return err
		}
	}
	return reconfigure(ctx, s, request.GetId(), "was removed", func(ctx context.Context) (uint64, error) {
		answer, err := pb.NewClusterServiceClient(s).RemoveServer(ctx, request)
		return answer.GetAppliedIndex(), err
	})
}

// removeWithDirectory removes a node from the cluster, unless it has left already, and then from the cluster directory.
func removeWithDirectory(ctx context.Context, s *cli.Session, request *pb.RemoveServerRequest, yes bool, path string) error {
	dir, err := clusterdir.Open(path)
	if err != nil {
		return err
	}
	defer dir.Close()
	target, err := s.Target()
	if err != nil {
		return err
	}
	if err := errors.Join(dir.RequireNodes(), dir.CheckTarget(target.TLS)); err != nil {
		return err
	}
	status, err := clusterStatus(ctx, s, cli.ReadFlags{})
	if err != nil {
		return err
	}
	node := request.GetId()
	if serverOf(status, node) == nil && dir.HasNode(node) {
		err = s.Print(appliedView{Node: node, AppliedIndex: status.AppliedIndex}, func(w io.Writer) error {
			_, err := fmt.Fprintf(w, "%s is not a member of the cluster\n", node)
			return err
		})
	} else {
		err = removeMember(ctx, s, request, yes)
	}
	if err != nil {
		return err
	}
	if err := dir.RemoveNode(node, connection.NewStore(s.Env)); err != nil {
		return fmt.Errorf("%s has left the cluster, but %s was not updated: %w\n"+
			"Fix the cause, and run the same command again", node, path, err)
	}
	fmt.Fprintf(s.Err, "%s has left %s.\nOn its host, run sudo systemctl disable --now honua, or it rejoins when it next starts.\n"+
		"Then update the other nodes with: %s\n", node, path, clusterdir.ApplyCommand(path))
	return nil
}

// confirmRemoval asks before a voter is removed. Other nodes are removed
// without a question.
func confirmRemoval(ctx context.Context, s *cli.Session, id string, retry bool) error {
	status, err := clusterStatus(ctx, s, cli.ReadFlags{})
	if err != nil {
		return err
	}
	i := slices.IndexFunc(status.Servers, func(server view.Server) bool { return server.ID == id })
	removedBefore := i < 0 && retry
	if removedBefore || (i >= 0 && !status.Servers[i].Voter) {
		return nil
	}
	voters := 0
	for _, server := range status.Servers {
		if server.Voter {
			voters++
		}
	}
	left := max(voters-1, 0)
	return s.Confirm(fmt.Sprintf("Remove the voter %s? %d voters are left, of which %d may fail.", id, left, max(left-1, 0)/2))
}

func reconfigure(ctx context.Context, s *cli.Session, node, verb string, change func(context.Context) (uint64, error)) error {
	index, err := change(ctx)
	if err != nil {
		return err
	}
	shown := appliedView{Node: node, AppliedIndex: index}
	return s.Print(shown, func(w io.Writer) error {
		_, err := fmt.Fprintf(w, "%s %s at index %d\n", node, verb, shown.AppliedIndex)
		return err
	})
}
