package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/buildinfo"
)

// addVersion adds `honua version`, and `honua --version` as another way to run it.
func addVersion(root *cobra.Command, s *cli.Session) {
	version := cli.Offline(newVersionCommand(s))
	root.AddCommand(version)
	wanted := root.Flags().Bool("version", false, "print the version")
	otherwise := root.RunE
	root.RunE = func(cmd *cobra.Command, args []string) error {
		if *wanted {
			return version.RunE(cmd, args)
		}
		return otherwise(cmd, args)
	}
}

// versionView is the output of `honua version`.
type versionView struct {
	buildinfo.Info
	// OldestFormat and NewestFormat are the range of formats in which the binary runs a cluster.
	OldestFormat uint32 `json:"oldestFormat"`
	NewestFormat uint32 `json:"newestFormat"`
}

func newVersionCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: "  honua version -o json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			info := buildinfo.Get()
			shown := versionView{Info: info, OldestFormat: format.Floor, NewestFormat: format.Newest}
			return s.Print(shown, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "honua %s\n", info)
				return err
			})
		},
	}
}
