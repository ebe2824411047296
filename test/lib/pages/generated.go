package pages

import (
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// CheckGenerated fails the test unless a page has the text want between the comments "<!-- NAME -->" and
// "<!-- end of NAME -->". With UPDATE_GOLDEN=1, it writes the text there instead. `make docs-reference` does that for
// the tests whose names begin with TestReferenceOf.
func CheckGenerated(t testing.TB, page, name, want string) {
	t.Helper()
	text := Read(t, page)
	updated, found := replaceGenerated(text, name, want)
	switch {
	case !found:
		t.Fatalf("%s has no generated part %q", page, name)
	case updated == text:
	case os.Getenv("UPDATE_GOLDEN") == "":
		t.Errorf("the part %q of %s is outdated: run make docs-reference", name, page)
	default:
		if err := os.WriteFile(filepath.Join(Root(t), page), []byte(updated), 0o644); err != nil {
			t.Fatal(err)
		}
	}
}

func replaceGenerated(page, name, text string) (updated string, found bool) {
	begin := "<!-- " + name + " -->\n"
	end := "<!-- end of " + name + " -->"
	before, rest, begins := strings.Cut(page, begin)
	_, after, ends := strings.Cut(rest, end)
	return before + begin + "\n" + strings.TrimSpace(text) + "\n\n" + end + after, begins && ends
}

// Table returns a Markdown table. Its cells are Markdown.
func Table(header []string, rows [][]string) string {
	var table strings.Builder
	oneCell := strings.NewReplacer("|", `\|`, "\n", " ")
	writeRow := func(cells []string) {
		for _, cell := range cells {
			table.WriteString("| " + oneCell.Replace(cell) + " ")
		}
		table.WriteString("|\n")
	}
	writeRow(header)
	table.WriteString(strings.Repeat("|---", len(header)) + "|\n")
	for _, row := range rows {
		writeRow(row)
	}
	return table.String()
}

// Codes returns names as a list of code spans.
func Codes(names ...string) string {
	if len(names) == 0 {
		return ""
	}
	return "`" + strings.Join(names, "`, `") + "`"
}

// ManualLink matches the path of a page as messages print it.
var ManualLink = regexp.MustCompile(`docs/[\w/-]+\.md(#[\w-]+)?`)

// Prose turns a message of the program into Markdown for a page in docs/reference. The paths of pages become links.
func Prose(message string) string {
	escape := strings.NewReplacer("<", "&lt;", "*", `\*`)
	parts := strings.Split(message, "`")
	for i := 0; i < len(parts); i += 2 { // the other parts are code spans
		parts[i] = ManualLink.ReplaceAllStringFunc(escape.Replace(parts[i]), func(link string) string {
			return "[" + path.Base(link) + "](../" + strings.TrimPrefix(link, "docs/") + ")"
		})
	}
	return strings.Join(parts, "`")
}
