package filediff

import (
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const noFiles = "No GeoJSON, JSON, CSV, Shapefile or GeoPackage features change."

// WriteText writes the report for a terminal. It names what was not compared, and leaves the reasons to Errors and Notices.
// wide shows all values in full.
func (r *Report) WriteText(w io.Writer, wide bool) error {
	if r.onlyFile != "" && r.OtherFiles > 0 { // as for most files that git difftool passes
		_, err := fmt.Fprintln(w, oneLine("Skipped "+r.onlyFile+": it has no features"))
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
		closing = oneLine("Not compared: "+strings.Join(missing, ", ")) + "\n"
	} else if len(blocks) == 0 {
		closing = noFiles + "\n"
	}
	if note := r.otherFilesNote(); note != "" {
		closing += note + "\n"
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
		lines = append(lines, fmt.Sprintf("  ! %s (%s)", sign.Message, sign.Code))
		if sign.Rows != "" {
			lines = append(lines, "    "+sign.Rows)
		}
	}
	for _, warning := range f.Warnings {
		lines = append(lines, "  Warning: "+warning)
	}
	labelWidth, width := len("changed"), 0
	for _, feature := range f.Features {
		labelWidth = max(labelWidth, len(feature.label))
		width = max(width, len(clip([]rune(feature.Name))))
	}
	for _, feature := range f.Features {
		name := string(clip([]rune(feature.Name)))
		lines = append(lines, fmt.Sprintf("  %-*s  %-*s  %s", labelWidth, feature.label, width, name, feature.details(wide)))
	}
	if f.unlisted > 0 {
		lines = append(lines, fmt.Sprintf("  … and %s more; --open shows the changes on a map", quantity.Number(f.unlisted)))
	}
	var out strings.Builder
	for _, line := range lines {
		out.WriteString(strings.TrimRight(oneLine(line), " ") + "\n")
	}
	return out.String()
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
