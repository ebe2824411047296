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

func TestOneRefusalOfAnUpdateAsksAllOpenQuestions(t *testing.T) {
	const points = "name,lon,lat\nMill,7.5,51.5\n"
	book := func(name string, sheet workbook.Sheet) string {
		sheet.Name = name
		other := sheet
		other.Name = "Other"
		return string(workbook.Book{Sheets: []workbook.Sheet{sheet, other}}.Bytes())
	}
	degrees := workbook.Sheet{Rows: [][]any{{"x", "y"}, {7.5, 51.5}}}
	metres := workbook.Sheet{Rows: [][]any{{"x", "y"}, {500_000, 5_600_000}, {500_001, 5_600_000}}, HiddenRows: []int{3}}
	for _, test := range []struct {
		file, before, after string
		options             Options
		want                string
	}{
		{"names.csv", points, "name;a;b\nGda\xf1sk;477000,5;720000,5\n", Options{}, "encoding x y srid"},
		{"stated.csv", "name,c,d\nMill,7.5,51.5\n", "name;a;b\nGda\xf1sk;477000,5;720000,5\n", Options{X: "c", Y: "d"}, "encoding x y srid"},
		{"detected.csv", "name,c,d\nMill,7.5,51.5\n", "name,x,y\nGda\xf1sk,477000.5,720000.5\n", Options{X: "c", Y: "d"}, "encoding srid"},
		{"shapes.csv", "name,wkt\nMill,POINT(7 51)\n", "name,wkt\nK\xf6ln,POINT(356000 5645000)\n", Options{SRID: 4326}, "encoding srid"},
		{"book.xlsx", book("May", degrees), book("June", metres), Options{Table: "May", ID: "book"}, "table hiddenRows srid"},
		{"one.csv", points, "name,lon,lat\nK\xf6ln,7,51\n", Options{}, "encoding"},
	} {
		r := newRepository(t)
		id := r.add(test.file, test.before, test.options).ID
		r.write(test.file, test.after)
		_, err := r.open().Update(t.Context(), id, Settings{}, Columns{})
		open, ok := errors.AsType[*QuestionsError](err)
		if !ok || strings.Join(open.Keys, " ") != test.want {
			t.Errorf("%s: got %+v, want %s", test.file, err, test.want)
		}
	}
}
