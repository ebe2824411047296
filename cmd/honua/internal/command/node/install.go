package node

import (
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/installer"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
)

// NewNodeCommand returns `honua node`.
func NewNodeCommand(s *cli.Session) *cobra.Command {
	group := cli.NewGroup("node", "Install a node on this machine", newInstallCommand(s), newStepCommand(s))
	group.Long = `Install a node on this machine.

To list a cluster's nodes, run honua cluster status. To install all of them over SSH, run honua cluster apply.`
	return group
}

func newInstallCommand(s *cli.Session) *cobra.Command {
	options := installer.Options{Progress: s.Err}
	command := &cobra.Command{
		Use:   "install ARCHIVE",
		Short: "Install and start a node, or update its keys and settings",
		Long: `Install a node from the archive that honua cluster init or add-node wrote: this binary (unless a package installed
one), the user honua, the directories, the systemd unit, the settings and the keys. The command checks the settings
and the access to Git, starts the service, and says what the node waits for.

It is safe to repeat. On an installed node it updates the certificate, the keys, the host and the settings from the
cluster directory, after the same checks, and restarts nothing. Settings that only this machine has stay. It ignores an
archive with an older certificate, and refuses that of another node or another CA.`,
		Example: "  sudo ./honua node install node1.tar.gz\n  sudo ./honua node install node1.tar.gz --new-cluster",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := cli.CheckRunsNodes(cmd.CommandPath()); err != nil {
				return err
			}
			archive, err := nodearchive.Read(args[0])
			if err != nil {
				return err
			}
			result, err := installer.Install(cmd.Context(), archive, options)
			if err != nil {
				return err
			}
			if info, err := os.Stat(args[0]); err == nil && info.Mode().IsRegular() && !archive.CertificatesOnly() {
				fmt.Fprintf(s.Err, "Delete this machine's copy of %s: it contains the node's keys.\n", args[0])
			}
			return s.Print(result, func(w io.Writer) error {
				_, err := fmt.Fprintln(w, terminal.Sanitize(result.Node+" "+result.Status))
				return err
			})
		},
	}
	flags := command.Flags()
	flags.BoolVar(&options.NewCluster, "new-cluster", false, "let this node create the cluster, unless it finds an existing one")
	flags.BoolVar(&options.Paused, "paused", false, "a new cluster deploys nothing until it is restored or resumed; pass it on every node")
	flags.StringVar(&options.Root, "root", "", "install below this directory for the current user, and start nothing")
	flags.BoolVar(&options.SkipHostCheck, "skip-host-check", false, "accept a host that is not one of this machine's IP addresses, as behind NAT")
	return command
}

// newStepCommand returns the host's end of `honua cluster apply`.
func newStepCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use: installer.StepCommand, Hidden: true, Args: cobra.NoArgs,
		Short: "Perform a step on this host (started by honua cluster apply)",
		RunE:  func(cmd *cobra.Command, _ []string) error { return installer.Serve(cmd.Context(), s.In, s.Out) },
	}
}
