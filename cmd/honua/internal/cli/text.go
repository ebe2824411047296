package cli

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/internal/syntax/excerpt"
	"github.com/honua-io/honua-gitops/internal/view"
)

// Clip cuts a text to one line of at most length characters.
func Clip(text string, length int) string {
	return excerpt.Fit(strings.Join(strings.Fields(terminal.Sanitize(text)), " "), length)
}

// Clip is like the function Clip, but does not shorten texts in a wide table.
func (s *Session) Clip(text string, length int) string {
	if s.wide() {
		length = 1 << 20
	}
	return Clip(text, length)
}

// UTC formats a time for tables, in seconds.
func UTC(t *view.Time) string {
	if t == nil || t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05Z")
}

// elapsed formats a duration for progress displays.
func elapsed(d time.Duration) string { return fmt.Sprintf("%.1fs", d.Seconds()) }

// YesNo formats a boolean for tables.
func YesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

// Number formats an integer for tables.
func Number(n uint64) string { return strconv.FormatUint(n, 10) }

// Newline prints an empty line.
func Newline(w io.Writer) { fmt.Fprintln(w) }

// PrintField prints one line "name: value". It prints nothing if the value is empty.
func PrintField(w io.Writer, name, value string) {
	if value != "" {
		fmt.Fprintf(w, "%-14s %s\n", name+":", terminal.Line(value))
	}
}
