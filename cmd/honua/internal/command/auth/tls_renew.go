package auth

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/clusterdir"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

func newTLSRenewCommand(s *cli.Session) *cobra.Command {
	var path string
	var valid time.Duration
	command := &cobra.Command{
		Use: "renew", Short: "Renew the certificates of the nodes and users", Args: cobra.NoArgs,
		Long: `Reissue the certificates of all nodes and users in a directory, for the same keys and names, and rewrite the nodes'
archives. Install them with honua cluster apply or honua node install; no node has to restart. The command contacts no
node, and also works after the certificates have expired. It skips a node that nodes.json no longer lists.

In a directory that honua tls ca created, the archives contain only certificates.`,
		Example: "  honua tls renew --dir prod",
		RunE: func(*cobra.Command, []string) error {
			if err := checkLifetime(valid, 2*365*day); err != nil {
				return err
			}
			dir, err := clusterdir.Open(path)
			if err != nil {
				return err
			}
			defer dir.Close()
			renewed, skipped, err := dir.Renew(time.Now(), valid)
			s.Warn(skipped)
			if err != nil {
				return err
			}
			ignored, err := dir.IgnoredKeys()
			if err != nil {
				return err
			}
			s.Warn(ignored)
			return s.Print(map[string]any{"certificates": renewed}, func(w io.Writer) error {
				var nodes []nodearchive.Node
				for _, renewal := range renewed {
					fmt.Fprintf(w, "%s is valid until %s\n", renewal.CertFile, renewal.NotAfter.Format(time.DateOnly))
					if renewal.Archive != "" {
						nodes = append(nodes, dir.Node(renewal.Name))
					}
				}
				if len(dir.Nodes) > 0 {
					fmt.Fprintf(w, "\nInstall the nodes' certificates:\n  %s\n", clusterdir.ApplyCommand(path))
				} else if len(nodes) > 0 {
					fmt.Fprintln(w, "\nInstall each node's certificate:")
					clusterdir.PrintInstallCommands(w, path, nodes)
				}
				return nil
			})
		},
	}
	command.Flags().StringVar(&path, "dir", ".", "the directory that honua cluster init or honua tls ca created")
	command.Flags().DurationVar(&valid, "valid", 365*day, "how long the certificates are valid")
	return command
}
