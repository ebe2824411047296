package auth

import (
	"fmt"
	"io"
	"path/filepath"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

func newTLSRotateCACommand(s *cli.Session) *cobra.Command {
	var path string
	command := &cobra.Command{
		Use: "rotate-ca --dir DIR", Short: "Create a new CA, to which honua cluster apply moves the cluster", Args: cobra.NoArgs,
		Long: `Create a new CA in a cluster directory. The command contacts no node. The next honua cluster apply makes the nodes
trust both CAs, gives every node and user a new key and certificate, and then removes the old CA. No node restarts.

Before that, give DIR/ca.pem, which now has both CAs, to every client. It then works during and after the move.

Until that move is complete, the command keeps the CA that it has created, so it is safe to repeat.`,
		Example: "  honua tls rotate-ca --dir prod\n  honua cluster apply --dir prod",
		RunE: func(*cobra.Command, []string) error {
			dir, err := clusterdir.Open(path)
			if err != nil {
				return err
			}
			defer dir.Close()
			if err := dir.RequireNodes(); err != nil {
				return err
			}
			created, err := dir.BeginCARotation(time.Now())
			if err != nil {
				return err
			}
			return s.Print(map[string]bool{"created": created}, func(w io.Writer) error {
				outcome := "Created a new CA in " + path
				if !created {
					outcome = path + " already has a new CA"
				}
				_, err := fmt.Fprintf(w, "%s. First give %s, which has both CAs, to every client.\nThen move the cluster to it with:\n  %s\n",
					outcome, filepath.Join(path, nodearchive.CA), clusterdir.ApplyCommand(path))
				return err
			})
		},
	}
	command.Flags().StringVar(&path, "dir", "", "the directory that honua cluster init created")
	cli.RequireFlag(command, "dir")
	return command
}
