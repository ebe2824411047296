package clusterapply

import (
	"cmp"
	"fmt"
	"io"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
)

// String returns the step as one line.
func (s Step) String() string {
	return terminal.Sanitize(cmp.Or(s.Node, "cluster") + ": " + s.Description)
}

// String returns the finding as one line.
func (f Finding) String() string {
	if f.Node == "" {
		return terminal.Sanitize(f.Message)
	}
	return terminal.Sanitize(f.Node + ": " + f.Message)
}

// WriteSteps writes the steps, with the values of the shared settings that change.
func (p Plan) WriteSteps(w io.Writer) {
	if len(p.Steps) > 0 {
		fmt.Fprintln(w, "Plan:")
	}
	for i, step := range p.Steps {
		fmt.Fprintf(w, "  %d. %s\n", i+1, step)
		if step.Action != Share {
			continue
		}
		for _, change := range p.Settings {
			line := fmt.Sprintf("%s: %s -> %s", change.Key, cmp.Or(change.Before, "not set"), cmp.Or(change.After, "not set"))
			fmt.Fprintf(w, "       %s\n", terminal.Sanitize(line))
		}
	}
}

// WriteFindings writes what the plan does not change.
func (p Plan) WriteFindings(w io.Writer) {
	writeFindings(w, "Conflicts:", p.Conflicts)
	writeFindings(w, "Not possible now:", p.Blocked)
	writeFindings(w, "Left to you:", p.Skipped)
}

func writeFindings(w io.Writer, title string, findings []Finding) {
	if len(findings) > 0 {
		fmt.Fprintln(w, title)
	}
	for _, finding := range findings {
		fmt.Fprintf(w, "  - %s\n", finding)
	}
}
