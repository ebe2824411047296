package author

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/cli"
	"github.com/honua-io/honua-gitops/cmd/honua/internal/filediff"
)

// These output formats have features.
const (
	formatGeoJSON = "geojson"
	formatHTML    = "html"
)

type diffFlags struct {
	filediff.Options
	output                outputFlags
	from, to              string
	exitCode, failOnSigns bool
}

// NewDiffCommand returns `honua diff`.
func NewDiffCommand(s *cli.Session) *cobra.Command {
	var o diffFlags
	command := &cobra.Command{
		Use:   "diff [OLD NEW | [--from REV [--to REV]] [PATH...]]",
		Short: "Show which features of data files change; needs no configuration",
		Long: `Compare GeoJSON, JSON, CSV, Excel, Shapefile and GeoPackage files feature by feature, and look for signs of a
broken export. Features need no ids, and the options of a file are detected as by "honua layer add".

Two arguments without --from are the old and the new file. Otherwise, compare the working tree with HEAD,
or two revisions; arguments then limit the paths, as in Git. With three dots, as in --from main..., the
comparison starts at the merge base. Changes outside the features are named too, and so are the changed
files and tables that were not compared.

-o also takes markdown, geojson, and html for one page with a map. Every output shows whole files,
including rows and columns that a layer keeps private. For public data only, use "honua plan -o html".`,
		Example: `  honua diff old.geojson new.csv
  honua diff --open
  honua diff --from origin/main... -o html --output-file review.html
  honua diff --from HEAD~1 --fail-on-signs data
  honua diff --from HEAD~1 --fail-on-signs --expect count-dropped`,
		Args:        cobra.ArbitraryArgs,
		Annotations: cli.MoreFormats(cli.FormatMarkdown, formatGeoJSON, formatHTML),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := checkPlanFlags(cmd); err != nil {
				return err
			}
			return o.output.run(cmd, s, func() error { return o.run(cmd.Context(), s, args) })
		},
	}
	flags := command.Flags()
	flags.StringVar(&o.from, "from", "", "the revision to compare with; without it, the working tree is compared with HEAD")
	flags.StringVar(&o.to, "to", "HEAD", "the revision to look at")
	o.output.register(command)
	flags.BoolVar(&o.exitCode, "exit-code", false, "exit with 2 if something differs, or was not compared")
	flags.BoolVar(&o.failOnSigns, "fail-on-signs", false, "exit with 2 if there is a sign of a broken export")
	flags.StringSliceVar(&o.Expected, "expect", nil, "accept the sign with this code: it is shown, but does not fail the command; can be repeated")
	flags.StringArrayVar(&o.Columns, "column", nil, "compare only this column; can be repeated")
	flags.Var((*repeatedString)(&o.Tables), "table", "compare only this table of a GeoPackage, this sheet of a workbook, or this Shapefile in an archive; can be repeated")
	registerFileFlags(flags, &o.Options.Options)
	return command
}

func (o *diffFlags) run(ctx context.Context, s *cli.Session, args []string) error {
	files, err := o.selectFiles(ctx, s, args)
	if err != nil {
		return err
	}
	defer files.Close()
	if files.Warning != "" {
		s.Warn([]string{files.Warning})
	}
	if files.Uncommitted {
		fmt.Fprintln(s.Err, "There are uncommitted changes, which this diff leaves out. To see them, leave out --from.")
	}
	// If the output goes to a program such as head, SIGPIPE would kill this process before it removes its copies of the data.
	brokenPipe := make(chan os.Signal, 1)
	signal.Notify(brokenPipe, syscall.SIGPIPE)
	defer signal.Stop(brokenPipe)
	report, err := o.write(ctx, s, files)
	if errors.Is(err, syscall.EPIPE) {
		return cli.ErrReported
	}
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
	case o.output.open:
		return o.writePageIfChanged(ctx, s, files)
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

// writePageIfChanged writes no page if there is nothing to look at, so that no browser opens.
func (o *diffFlags) writePageIfChanged(ctx context.Context, s *cli.Session, files *filediff.Selection) (*filediff.Report, error) {
	var page bytes.Buffer
	report, err := files.WriteHTML(ctx, &page, o.Options)
	if err != nil {
		return nil, err
	}
	if !report.Differs() {
		return report, report.WriteText(o.output.terminal, false)
	}
	_, err = page.WriteTo(s.Out)
	return report, err
}
