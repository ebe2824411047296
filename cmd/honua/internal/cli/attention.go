package cli

import (
	"fmt"
	"io"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/view"
)

// AttentionLines formats the entries whose Informational field equals informational, one line each.
func AttentionLines(entries []view.AttentionEntry, informational bool) []string {
	lines := []string{}
	for _, entry := range entries {
		if entry.Informational == informational {
			lines = append(lines, entry.String())
		}
	}
	return lines
}

// PrintLines prints a heading and its lines, each after a marker. It prints nothing without lines.
func PrintLines(w io.Writer, heading, marker string, lines []string) {
	if len(lines) > 0 {
		fmt.Fprint(w, heading)
	}
	for _, line := range lines {
		fmt.Fprintln(w, marker+terminal.Line(line))
	}
}
