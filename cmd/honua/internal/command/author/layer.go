package author

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/dustin/go-humanize/english"
	"github.com/spf13/cobra"
	"github.com/spf13/pflag"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/model"
)

// layersView is the answer of `layer add`.
type layersView struct {
	Layers  []layeredit.Result  `json:"layers"`
	Skipped []layeredit.Skipped `json:"skipped,omitempty"`
	// liveSource is the PostgreSQL data source of the new layers, unless it is captured.
	liveSource string
}

// layerAddFlags are the flags of `layer add`.
type layerAddFlags struct {
	layeredit.Options

	dir, environment, update string
	tables, renames          []string
}

// NewLayerCommand returns `honua layer`.
func NewLayerCommand(s *cli.Session) *cobra.Command {
	return cli.NewGroup("layer", "Publish files and tables",
		newLayerAddCommand(s), newLayerUpdateCommand(s), newLayerListCommand(s), newLayerRemoveCommand(s))
}

func newLayerAddCommand(s *cli.Session) *cobra.Command {
	var o layerAddFlags
	command := &cobra.Command{
		Use:   "add FILE|PATTERN...",
		Short: "Write a layer for a file of the repository, or for a table",
		Long: `Write environments/common/layers/ID.yaml for each GeoJSON, JSON, CSV, Excel (.xlsx), Shapefile
or GeoPackage file (both also as .zip), or for tables of PostGIS. All files of a pattern in quotes are one layer.
The files stay where they are, nothing is committed, and no cluster is needed. What no flag says is
detected. If the file does not decide its encoding or its CRS, for example, the command asks all such questions at once.

With --datasource, --table can be repeated, and * in it matches any characters. Tables that have a layer
are skipped, and so are matches that cannot be published, each with the reason.

The layer lists its columns, so that a new one is not published automatically. When the data have changed,
run "honua layer update".`,
		Example: `  honua layer add data/stations.csv wards.zip 'trails/**/*.geojson'
  honua layer add --datasource gis --table public.roads
  honua layer add --datasource gis --table 'public.*' --table 'water.pipes_*'`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if len(o.tables) > 0 {
				o.Table = o.tables[0]
			}
			if err := o.check(args); err != nil {
				return &cli.UsageError{Command: cmd, Err: err}
			}
			answer, err := editLayers(cmd.Context(), o, o.settings(cmd.Flags(), args), args)
			if open, ok := errors.AsType[*layeredit.QuestionsError](err); ok {
				return fmt.Errorf("%w\nReplace the words in capitals, and run:\n  %s", err, answeringCommand(cmd, open, o.update != ""))
			}
			if err != nil {
				return err
			}
			return s.Print(answer, func(w io.Writer) error { return printLayers(w, answer, o.update != "") })
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.dir, "dir", ".", "the folder of the configuration")
	flags.StringVarP(&o.environment, "environment", "e", "", "only for this environment, in its folder")
	flags.StringVar(&o.update, "update", "", "the same as: honua layer update `ID`")
	flags.StringArrayVar(&o.Columns, "column", nil, "publish only this column, or with --update also this one; can be repeated")
	flags.StringArrayVar(&o.renames, "rename", nil, "with --update, a renamed column that is not detected, as `OLD=NEW`; can be repeated")
	flags.StringVar(&o.ID, "id", "", "the id of the layer, instead of the name of its file or table")
	flags.StringVar(&o.Title, "title", "", "the title of the layer")
	flags.StringVar(&o.Service, "service", "", `the id of its service (default "data")`)
	flags.BoolVar(&o.Private, "private", false, "serve it only to readers who sign in")
	flags.StringVar(&o.License, "license", "", "an SPDX id, or the URL of a licence")
	flags.StringVar(&o.Attribution, "attribution", "", "who has to be credited")
	flags.StringVar(&o.DataSource, "datasource", "", "the id of the database that has --table")
	flags.Var((*repeatedString)(&o.tables), "table", "a table or pattern of a database (can be repeated), the table of a GeoPackage, the sheet of a workbook, or the Shapefile in an archive")
	registerFileFlags(flags, &o.Options)
	flags.StringVar(&o.FileColumn, "file-column", "", "add a column of this name with the path of each feature's file")
	return command
}

