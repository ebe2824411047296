package filediff

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

func TestSheetOfNotesIsSkippedOnlyIfItChanges(t *testing.T) {
	book := func(note, name string) string {
		b := workbook.Of([]any{"name", "lon", "lat"}, []any{name, 8.5, 50})
		b.Sheets = append(b.Sheets, workbook.Sheet{Name: "Read me", Rows: [][]any{{note}}})
		return string(b.Bytes())
	}
	old := book("Surveyed in May", "Mill")
	expect(t, diffTexts(t, "a.xlsx", old, book("Surveyed in May", "Old Mill"), Options{}), "1 changed", "!Read me")
	report := diffTexts(t, "a.xlsx", old, book("Surveyed in June", "Old Mill"), Options{})
	expect(t, report, "1 changed", "Read me", "the sheet has no columns with coordinates")
	if len(report.Errors()) > 0 {
		t.Errorf("got the errors %q", report.Errors())
	}
}
