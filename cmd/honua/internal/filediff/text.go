package filediff

import (
	"fmt"
	"io"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const noFiles = "No GeoJSON, JSON, CSV, Excel, Shapefile or GeoPackage features change."

// maxUncompared is the maximum number of names shown after "Not compared:".
const maxUncompared = 50

// WriteText writes the report for a terminal. It names what was not compared, and leaves the reasons to Errors and Notices.
// wide shows all values in full.
func (r *Report) WriteText(w io.Writer, wide bool) error {
	if r.onlyFile != "" && r.OtherFiles > 0 && len(r.Folders) == 0 { // the usual case when git difftool passes one file at a time
		_, err := fmt.Fprintln(w, oneLine("Skipped "+r.onlyFile+": not examined, because no features are recognized in it"))
		return err
	}
	var blocks []string
	for _, f := range r.forPeople() {
		if f.Error == "" {
			blocks = append(blocks, f.text(wide))
		}
	}
	var closing string
	if missing := r.notCompared(); len(missing) > 0 {
		closing = oneLine("Not compared: "+listNames(missing, maxUncompared, wide)) + "\n"
	} else if len(blocks) == 0 {
		closing = noFiles + "\n"
	}
	if r.OtherFiles > 0 {
		closing += oneLine("Not examined: "+r.unexamined()) + "\n"
	}
	if closing != "" {
		blocks = append(blocks, closing)
	}
	_, err := io.WriteString(w, strings.Join(blocks, "\n"))
	return err
}

func (f *File) text(wide bool) string {
	lines := []string{f.title() + ": " + f.Summary}
	for _, sign := range f.signs() {
		lines = append(lines, fmt.Sprintf("  ! %s (%s)", sign.Message, signCode(sign)))
		if sign.Rows != "" {
			lines = append(lines, "    "+sign.Rows)
		}
	}
	for _, warning := range f.Warnings {
		lines = append(lines, "  Warning: "+warning)
	}
	details := f.details(wide)
	labelWidth := len("changed")
	nameWidth := 0
	for _, d := range details {
		labelWidth = max(labelWidth, len(d.label))
		nameWidth = max(nameWidth, utf8.RuneCountInString(d.name))
	}
	for _, d := range details {
		lines = append(lines, fmt.Sprintf("  %-*s  %-*s  %s", labelWidth, d.label, nameWidth, d.name, d.text))
	}
	if f.unlisted > 0 {
		lines = append(lines, fmt.Sprintf("  … and %s more; --open shows the changes on a map", quantity.Number(f.unlisted)))
	}
	if f.folder != nil && f.folder.members != nil {
		lines = append(lines, "  Files: "+listNames(f.folder.fileNames(), maxFeatures, wide))
	}
	var out strings.Builder
	for _, line := range lines {
		out.WriteString(strings.TrimRight(oneLine(line), " ") + "\n")
	}
	return out.String()
}

// listNames joins the given names. Unless `wide` is set, it shows at most `limit` names, followed by a count of the rest.
func listNames(names []string, limit int, wide bool) string {
	if wide {
		limit = len(names)
	}
	return quantity.List(names, limit)
}

// oneLine keeps a text from controlling a terminal, and from passing for further lines of output.
func oneLine(text string) string {
	return terminal.Sanitize(strings.Map(func(r rune) rune {
		if unicode.IsSpace(r) {
			return ' '
		}
		return r
	}, text))
}