// newLayerUpdateCommand returns `layer add --update` as a command of its own.
func newLayerUpdateCommand(s *cli.Session) *cobra.Command {
	add := newLayerAddCommand(s)
	command := &cobra.Command{
		Use:   "update ID [FILE|PATTERN]",
		Short: "Adapt a layer to its changed data, or change its settings",
		Long: `Follow renamed columns with their texts, remove those that are gone, correct types, and add the columns
that you name with --column. Dates that have become numbers since 1970 stay dates. The delimiter,
coordinates, encoding and srid are left out or detected again if the old ones no longer work.

Any other flag changes that setting, an empty value removes it, and a FILE replaces the layer's data.
If other layers or environments would change too, the command names them or refuses.`,
		Example: `  honua layer update stations --column platforms
  honua layer update stations data/stations_2027.csv --rename tracks=platforms`,
		Args: cobra.RangeArgs(1, 2),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "" { // it would add a layer
				return &cli.UsageError{Command: cmd, Err: errors.New("the id of the layer is empty")}
			}
			if err := add.Flags().Set("update", args[0]); err != nil {
				return err
			}
			return add.RunE(cmd, args[1:])
		},
	}
	add.Flags().VisitAll(func(flag *pflag.Flag) {
		if flag.Name != "update" {
			command.Flags().AddFlag(flag)
		}
	})
	command.Flag("column").Usage = "also publish this column; can be repeated"
	command.Flag("rename").Usage = "a renamed column that is not detected, as `OLD=NEW`; can be repeated"
	return command
}

// registerFileFlags adds the flags that say how data are read.
func registerFileFlags(flags *pflag.FlagSet, o *layeredit.Options) {
	flags.StringVar(&o.GeometryColumn, "geometry-column", "", "the column with the geometries, if a table has several")
	flags.StringVar(&o.IDColumn, "id-column", "", "the column with the ids")
	flags.IntVar(&o.SRID, "srid", 0, "the EPSG code of data that do not declare their CRS")
	flags.StringVar(&o.Type, "type", "", "GeoJSON, JSON, CSV, Excel, Shapefile or GeoPackage")
	flags.StringVar(&o.Records, "records", "", "JSON: the path of the records, such as data.stops")
	flags.StringVar(&o.X, "x", "", "CSV, Excel and JSON: the column with the longitude or easting")
	flags.StringVar(&o.Y, "y", "", "CSV, Excel and JSON: the column with the latitude or northing")
	flags.StringVar(&o.WKT, "wkt", "", "CSV, Excel and JSON: the column with geometries as well-known text")
	flags.StringVar(&o.Delimiter, "delimiter", "", "CSV: one character, or tab")
	flags.StringVar(&o.Encoding, "encoding", "", "CSV and Shapefile: a name such as windows-1252 or shift_jis")
	flags.StringVar(&o.HiddenRows, "hidden-rows", "", "Excel: publish or skip the rows that the sheet hides")
	flags.StringVar(&o.Range, "range", "", "Excel: the cells of the table, from its first heading, such as B3:H")
}

// check refuses flags that would have no effect.
func (o layerAddFlags) check(args []string) error {
	severalTables := len(o.tables) > 1 || (o.DataSource != "" && layeredit.IsTablePattern(o.Table))
	switch {
	case severalTables && (o.DataSource == "" || o.update != ""):
		return errors.New("several tables need --datasource, and cannot be combined with --update")
	case severalTables && (o.ID != "" || o.Title != ""):
		return errors.New("--id and --title name one layer; add that table alone")
	case len(args) > 0 && o.DataSource != "":
		return errors.New("--datasource takes no files")
	case len(o.renames) > 0 && o.update == "":
		return errors.New("--rename needs --update")
	case slices.ContainsFunc(o.renames, func(rename string) bool { return !strings.Contains(rename, "=") }):
		return errors.New("--rename takes the old and the new name of a column, as in --rename tracks=platforms")
	case o.update != "" && len(args) > 1:
		return errors.New("--update takes one file or pattern; put a pattern into quotes")
	case o.update != "":
	case o.DataSource != "" && (o.Table == "" || o.Type != "" || o.FileOptions != model.FileOptions{}):
		return errors.New("--datasource needs --table, and takes no options of files")
	case o.DataSource == "" && len(args) == 0:
		return errors.New("name a file, a table with --datasource and --table, or a layer with --update")
	case o.ID != "" && len(args) > 1:
		return errors.New("--id names one layer; to make one layer of several files, put their pattern into quotes")
	}
	return nil
}

// settingKeys has the key in the configuration for each flag whose value is written as it is.
func settingKeys() map[string]string {
	return map[string]string{
		"id": "id", "title": "title", "service": "service", "license": "license", "attribution": "attribution", "datasource": "datasource",
		"geometry-column": "geometryColumn", "id-column": "idColumn",
		"type": "type", "records": "records", "hidden-rows": "hiddenRows", "range": "range",
		"x": "x", "y": "y", "wkt": "wkt", "delimiter": "delimiter", "encoding": "encoding", "file-column": "fileColumn",
	}
}

