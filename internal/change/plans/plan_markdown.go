package plans

import (
	"bytes"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// Each list ends after so many lines or bytes, because comments on pull requests are limited to 64 KB.
const (
	maxMarkdownItems = 100
	maxMarkdownBytes = 7 << 10
)

// WriteMarkdown prints a plan as a comment for a pull request.
func WriteMarkdown(w io.Writer, p Plan) error {
	out := &bytes.Buffer{}
	if p.ConfigurationOf != "" {
		fmt.Fprintf(out, "## Deployment Plan for %s with the configuration of %s\n\n", code(p.Environment), code(p.ConfigurationOf))
		fmt.Fprintf(out, "**Commit:** %s  \n", code(p.target()))
	} else {
		fmt.Fprintf(out, "## Deployment Plan for %s\n\n", code(p.Environment))
		fmt.Fprintf(out, "**Commit:** %s → %s  \n", code(shortCommit(p.FromCommit)), code(p.target()))
	}
	if p.isUnknown() {
		fmt.Fprintf(out, "**Risk Level:** %s\n", unknownRisk)
		markdownList(out, "Warnings", p.Warnings, code)
		_, err := w.Write(out.Bytes())
		return err
	}
	markdownVerdict(out, p.LimitReasons(maxTextReasons))
	if p.Empty() {
		fmt.Fprint(out, "\nNothing changes.\n")
	}
	markdownList(out, "Breaking", p.Breaking, func(b Breaking) string {
		return fmt.Sprintf("%s %s: %s", b.Kind, code(b.ID), code(b.Reason))
	})
	markdownList(out, "Added", p.Added, markdownItem)
	markdownList(out, "Modified", p.Modified, func(c Change) string {
		fields := c.fieldTexts()
		for i := range fields {
			fields[i] = code(fields[i])
		}
		return fmt.Sprintf("%s %s: %s%s%s", c.Kind, code(c.ID), strings.Join(fields, ", "), positionText(c.Item), dataMarkdown(c.Item))
	})
	markdownList(out, "Removed", p.Removed, markdownItem)
	markdownList(out, "Migrations", p.Migrations, code)
	markdownList(out, "Warnings", p.NewWarnings(), code)
	markdownList(out, "Existing Warnings", p.ExistingWarnings, code)
	fmt.Fprintf(out, "\n**Estimated Duration:** %s\n", durationText(p.EstimatedDurationSeconds))
	_, err := w.Write(out.Bytes())
	return err
}

func markdownVerdict(w *bytes.Buffer, p Plan) {
	fmt.Fprintf(w, "**Risk Level:** %s\n", p.riskText())
	if len(p.Reasons) > 0 {
		fmt.Fprintln(w)
	}
	start := w.Len()
	omitted := p.OmittedReasons
	for _, r := range p.Reasons {
		if w.Len()-start > maxMarkdownBytes {
			omitted++
			continue
		}
		fmt.Fprintf(w, "- %s%s\n", code(r.String()), p.reasonNote(r))
		if r.Rows != "" {
			fmt.Fprintf(w, "  - %s\n", code(r.Rows))
		}
	}
	if omitted > 0 {
		fmt.Fprintf(w, "- … and %s more\n", quantity.Number(omitted))
	}
	for _, hint := range p.signHints() {
		fmt.Fprintf(w, "\n%s\n", hint)
	}
	markdownList(w, strings.TrimSuffix(suggestionsTitle, ":"), p.Suggestions, func(s Suggestion) string {
		var text strings.Builder
		text.WriteString(code(s.Place))
		for _, line := range slices.Concat(s.Lines, s.Notes) {
			text.WriteString("\n  - " + code(line))
		}
		return text.String()
	})
}

func markdownItem(i Item) string {
	return fmt.Sprintf("%s %s", i.Kind, code(i.ID)) + positionText(i) + dataMarkdown(i)
}

// dataMarkdown returns the summary as the end of a line, or nothing.
func dataMarkdown(i Item) string {
	summary := i.Summary()
	switch {
	case summary == "":
		return ""
	case strings.Trim(summary, "abcdefghijklmnopqrstuvwxyz0123456789 ,;()") != "": // names of columns could have an effect
		return ": " + code(summary)
	}
	return ": **" + summary + "**"
}

// positionText says in which file an item stands, and in which line if that is known; nothing for a whole file.
func positionText(i Item) string {
	switch {
	case i.File == "" || i.ID == i.File:
		return ""
	case i.Line == 0:
		return " in " + code(i.File)
	}
	return " in " + code(fmt.Sprintf("%s:%d", i.File, i.Line))
}

func markdownList[T any](w *bytes.Buffer, title string, list []T, line func(T) string) {
	if len(list) == 0 {
		return
	}
	fmt.Fprintf(w, "\n### %s\n\n", title)
	start := w.Len()
	for i, item := range list {
		if i == maxMarkdownItems || w.Len()-start > maxMarkdownBytes {
			fmt.Fprintf(w, "- … and %d more\n", len(list)-i)
			return
		}
		fmt.Fprintf(w, "- %s\n", line(item))
	}
}

// code formats a text from a repository so that Markdown in it has no effect.
func code(text string) string {
	return "`" + strings.ReplaceAll(printable(text), "`", "'") + "`"
}
