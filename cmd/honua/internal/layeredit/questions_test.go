package layeredit

import (
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

func TestOneRefusalAsksAllOpenQuestions(t *testing.T) {
	sheet := workbook.Sheet{Name: "東京", Rows: [][]any{{"x", "y"}, {500_000, 5_600_000}, {500_001, 5_600_000}}, HiddenRows: []int{3}}
	book := workbook.Book{Sheets: []workbook.Sheet{sheet, sheet}}
	book.Sheets[1].Name = "B"
	for _, test := range []struct {
		file, content string
		options       Options
		want          string
	}{
		{"names.csv", "nr;nazwa;a;b\n1;Gda\xf1sk;477000,5;720000,5\n", Options{}, "encoding x y srid"},
		{"beyond.csv", "name,a,b\nT\xf4ky\xf4,35.68,139.69\n", Options{}, "encoding x y"},
		{"pair.csv", "name,place\nK\xf6ln,\"356000.5, 5645000.5\"\n", Options{}, "encoding srid x y"},
		{"swapped.csv", "name,X,Y\nGda\xf1sk,5788000,7500000\n", Options{SRID: 2178}, "encoding x y"},
		{"shapes.csv", "name,wkt\nK\xf6ln,POINT(356000 5645000)\n", Options{}, "encoding srid"},
		{"book.xlsx", string(book.Bytes()), Options{}, "table hiddenRows srid"},
		{"one.csv", "name,lon,lat\nK\xf6ln,7,51\n", Options{}, "encoding"},
	} {
		r := newRepository(t)
		r.write(test.file, test.content)
		_, err := r.open().Add(t.Context(), []string{test.file}, test.options)
		open, ok := errors.AsType[*QuestionsError](err)
		if !ok || strings.Join(open.Keys, " ") != test.want {
			t.Errorf("%s: got %+v, want %s", test.file, err, test.want)
		}
	}
}
