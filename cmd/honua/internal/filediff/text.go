package filediff

import (
	"fmt"
	"io"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

const noFiles = "No GeoJSON, CSV, Shapefile or GeoPackage features change."

// WriteText writes the report for a terminal, without its Errors and Notices. wide shows all values in full.
func (r *Report) WriteText(w io.Writer, wide bool) error {
	var blocks []string
	for _, f := range r.Files {
		if f.Error == "" {
			blocks = append(blocks, f.text(wide))
		}
	}
	switch {
	case len(r.Files) > 0 || len(r.Notices()) > 0:
	case len(r.Skipped) == 1:
		blocks = append(blocks, oneLine("Skipped "+r.Skipped[0].Path+": "+r.Skipped[0].Reason)+"\n")
	default:
		blocks = append(blocks, noFiles+"\n")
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
	width := 0
	for _, feature := range f.Features {
		width = max(width, len(clip([]rune(feature.Name))))
	}
	for _, feature := range f.Features {
		lines = append(lines, fmt.Sprintf("  %-7s  %-*s  %s", feature.Change, width, string(clip([]rune(feature.Name))), feature.details(wide)))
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
