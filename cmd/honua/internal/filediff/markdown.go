package filediff

import (
	"bytes"
	"fmt"
	"io"
	"strings"

	"github.com/dustin/go-humanize/english"

	"github.com/honua-io/honua-gitops/internal/syntax/quantity"
)

// maxMarkdownBytes leaves room below the 65,536 characters of a comment on GitHub.
const maxMarkdownBytes = 55_000

// WriteMarkdown writes the report as a comment for a pull request.
func (r *Report) WriteMarkdown(w io.Writer) error {
	var blocks []string
	for _, f := range byUrgency(r.forPeople()) {
		blocks = append(blocks, f.markdown())
	}
	for _, notice := range r.Notices() {
		blocks = append(blocks, "\n"+codeSpan(notice)+"\n")
	}
	if len(blocks) == 0 {
		blocks = append(blocks, "\n"+noFiles+"\n")
	}
	var out bytes.Buffer
	fmt.Fprintf(&out, "## Changes of map data\n\n%s → %s\n", codeSpan(r.From), codeSpan(r.To))
	if r.Warning != "" {
		fmt.Fprintf(&out, "\n**Warning:** %s\n", codeSpan(r.Warning))
	}
	if missing := r.notCompared(); len(missing) > 0 { // first, because the end may be cut
		fmt.Fprintf(&out, "\n**Not compared:** %s\n", codeSpan(quantity.List(missing, maxUncompared)))
	}
	if r.OtherFiles > 0 {
		fmt.Fprintf(&out, "\nNot examined: %s\n", codeSpan(r.unexamined()))
	}
	for i, block := range blocks {
		if out.Len()+len(block) > maxMarkdownBytes {
			fmt.Fprintf(&out, "\n… and %s\n", english.Plural(len(blocks)-i, "more file", "more files"))
			break
		}
		out.WriteString(block)
	}
	_, err := out.WriteTo(w)
	return err
}

// markdown has lists and no table, because a | ends a cell even inside a code span.
func (f *File) markdown() string {
	var out strings.Builder
	fmt.Fprintf(&out, "\n### %s\n\n", codeSpan(f.title()))
	if f.Error != "" {
		fmt.Fprintf(&out, "**Not compared:** %s\n", codeSpan(f.Error))
		return out.String()
	}
	fmt.Fprintf(&out, "%s\n\n", codeSpan(f.Summary))
	for _, sign := range f.signs() {
		title := "Sign of a broken export"
		if sign.IsContactDetails() {
			title = "Contact details"
		}
		fmt.Fprintf(&out, "- **%s (%s):** %s\n", title, signCode(sign), codeSpan(sign.Message))
		if sign.Rows != "" {
			fmt.Fprintf(&out, "  - %s\n", codeSpan(sign.Rows))
		}
	}
	for _, warning := range f.Warnings {
		fmt.Fprintf(&out, "- **Warning:** %s\n", codeSpan(warning))
	}
	for _, d := range f.details(false) {
		fmt.Fprintf(&out, "- %s %s", d.label, codeSpan(d.name))
		if d.text != "" {
			fmt.Fprintf(&out, ": %s", codeSpan(d.text))
		}
		out.WriteByte('\n')
	}
	if f.unlisted > 0 {
		fmt.Fprintf(&out, "- … and %s more\n", quantity.Number(f.unlisted))
	}
	if f.folder != nil && f.folder.members != nil {
		fmt.Fprintf(&out, "- Files: %s\n", codeSpan(quantity.List(f.folder.fileNames(), maxFeatures)))
	}
	return out.String()
}

// codeSpan formats a text so that Markdown, HTML and mentions in it have no effect.
func codeSpan(text string) string { return "`" + strings.ReplaceAll(oneLine(text), "`", "'") + "`" }
