package compare

import (
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// sheetVersion parses a layer on a sheet with some rows, of which the first ones are hidden and skipped.
func (s store) sheetVersion(t *testing.T, total, hidden int) planning.Version {
	t.Helper()
	rows := [][]any{{"name", "lon", "lat"}}
	for i := range total {
		rows = append(rows, []any{fmt.Sprint("home ", i), 8 + float64(i)/100, 50.5})
	}
	book := workbook.Of(rows...)
	for i := range hidden {
		book.Sheets[0].HiddenRows = append(book.Sheets[0].HiddenRows, i+2)
	}
	content := book.Bytes()
	sum := sha256.Sum256(content)
	data := model.DataFile{Path: "data/homes.xlsx", SHA256: hex.EncodeToString(sum[:]), Size: int64(len(content))}
	s[data.SHA256] = content
	const metadata = `
datasources: [{ id: file, type: Excel, path: /data/homes.xlsx, hiddenRows: skip }]
services: [{ id: city, title: City, layers: [{ id: homes, title: Homes, datasource: file }] }]`
	files := []parser.File{{Path: "environments/production/metadata.yaml", Content: []byte(metadata)}}
	parsed := parser.ParseWith(dialects.Newest, "production", files, []model.DataFile{data})
	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	return planning.Version{Model: parsed.Model, Dialect: dialects.Newest}
}

// I40: the sheet had 100 rows, and hid 8 of them.
func TestUnhiddenRowsOfASheetAreASign(t *testing.T) {
	for name, test := range map[string]struct {
		total, hidden int
		isSign        bool
	}{
		"all appear":  {100, 0, true},
		"most appear": {100, 3, true},
		"two appear":  {100, 6, false},
		"new rows":    {108, 8, false},
	} {
		files := store{}
		plan, problems := files.plan(t, files.sheetVersion(t, 100, 8), files.sheetVersion(t, test.total, test.hidden))
		if isSign := len(reasonsWith(plan, model.SignHiddenRowsAppear)) > 0; isSign != test.isSign || model.HasErrors(problems) {
			t.Errorf("%s: %v, %v", name, plan.Reasons, problems)
		}
	}
}
