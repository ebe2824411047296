package author

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/filediff"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/layeredit"
)

// These output formats have features.
const (
	formatGeoJSON = "geojson"
	formatHTML    = "html"
)

type diffFlags struct {
	layeredit.Options
	from, to                    string
	open, exitCode, failOnSigns bool
}

// NewDiffCommand returns `honua diff`.
func NewDiffCommand(s *cli.Session) *cobra.Command {
	var o diffFlags
	command := &cobra.Command{
		Use:   "diff [OLD NEW | [--from REV [--to REV]] [PATH...]]",
		Short: "Show which features of data files change; needs no configuration",
		Long: `Compare GeoJSON, CSV, Shapefile and GeoPackage files feature by feature, and look for signs of a broken
export. Features need no ids, and the options of a file are detected as by "honua layer add".

Two arguments without --from are the old and the new file. Otherwise, compare the working tree with HEAD,
or two revisions; arguments then limit the paths, and files without features are skipped.

-o also takes markdown, geojson, and html for one page with a map. Every output shows whole files,
including rows and columns that a layer keeps private. For public data only, use "honua plan -o html".`,
		Example: `  honua diff old.geojson new.csv
  honua diff --open
  honua diff --from origin/main -o html > review.html
  honua diff --from HEAD~1 --fail-on-signs data`,
		Args: cobra.ArbitraryArgs,
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkPlanFlags(cmd); err != nil {
				return err
			}
			if err := s.CheckFormat(cli.FormatMarkdown, formatGeoJSON, formatHTML); err != nil {
				return err
			}
			if o.open && s.Flags.Output != cli.FormatTable && s.Flags.Output != formatHTML {
				return &cli.UsageError{Command: cmd, Err: errors.New("--open shows the HTML page: leave out -o")}
			}
			return o.run(cmd.Context(), s, args)
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.from, "from", "", "the revision to compare with; without it, the working tree is compared with HEAD")
	flags.StringVar(&o.to, "to", "HEAD", "the revision to look at")
	flags.BoolVar(&o.open, "open", false, "show the changes on a map, in the browser")
	flags.BoolVar(&o.exitCode, "exit-code", false, "exit with 2 if something differs")
	flags.BoolVar(&o.failOnSigns, "fail-on-signs", false, "exit with 2 if there is a sign of a broken export")
	flags.StringArrayVar(&o.Columns, "column", nil, "compare only this column; can be repeated")
	flags.StringVar(&o.Table, "table", "", "the table of a GeoPackage, or the Shapefile in an archive")
	registerFileFlags(flags, &o.Options)
	return command
}

func (o *diffFlags) run(ctx context.Context, s *cli.Session, args []string) error {
	files, err := o.selectFiles(ctx, s, args)
	if err != nil {
		return err
	}
	if files.Uncommitted {
		fmt.Fprintln(s.Err, "There are uncommitted changes, which this diff leaves out. To see them, leave out --from.")
	}
	report, err := o.write(ctx, s, files)
	if err != nil {
		return err
	}
	for _, line := range report.Notices() {
		fmt.Fprintln(s.Err, line)
	}
	failures := report.Errors()
	for _, line := range failures {
		fmt.Fprintln(s.Err, "Error:", line)
	}
	switch {
	case len(failures) > 0:
		return cli.ErrReported
	case o.exitCode && report.Differs(), o.failOnSigns && report.HasSigns():
		return cli.ErrPending
	}
	return nil
}

func (o *diffFlags) selectFiles(ctx context.Context, s *cli.Session, args []string) (*filediff.Selection, error) {
	if len(args) == 2 && o.from == "" {
		return filediff.TwoFiles(args[0], args[1], s.Env)
	}
	return filediff.Revisions(ctx, o.from, o.to, args)
}

func (o *diffFlags) write(ctx context.Context, s *cli.Session, files *filediff.Selection) (*filediff.Report, error) {
	switch {
	case o.open:
		return o.openPage(ctx, s, files)
	case s.Flags.Output == formatHTML:
		return files.WriteHTML(ctx, s.Out, o.Options)
	case s.Flags.Output == formatGeoJSON:
		return files.WriteGeoJSON(ctx, s.Out, o.Options)
	}
	report, err := files.Compare(ctx, o.Options, nil)
	if err != nil {
		return nil, err
	}
	if s.Flags.Output == cli.FormatMarkdown {
		return report, report.WriteMarkdown(s.Out)
	}
	return report, s.Print(report, func(w io.Writer) error { return report.WriteText(w, s.Flags.Output != cli.FormatTable) })
}

// openPage leaves the page in a file that only the user can read, because the browser opens it after the command has exited.
func (o *diffFlags) openPage(ctx context.Context, s *cli.Session, files *filediff.Selection) (*filediff.Report, error) {
	page, err := os.CreateTemp("", "honua-diff-*.html")
	if err != nil {
		return nil, err
	}
	report, err := files.WriteHTML(ctx, page, o.Options)
	if err := errors.Join(err, page.Close()); err != nil {
		return nil, errors.Join(err, os.Remove(page.Name()))
	}
	if !report.Differs() {
		return report, errors.Join(report.WriteText(s.Out, false), os.Remove(page.Name()))
	}
	fmt.Fprintln(s.Out, "The review is in", page.Name())
	if err := s.OpenBrowser(ctx, page.Name()); err != nil {
		fmt.Fprintf(s.Err, "No browser could be started (%v). Open the file yourself, or set BROWSER.\n", err)
	}
	return report, nil
}