// settings returns what the flags and the argument of an update say. Flags that are not given change nothing.
func (o layerAddFlags) settings(flags *pflag.FlagSet, args []string) layeredit.Settings {
	given := layeredit.Settings{}
	for flag, key := range settingKeys() {
		if flags.Changed(flag) {
			given[key] = flags.Lookup(flag).Value.String()
		}
	}
	if flags.Changed("table") {
		given["table"] = o.Table
	}
	if flags.Changed("srid") {
		given["srid"] = layeredit.SRIDSetting(o.SRID)
	}
	if flags.Changed("private") {
		given["access"] = layeredit.Access(o.Private)
	}
	if len(args) > 0 {
		given["path"] = args[0]
	}
	return given
}

// columns returns the columns that the flags ask to add and to rename.
func (o layerAddFlags) columns() layeredit.Columns {
	columns := layeredit.Columns{Add: o.Columns, Rename: map[string]string{}}
	for _, rename := range o.renames {
		from, to, _ := strings.Cut(rename, "=")
		columns.Rename[from] = to
	}
	return columns
}

// withEditor calls a function with the configuration in a folder.
func withEditor(ctx context.Context, dir, environment string, use func(*layeredit.Editor) error) error {
	tree, err := openCheckout(dir)
	if err != nil {
		return err
	}
	defer tree.Close()
	editor, err := layeredit.Open(ctx, tree, dir, environment)
	if err != nil {
		return err
	}
	defer editor.Close()
	return use(editor)
}

func editLayers(ctx context.Context, o layerAddFlags, given layeredit.Settings, args []string) (answer layersView, err error) {
	err = withEditor(ctx, o.dir, o.environment, func(editor *layeredit.Editor) error {
		switch {
		case o.update != "":
			answer.Layers, err = editor.Update(ctx, o.update, given, o.columns())
		case o.DataSource != "":
			answer.Layers, answer.Skipped, err = editor.AddTables(ctx, o.tables, o.Options)
			if len(answer.Layers) > 0 && editor.IsLive(o.DataSource) {
				answer.liveSource = o.DataSource
			}
		default:
			answer.Layers, err = editor.Add(ctx, args, o.Options)
		}
		return err
	})
	return answer, err
}

func printLayers(w io.Writer, answer layersView, updated bool) error {
	var out strings.Builder
	row := func(label string, values ...string) { printRow(&out, label, values...) }
	for i, layer := range answer.Layers {
		verb := "Added"
		features := english.Plural(layer.Features, "feature", "")
		if updated && len(layer.Changes) > 0 {
			verb = "Updated"
		} else if updated {
			verb = "Nothing changes for"
		}
		if layer.Estimated {
			features = "about " + features
		}
		if i > 0 {
			out.WriteByte('\n')
		}
		fmt.Fprintf(&out, "%s %s in %s\n", verb, layer.ID, terminal.Sanitize(layer.File))
		row("Changes", layer.Changes...)
		row("Data", features, layer.GeometryType)
		if box := layer.Extent; box != nil {
			row("Extent", fmt.Sprintf("%.4f, %.4f, %.4f, %.4f", box[0], box[1], box[2], box[3]))
		}
		row("Id column", layer.IDColumn)
		row("Publishes", layer.Columns...)
		if len(layer.Listable) > 0 {
			row("Not published", strings.Join(layer.Listable, ", ")+" (honua layer add --update "+layer.ID+" --column NAME)")
		}
		if len(layer.Samples) > 0 {
			row("Sample words", strings.Join(layer.Samples, ", ")+" (if they look wrong: honua layer add --update "+layer.ID+" --encoding NAME)")
		}
		row("Environments", layer.Environments...)
		row("Private in", layer.Private...)
		printCaveats(&out, layer.SideEffects, layer.Warnings)
	}
	if len(answer.Layers) > 0 && len(answer.Skipped) > 0 {
		out.WriteByte('\n')
	}
	for _, skipped := range answer.Skipped {
		fmt.Fprintf(&out, "Skipped %s: %s\n", terminal.Sanitize(skipped.Table), terminal.Sanitize(skipped.Reason))
	}
	if answer.liveSource != "" {
		fmt.Fprintf(&out, captureHint, terminal.Sanitize(answer.liveSource))
	}
	_, err := io.WriteString(w, out.String())
	return err
}

const captureHint = `
Readers will see every change of these rows at once. To hold back broken loads for review, add
"capture": { "every": "1h" } to the data source %s.
`

// printRow prints nothing if there are no values.
func printRow(out *strings.Builder, label string, values ...string) {
	if text := strings.Join(values, ", "); text != "" {
		fmt.Fprintf(out, "  %-15s%s\n", label+":", terminal.Sanitize(text))
	}
}

func printCaveats(out *strings.Builder, effects []layeredit.SideEffect, warnings []string) {
	for _, effect := range effects {
		printRow(out, "Also changes", effect.String())
	}
	for _, warning := range warnings {
		printRow(out, "Warning", warning)
	}
}
