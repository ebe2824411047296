package main

import (
	"fmt"
	"io"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/terminal"
	"github.com/honua-io/honua-gitops/cmd/honua/view"
)

// clip cuts a text to one line of at most length characters.
func clip(text string, length int) string {
	runes := []rune(strings.Join(strings.Fields(terminal.Sanitize(text)), " "))
	if len(runes) <= length {
		return string(runes)
	}
	return string(runes[:length-1]) + "…"
}

// clip is like the function clip, but does not shorten texts in a wide table.
func (s *session) clip(text string, length int) string {
	if s.wide() {
		length = 1 << 20
	}
	return clip(text, length)
}

// utc formats a time for tables, in seconds.
func utc(t *view.Time) string {
	if t == nil || t.IsZero() {
		return ""
	}
	return t.UTC().Format("2006-01-02 15:04:05Z")
}

// elapsed formats a duration for progress displays.
func elapsed(d time.Duration) string { return fmt.Sprintf("%.1fs", d.Seconds()) }

func yesNo(yes bool) string {
	if yes {
		return "yes"
	}
	return "no"
}

func number(n uint64) string { return strconv.FormatUint(n, 10) }

func newline(w io.Writer) { fmt.Fprintln(w) }

// pair prints one line "name: value". It prints nothing if the value is empty.
func pair(w io.Writer, name, value string) {
	if value != "" {
		fmt.Fprintf(w, "%-14s %s\n", name+":", terminal.Sanitize(value))
	}
}

// required marks a flag as required. It panics if there is no such flag, which
// is a mistake in this program.
func required(command *cobra.Command, flag string) {
	if err := command.MarkFlagRequired(flag); err != nil {
		panic(err)
	}
}
