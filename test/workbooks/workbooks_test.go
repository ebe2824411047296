//go:build system

package workbooks

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/xlsx"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/seed"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

// LibreOffice cannot read times from a strict workbook, so its values for the transitional form are expected of both forms.
func TestValuesAreThoseThatLibreOfficeShows(t *testing.T) {
	seed.Run(t, 10, func(t *testing.T, random *rand.Rand) {
		g := generator{Rand: random, from1904: random.IntN(4) == 0}
		tables := g.tables()
		book := workbook.Book{From1904: g.from1904}
		for _, table := range tables {
			book.Sheets = append(book.Sheets, table.sheet)
		}
		shown := shownSheets(t, book.Bytes())
		for _, strict := range []bool{false, true} {
			book.Strict = strict
			file := readertest.File("book.xlsx", book.Bytes())
			for i, table := range tables {
				in := reader.Input{File: file, Dialect: model.NewestDialect, Table: table.sheet.Name}
				for _, difference := range table.compare(readertest.Read(t, new(xlsx.Books).Read, in), shown[i]) {
					t.Errorf("%s, strict: %t: %s", table.sheet.Name, strict, difference)
				}
			}
		}
	})
}

func (t *table) compare(got *readertest.Result, shown [][]shownCell) (differences []string) {
	if got.Err != nil || len(got.Properties) != featuresPerSheet || len(got.Columns) != len(t.columns)+2 {
		return []string{fmt.Sprintf("got %d features with the columns %v: %v", len(got.Properties), got.Columns, got.Err)}
	}
	for row, object := range got.Properties {
		var properties map[string]any
		if err := json.Unmarshal([]byte(object), &properties); err != nil {
			return []string{err.Error()}
		}
		for i, c := range t.columns {
			value := properties[columnName(i)]
			cell := shown[t.top+row][t.left+i]
			if !cell.agrees(value) {
				differences = append(differences, fmt.Sprintf("%s: got %#v for %+v", c.name, value, cell))
			}
		}
	}
	return differences
}

// looksLikeCode matches a number that is shown with a leading zero, or with a hyphen between its digits.
var looksLikeCode = regexp.MustCompile(`^[^\d.]*0\d|\d-\d`)

// agrees reports whether a served value is that of the cell. A quantity is served without its rounding and its unit.
func (c shownCell) agrees(value any) bool {
	text := strings.TrimSpace(string(c.Text))
	switch {
	case c.XMLName.Local == "covered-table-cell":
		return value == nil
	case c.Type == "string":
		return value == text
	case text == "TRUE", text == "FALSE":
		return value == (text == "TRUE")
	case c.Type == "date":
		return value == c.Date || value == c.Date+"T00:00:00"
	case c.Type == "time":
		length, err := time.ParseDuration(strings.ToLower(strings.TrimPrefix(c.Time, "PT")))
		seconds := int(length.Round(time.Second).Seconds())
		return err == nil && value == fmt.Sprintf("%02d:%02d:%02d", seconds/3600, seconds/60%60, seconds%60)
	}
	if served, isString := value.(string); isString {
		return strings.TrimSpace(served) == text
	}
	number, err := strconv.ParseFloat(c.Number, 64)
	return err == nil && value == number && !looksLikeCode.MatchString(text)
}
