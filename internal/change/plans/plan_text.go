package plans

import (
	"bytes"
	"cmp"
	"fmt"
	"io"
	"strconv"
	"strings"
	"unicode"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// maxTextReasons is the maximum number of reasons in a plan's text and Markdown output.
const maxTextReasons = 10

// TextFormat selects a variant of a plan's text.
type TextFormat struct {
	// Wide adds all reasons, all changed columns, and the place of each change as file:line:column.
	Wide bool
	// OmitEmpty leaves out the sections that would only say "None".
	OmitEmpty bool
}

// Write prints a plan for people, beginning with its risk and the main reasons. The section "Breaking" is there only if
// something is.
func (f TextFormat) Write(w io.Writer, p Plan) error {
	item := wideItemText
	change := wideChangeText
	if !f.Wide {
		p = p.LimitReasons(maxTextReasons)
		item = itemText
		change = changeText
	}
	out := &bytes.Buffer{}
	if p.ConfigurationOf != "" {
		fmt.Fprintf(out, "Deployment Plan for %s with the configuration of %s\n", printable(p.Environment), printable(p.ConfigurationOf))
		fmt.Fprintf(out, "Commit: %s\n", p.target())
	} else {
		fmt.Fprintf(out, "Deployment Plan for %s\n", printable(p.Environment))
		fmt.Fprintf(out, "Commit: %s -> %s\n", shortCommit(p.FromCommit), p.target())
	}
	if p.isUnknown() {
		fmt.Fprintf(out, "Risk Level: %s\n", unknownRisk)
		warningSection(out, "Warnings", p.Warnings)
		_, err := w.Write(out.Bytes())
		return err
	}
	writeVerdict(out, p)
	if f.OmitEmpty && p.Empty() {
		fmt.Fprint(out, "\nNo changes.\n")
	}
	f.section(out, "Added", len(p.Added), func(i int) string { return item(p.Added[i]) })
	f.section(out, "Modified", len(p.Modified), func(i int) string { return change(p.Modified[i]) })
	f.section(out, "Removed", len(p.Removed), func(i int) string { return item(p.Removed[i]) })
	if len(p.Breaking) > 0 {
		section(out, "Breaking", len(p.Breaking), func(i int) string { return breakingText(p.Breaking[i]) })
	}
	f.section(out, "Migrations", len(p.Migrations), func(i int) string { return printable(p.Migrations[i]) })
	warningSection(out, "Warnings", p.NewWarnings())
	warningSection(out, "Existing Warnings", p.ExistingWarnings)
	fmt.Fprintf(out, "\nEstimated Duration: %s\n", durationText(p.EstimatedDurationSeconds))
	_, err := w.Write(out.Bytes())
	return err
}

func writeVerdict(w *bytes.Buffer, p Plan) {
	fmt.Fprintf(w, "Risk Level: %s\n", p.riskText())
	for _, r := range p.Reasons {
		fmt.Fprintf(w, "  - %s%s\n", printable(r.String()), p.reasonNote(r))
		if r.Rows != "" {
			fmt.Fprintf(w, "    %s\n", printable(r.Rows))
		}
	}
	if p.OmittedReasons > 0 {
		fmt.Fprintf(w, "  - and %s more\n", quantity.Number(p.OmittedReasons))
	}
	for _, hint := range p.signHints() {
		fmt.Fprintf(w, "  %s\n", hint)
	}
	w.WriteString(p.SuggestionsText())
}

// SuggestionsText returns the suggestions as a section of a plan's text, or "" if there are none.
func (p Plan) SuggestionsText() string {
	if len(p.Suggestions) == 0 {
		return ""
	}
	var text strings.Builder
	fmt.Fprintf(&text, "\n%s\n", suggestionsTitle)
	for _, s := range p.Suggestions {
		fmt.Fprintf(&text, "  %s:\n", printable(s.Place))
		for _, line := range s.Lines {
			fmt.Fprintf(&text, "    %s\n", printable(line))
		}
		for _, note := range s.Notes {
			fmt.Fprintf(&text, "  %s\n", printable(note))
		}
	}
	return text.String()
}

func warningSection(w *bytes.Buffer, title string, warnings []string) {
	if len(warnings) > 0 {
		section(w, title, len(warnings), func(i int) string { return printable(warnings[i]) })
	}
}

func (f TextFormat) section(w *bytes.Buffer, title string, count int, line func(int) string) {
	if count > 0 || !f.OmitEmpty {
		section(w, title, count, line)
	}
}

func section(w *bytes.Buffer, title string, count int, line func(int) string) {
	fmt.Fprintf(w, "\n%s:\n", title)
	for i := range count {
		fmt.Fprintf(w, "  - %s\n", line(i))
	}
	if count == 0 {
		fmt.Fprint(w, "  - None\n")
	}
}

func itemText(i Item) string {
	if i.ID == i.File {
		return fmt.Sprintf("%s: %s", i.Kind, printable(i.ID))
	}
	return fmt.Sprintf("%s: %s (%s)", i.Kind, printable(i.ID), printable(i.File)) + dataText(i, false)
}

func wideItemText(i Item) string {
	if i.ID == i.File {
		return itemText(i)
	}
	return fmt.Sprintf("%s: %s (%s)", i.Kind, printable(i.ID), printable(i.Position().String())) + dataText(i, true)
}

func wideChangeText(c Change) string {
	return fieldsText(c) + " " + printable(c.Position().String()) + dataText(c.Item, true)
}

// Summary says in words how columns, features or values change. It is empty if the item says nothing about them.
func (i Item) Summary() string { return i.summary(false) }

func (i Item) summary(wide bool) string {
	switch {
	case i.Data == nil:
		return i.Detail
	case i.Detail == "":
		return i.Data.Text(wide)
	}
	return i.Detail + "; " + i.Data.Text(wide)
}

// dataText returns the summary as the end of a line, or nothing.
func dataText(i Item, wide bool) string {
	if summary := i.summary(wide); summary != "" {
		return ": " + printable(summary)
	}
	return ""
}

// fieldTexts returns the fields, each with its values if the plan has them.
func (c Change) fieldTexts() []string {
	values := make(map[string]string, len(c.Values))
	for _, v := range c.Values {
		values[v.Field] = v.String()
	}
	texts := make([]string, len(c.Fields))
	for i, field := range c.Fields {
		texts[i] = cmp.Or(values[field], field)
	}
	return texts
}

func changeText(c Change) string { return fieldsText(c) + dataText(c.Item, false) }

func fieldsText(c Change) string {
	return fmt.Sprintf("%s: %s (%s)", c.Kind, printable(c.ID), printable(strings.Join(c.fieldTexts(), ", ")))
}

func breakingText(b Breaking) string {
	return fmt.Sprintf("%s: %s (%s)", b.Kind, printable(b.ID), printable(b.Reason))
}

// target names what the plan leads to.
func (p Plan) target() string {
	if p.ToCommit == "" && p.FromCommit != "" {
		return "working tree"
	}
	return shortCommit(p.ToCommit)
}

// shortCommit returns the first seven characters of a commit.
func shortCommit(commit string) string {
	if commit == "" {
		return "none"
	}
	return printable(commit[:min(len(commit), 7)])
}

func durationText(seconds int) string {
	switch {
	case seconds <= 0:
		return "unknown"
	case seconds == 1:
		return "1 second"
	default:
		return strconv.Itoa(seconds) + " seconds"
	}
}

// printable quotes a text from a repository if it has characters that could control a terminal.
func printable(text string) string {
	if strings.ContainsFunc(text, func(r rune) bool { return !unicode.IsPrint(r) }) {
		return strconv.Quote(text)
	}
	return text
}
