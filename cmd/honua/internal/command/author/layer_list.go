package author

import (
	"cmp"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
)

// layerListView is the answer of `layer list`.
type layerListView struct {
	Layers []layeredit.Listed `json:"layers"`
}

func newLayerListCommand(s *cli.Session) *cobra.Command {
	var dir, environment string
	command := &cobra.Command{
		Use:   "list",
		Short: "List the layers of the configuration",
		Long: `List the layers in the working tree, with their access, their data and the environments that serve them.
No cluster is needed. A layer that differs between environments has a row for each of its forms.`,
		Example: `  honua layer list
  honua layer list -e production -o wide`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withEditor(cmd.Context(), dir, environment, func(editor *layeredit.Editor) error {
				layers := editor.List()
				return s.Print(layerListView{layers}, func(w io.Writer) error { return layerTable(s, w, layers) })
			})
		},
	}
	command.Flags().StringVar(&dir, "dir", ".", "the folder of the configuration")
	command.Flags().StringVarP(&environment, "environment", "e", "", "only the layers of this environment")
	return command
}

func layerTable(s *cli.Session, w io.Writer, layers []layeredit.Listed) error {
	if len(layers) == 0 {
		_, err := io.WriteString(w, "There are no layers. `honua layer add FILE` adds one.\n")
		return err
	}
	const narrow = 6
	t := cli.NewTable(w, s.Columns(narrow, "ID", "TITLE", "ACCESS", "TYPE", "DATA", "ENVIRONMENTS", "SERVICE", "ID COLUMN", "FILE")...)
	for _, l := range layers {
		data := strings.TrimSpace(cmp.Or(l.Path, l.DataSource) + " " + l.Table)
		cells := s.Columns(narrow, l.ID, l.Title, l.Access, l.Type, data, strings.Join(l.Environments, ","), l.Service, l.IDColumn, l.File)
		for i := range cells {
			cells[i] = terminal.Sanitize(cells[i])
		}
		t.Row(cells...)
	}
	return t.Flush()
}
