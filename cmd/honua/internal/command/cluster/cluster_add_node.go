package cluster

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/internal/network/connection"
)

// addedNodeView is the answer of `honua cluster add-node`.
type addedNodeView struct {
	Node    string `json:"node"`
	Archive string `json:"archive"`
}

func newClusterAddNodeCommand(s *cli.Session) *cobra.Command {
	var path string
	var replica, yes bool
	command := &cobra.Command{
		Use:   "add-node --dir DIR NAME=HOST[:PORT]",
		Short: "Add a new or replacement node to a cluster directory",
		Long: `Write the install archive for a node that can only join the existing cluster, and add the node to the other archives
and to your context. To replace a machine, pass the name of its node with the new host, and repeat its port and
--replica if it had them. In a terminal, the command asks before it replaces a node. The old key stays in DIR/replaced,
and is used again if the node returns to its host.

Afterwards, honua cluster apply installs the node, with the settings in DIR/settings.json.`,
		Example: "  honua cluster add-node --dir prod node4=10.0.0.4\n  honua cluster add-node --dir prod replica1=10.0.0.5 --replica",
		Args:    cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			node, err := nodearchive.ParseNode(args[0])
			if err != nil {
				return err
			}
			node.Replica = replica
			dir, err := clusterdir.Open(path)
			if err != nil {
				return err
			}
			defer dir.Close()
			if dir.HasNode(node.Name) {
				if err := confirmReplacement(s, dir.Node(node.Name), node, yes); err != nil {
					return err
				}
			}
			if err := dir.AddNode(node, connection.NewStore(s.Env), time.Now()); err != nil {
				return err
			}
			ignored, err := dir.IgnoredKeys()
			if err != nil {
				return err
			}
			s.Warn(ignored)
			shown := addedNodeView{Node: node.Name, Archive: clusterdir.ArchivePath(path, node.Name)}
			return s.Print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "Wrote %s. Install it:\n  %s\n", shown.Archive, clusterdir.ApplyCommand(path))
				return err
			})
		},
	}
	command.Flags().StringVar(&path, "dir", "", "the directory that honua cluster init created")
	command.Flags().BoolVar(&replica, "replica", false, "add a read replica, which serves layers and never votes")
	command.Flags().BoolVar(&yes, "yes", false, "replace a node without asking")
	cli.RequireFlag(command, "dir")
	return command
}

// confirmReplacement says that a node is replaced, and asks if there is a terminal.
func confirmReplacement(s *cli.Session, old, next nodearchive.Node, yes bool) error {
	fmt.Fprintf(s.Err, "%s already exists at %s. This replaces it with a machine at %s.\n",
		old.Name, old.Endpoint(old.Port), next.Endpoint(next.Port))
	if old.Replica != next.Replica {
		fmt.Fprintf(s.Err, "Warning: this changes %s from a %s to a %s. To keep its role, run: %s\n",
			old.Name, old.Role(), next.Role(), old.AddCommand(next.Endpoint(next.Port)))
	}
	if yes || !s.Interactive {
		return nil
	}
	return s.Confirm("Replace " + old.Name + "?")
}
