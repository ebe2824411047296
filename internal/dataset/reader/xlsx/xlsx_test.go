package xlsx

import (
	"cmp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/csvfile"
	"github.com/honua-io/honua-gitops/internal/dataset/reader/readertest"
	"github.com/honua-io/honua-gitops/internal/geo/rawjson"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

func read(t testing.TB, content []byte, o reader.Options) *readertest.Result {
	t.Helper()
	o.Dialect = cmp.Or(o.Dialect, dialects.Newest)
	return readertest.Read(t, new(Books).Read, reader.Input{File: readertest.File("a.xlsx", content), Options: o})
}

func formatted(value float64, format string) workbook.Formatted {
	return workbook.Formatted{Value: value, Format: format}
}

// withValues returns a workbook with the values in its column v.
func withValues(values ...any) workbook.Book {
	rows := [][]any{{"v", "lon", "lat"}}
	for _, value := range values {
		rows = append(rows, []any{value, 1.5, 2})
	}
	return workbook.Of(rows...)
}

func valuesOf(r *readertest.Result) string {
	values := make([]string, len(r.Properties))
	for i, properties := range r.Properties {
		values[i] = string(rawjson.Member([]byte(properties), "v"))
	}
	return strings.Join(values, " ")
}

func TestSheetGivesTheFeaturesOfItsCSVExport(t *testing.T) {
	book := workbook.Of(
		[]any{"Wells of the district"},
		nil,
		[]any{"name", "district", "zip", "depth", "open", "dug", "lon", "lat"},
		[]any{"Mühle & Co", "North", formatted(1061, "00000"), 1.234, true, formatted(47485, "dd/mm/yyyy"), 13.7, 51.05},
		[]any{"two\r\nlines", "covered", formatted(10115, "00000"), nil, false, nil, -3, 4.25},
	)
	book.Sheets[0].Merged = []string{"A1:H1", "B4:B5"}
	const export = "Wells of the district,,,,,,,\r\n,,,,,,,\r\nname,district,zip,depth,open,dug,lon,lat\r\n" +
		"Mühle & Co,North,01061,1.234,TRUE,2030-01-02,13.7,51.05\r\n\"two\nlines\",,10115,,FALSE,,-3,4.25\r\n"
	got := read(t, book.Bytes(), reader.Options{})
	got.Says("cells are merged across rows, beginning with row 4")
	want := readertest.Read(t, csvfile.Read, reader.Input{File: readertest.File("a.csv", export), Dialect: dialects.Newest})
	if len(want.Properties) != 2 || !slices.Equal(got.Properties, want.Properties) || !slices.Equal(got.Geometries, want.Geometries) {
		t.Errorf("got %q at %q, want %q at %q", got.Properties, got.Geometries, want.Properties, want.Geometries)
	}
}

func TestCellsKeepTheirOwnTypes(t *testing.T) {
	type raw = workbook.Raw
	for name, test := range map[string]struct {
		values []any
		want   string
	}{
		"digits as text":      {[]any{"123", 456}, `"123" "456"`},
		"missing numbers":     {[]any{1.234, "NA", raw(`t="e"><f>1/0</f><v>#DIV/0!</v>`), nil}, "1.234 null null null"},
		"display formats":     {[]any{formatted(0.255, "0%"), formatted(1234.5, `#,##0\ "m"`), formatted(3, `[Red]0.00E+00`)}, "0.255 1234.5 3"},
		"codes":               {[]any{formatted(1310100, `00000\-000`), formatted(1234, "000"), formatted(7, `"No. "00`)}, `"01310-100" "1234" "No. 07"`},
		"dates":               {[]any{formatted(1, "d-mmm"), formatted(61, "[$-409]mmmm"), formatted(47485, `yyyy"年"m"月"`)}, `"1900-01-01" "1900-03-01" "2030-01-02"`},
		"times":               {[]any{formatted(47635+19.0/24, "m/d/yy h:mm"), formatted(47635.5, "yyyy-mm-dd")}, `"2030-06-01T19:00:00" "2030-06-01T12:00:00"`},
		"clocks and duration": {[]any{formatted(0.75, "h:mm AM/PM"), formatted(1.5, "[h]:mm")}, `"18:00:00" "36:00:00"`},
		"no such day":         {[]any{formatted(60, "yyyy-mm-dd")}, `"1900-02-29"`},
		"ISO date":            {[]any{raw(`t="d"><v>2030-01-02</v>`)}, `"2030-01-02"`},
		"formulas":            {[]any{raw(`><f>1+2</f><v>3</v>`), raw(`t="str"><f>""</f><v></v>`)}, "3 null"},
		"runs and phonetics":  {[]any{raw(`t="inlineStr"><is><r><t>東</t></r><r><t>京</t></r><rPh><t>トウキョウ</t></rPh></is>`)}, `"東京"`},
		"escapes":             {[]any{"a_x000D_\nb", "_x005F_x0041_"}, `"a\nb" "_x0041_"`},
	} {
		got := read(t, withValues(test.values...).Bytes(), reader.Options{})
		if got.Err != nil || valuesOf(got) != test.want {
			t.Errorf("%s: got %s, %v; want %s", name, valuesOf(got), got.Err, test.want)
		}
	}
}

func TestNumberCellIgnoresTheDecimalCommaOfTextCells(t *testing.T) {
	got := read(t, workbook.Of([]any{"v", "lon", "lat"}, []any{1.234, "13,7", "51,05"}).Bytes(), reader.Options{})
	if valuesOf(got) != "1.234" || !slices.Equal(got.Geometries, []string{"Point [13.7,51.05]"}) {
		t.Errorf("got %q at %q, %v", got.Properties, got.Geometries, got.Err)
	}
}

func TestDatesMayCountFrom1904(t *testing.T) {
	book := withValues(formatted(0, "yyyy-mm-dd"), formatted(46023, "yyyy-mm-dd"))
	book.From1904 = true
	if got := valuesOf(read(t, book.Bytes(), reader.Options{})); got != `"1904-01-01" "2030-01-02"` {
		t.Errorf("got %s", got)
	}
}

func TestChoiceOfTheSheet(t *testing.T) {
	sheet := func(name string, hidden bool) workbook.Sheet {
		return workbook.Sheet{Name: name, Hidden: hidden, Rows: withValues(name).Sheets[0].Rows}
	}
	notes := workbook.Sheet{Name: "Notes", Rows: [][]any{{"About these data"}}}
	empty := workbook.Sheet{Name: "Sheet3"}
	for _, test := range []struct {
		sheets            []workbook.Sheet
		table, want, says string
	}{
		{[]workbook.Sheet{empty, sheet("A", false)}, "", `"A"`, ""},
		{[]workbook.Sheet{notes, sheet("A", false)}, "", `"A"`, `sheets without coordinates are left out: "Notes"`},
		{[]workbook.Sheet{sheet("Old", true), sheet("A", false)}, "", "", `error: the hidden sheet "Old" has coordinates too`},
		{[]workbook.Sheet{{Name: "Lists", Hidden: true, Rows: notes.Rows}, sheet("A", false)}, "", `"A"`, ""},
		{[]workbook.Sheet{sheet("A", false), sheet("B", false)}, "", "", `error: set table (--table) to one of "A", "B"`},
		{[]workbook.Sheet{sheet("A", false), sheet("B", true)}, "b", `"B"`, ""},
		{[]workbook.Sheet{sheet("A", false)}, "C", "", `error: it has no sheet "C"`},
		{[]workbook.Sheet{empty, sheet("Old", true)}, "", "", "error: its visible sheets are empty"},
		{[]workbook.Sheet{notes}, "", "", "error: no columns with coordinates"},
	} {
		got := read(t, workbook.Book{Sheets: test.sheets}.Bytes(), reader.Options{Table: test.table})
		got.Says(test.says)
		if valuesOf(got) != test.want {
			t.Errorf("%s: got %s, want %s", test.says, valuesOf(got), test.want)
		}
	}
}

func TestHiddenRowsNeedADecision(t *testing.T) {
	book := withValues("a", "b", "c")
	book.Sheets[0].HiddenRows = []int{3}
	read(t, book.Bytes(), reader.Options{}).Says("error: 1 hidden row, beginning with row 3; clear its filter, or set hiddenRows")
	for option, want := range map[string]string{model.HiddenRowsPublish: `"a" "b" "c"`, model.HiddenRowsSkip: `"a" "c"`} {
		if got := valuesOf(read(t, book.Bytes(), reader.Options{HiddenRows: option})); got != want {
			t.Errorf("%s: got %s, want %s", option, got, want)
		}
	}
}

func TestDamagedWorkbooksAreRefused(t *testing.T) {
	const part = "xl/worksheets/sheet1.xml"
	replace := func(old, new string) func(string) string {
		return func(sheet string) string { return strings.Replace(sheet, old, new, 1) }
	}
	for says, damage := range map[string]func(string) string{
		"unexpected EOF":                  func(sheet string) string { return strings.Split(sheet, `<row r="3"`)[0] },
		"more than its limit of 16 MiB":   func(sheet string) string { return sheet + strings.Repeat(" ", minUnpacked) },
		"B2 has a formula that was never": replace("<v>1.5</v>", "<f>1+2</f><v/>"),
		"a text that is missing":          replace("<v>3</v>", "<v>99</v>"),
		"a number that cannot be read":    replace("<v>1.5</v>", "<v>x</v>"),
		"impossible number":               replace(`<row r="3"`, `<row r="2"`),
		"impossible column":               replace(`r="B2"`, `r="ZZZZ2"`),
		"in 16384 columns; the limit is":  replace(`r="C2"`, `r="XFD2"`),
	} {
		parts := withValues("a", "b").Parts()
		parts[part] = damage(parts[part])
		read(t, workbook.Pack(parts), reader.Options{}).Says("error: " + says)
	}
	whole := withValues("a").Bytes()
	read(t, whole[:len(whole)/2], reader.Options{}).Says("error: damaged or cut off")
}

func FuzzSheet(f *testing.F) {
	const part = "xl/worksheets/sheet1.xml"
	book := withValues("a", formatted(1061, "00000"), formatted(47485.5, "yyyy-mm-dd"), true)
	book.Sheets[0].Merged = []string{"A2:A3"}
	f.Add(book.Parts()[part])
	f.Fuzz(func(t *testing.T, sheet string) {
		parts := book.Parts()
		parts[part] = sheet
		read(t, workbook.Pack(parts), reader.Options{HiddenRows: model.HiddenRowsSkip})
	})
}
