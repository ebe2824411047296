package main

import (
	"fmt"
	"io"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/internal/buildinfo"
)

func newVersionCommand(s *cli.Session) *cobra.Command {
	return &cobra.Command{
		Use:     "version",
		Short:   "Print the version",
		Example: "  honua version -o json",
		Args:    cobra.NoArgs,
		RunE: func(*cobra.Command, []string) error {
			info := buildinfo.Get()
			return s.Print(info, func(w io.Writer) error {
				_, err := fmt.Fprintf(w, "honua %s\n", info)
				return err
			})
		},
	}
}
