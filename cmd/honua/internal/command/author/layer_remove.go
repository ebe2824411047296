package author

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
)

func newLayerRemoveCommand(s *cli.Session) *cobra.Command {
	var dir, environment string
	command := &cobra.Command{
		Use:   "remove ID",
		Short: "Remove a layer from the configuration",
		Long: `Remove a layer and its overrides from the working tree, with its data source if that is a file which no other
layer reads. The data files stay, nothing is committed, and no cluster is needed.

With -e, the command refuses if another environment would lose the layer too.`,
		Example: `  honua layer remove stations
  honua layer remove draft -e staging`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return withEditor(cmd.Context(), dir, environment, func(editor *layeredit.Editor) error {
				removal, err := editor.Remove(cmd.Context(), args[0])
				if err != nil {
					return err
				}
				return s.Print(removal, func(w io.Writer) error { return printRemoval(w, removal) })
			})
		},
	}
	command.Flags().StringVar(&dir, "dir", ".", "the folder of the configuration")
	command.Flags().StringVarP(&environment, "environment", "e", "", "only from this environment")
	return command
}

func printRemoval(w io.Writer, r layeredit.Removal) error {
	var out strings.Builder
	fmt.Fprintf(&out, "Removed %s from %s\n", r.ID, terminal.Sanitize(strings.Join(r.Files, ", ")))
	printRow(&out, "Environments", r.Environments...)
	printRow(&out, "Data sources", r.DataSources...)
	printCaveats(&out, r.SideEffects, r.Warnings)
	_, err := io.WriteString(w, out.String())
	return err
}
