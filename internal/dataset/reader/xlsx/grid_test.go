package xlsx

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

type cells = []any

func sites() workbook.Book {
	return workbook.Of(cells{"id", "v", "kind", "lon", "lat"}, cells{1, "a", "well", 7.5, 51.5}, cells{2, "b", "well", 7.6, 51.6})
}

func TestRowsBelowTheTable(t *testing.T) {
	sum := workbook.Formatted{Value: 3, Formula: "SUM(A2:A3)"}
	for name, test := range map[string]struct {
		rows       [][]any
		table      string
		want, says string
	}{
		"source":               {rows: [][]any{{"Source: the city"}}, says: "line 4: left out, as a note"},
		"source in a position": {rows: [][]any{{nil, nil, nil, "WGS 84"}}, says: "line 4: left out, as a note"},
		"label and value":      {rows: [][]any{{"Updated:", 2030}}, says: "line 4: left out, as a note"},
		"notes apart":          {rows: [][]any{nil, {"*", "estimated"}, {2030}}, says: "line 5 and 1 more: left out, as a note"},
		"typed total":          {rows: [][]any{{3, nil, nil}, {"Total", 2, 2}}, want: " null", says: "line 5: left out, as a note or a sum"},
		"sum":                  {rows: [][]any{{sum, "Razem", "x"}}, says: "line 4: left out, as a row of totals"},
		"sums of the positions": {
			rows: [][]any{{nil, nil, nil, workbook.Formatted{Value: 15.1, Formula: "SUM(D2:D3)"}, workbook.Formatted{Value: 103.1, Formula: "SUM(E2:E3)"}}},
			says: "line 4: left out, as a row of totals",
		},
		"pasted sums":        {rows: [][]any{{"Total", nil, nil, 15.1, 103.1}}, says: "line 4: left out, as a note or a sum"},
		"totals of a table":  {rows: [][]any{{"Mean", nil, nil, 7.55, 51.55}}, table: "A1:E4", says: "line 4: left out, as a row of totals"},
		"note in the margin": {rows: [][]any{{nil, nil, nil, nil, nil, nil, "check"}}, says: "line 4: values beside the table"},

		"feature without a position": {rows: [][]any{{3, "c"}}, want: ` "c"`, says: "line 4: no position"},
		"the same, apart":            {rows: [][]any{nil, {3, "c", "well"}}, want: ` "c"`, says: "line 5: no position"},
		"text between features":      {rows: [][]any{{nil, "c"}, {4, "d", nil, 7, 51}}, want: ` "c" "d"`, says: "line 4: no position"},
		"filling station":            {rows: [][]any{{nil, "Total", nil, 7, 51}}, want: ` "Total"`},
		"running total":              {rows: [][]any{{3, "c", sum}}, want: ` "c"`, says: "line 4: no position"},
		"many lost positions":        {rows: slices.Repeat([][]any{{nil, "c"}}, 21), want: strings.Repeat(` "c"`, 21), says: "no position"},
	} {
		t.Run(name, func(t *testing.T) {
			book := sites()
			book.Sheets[0].Rows = append(book.Sheets[0].Rows, test.rows...)
			book.Sheets[0].TableWithTotals = test.table
			got := read(t, book.Bytes(), reader.Options{})
			got.Says(test.says)
			if valuesOf(got) != `"a" "b"`+test.want || got.Columns[0].Type != "integer" {
				t.Errorf("got %s, and the columns %v", valuesOf(got), got.Columns)
			}
		})
	}
}

func TestStoredVersionKeepsItsNotesAsFeatures(t *testing.T) {
	book := sites()
	book.Sheets[0].Rows = append(book.Sheets[0].Rows, cells{nil, "Source: the city"})
	if got := valuesOf(read(t, book.Bytes(), reader.Options{Dialect: dialects.Workbooks})); got != `"a" "b" "Source: the city"` {
		t.Errorf("got %s", got)
	}
}

func TestColumnsOfASheet(t *testing.T) {
	data := cells{"a", 1, 7.5, 51.5}
	for name, test := range map[string]struct {
		rows    [][]any
		merged  string
		options reader.Options
		want    string
	}{
		"group above the coordinates": {
			rows:   [][]any{{"Name", "Size", "Place", nil, "Owner"}, {nil, nil, "lon", "lat"}, append(data, "x")},
			merged: "A1:A2 C1:D1 E1:E2", want: "Name Size lon lat Owner",
		},
		"group beside the coordinates": {
			rows:   [][]any{{"Beds", nil, "lon", "lat", "Area"}, {2029, 2030, nil, nil, "m²"}, {1, 1, 7.5, 51.5, 9}},
			merged: "A1:B1 C1:C2 D1:D2", want: "2029 2030 lon lat Area",
		},
		"repeated names": {
			rows:   [][]any{{"Id", "Start", nil, "End"}, {nil, "lon", "lat", "lon", "lat"}, {1, 7.5, 51.5, 7.6, 51.6}},
			merged: "A1:A2 B1:C1 D1:E1", options: reader.Options{X: "End lon", Y: "End lat"}, want: "Id Start lon Start lat End lon End lat",
		},
		"geometry below a group": {
			rows:   [][]any{{"Shape", "Beds"}, {nil, "old", "new"}, {"POINT(1 2)", 1, 2}},
			merged: "A1:A2 B1:C1", want: "old new",
		},
		"wide headings": {
			rows:   [][]any{{"lon", nil, "lat", "Address"}, {7.5, nil, 51.5, "Mill Lane", 3}},
			merged: "A1:B1 D1:E1", want: "lon lat Address Address_2",
		},
		"label down the side": {
			rows:   [][]any{{"North", "n", "lon", "lat"}, {nil, 1, 7.5, 51.5}},
			merged: "A1:A2", want: "North n lon lat",
		},
		"note beside the header": {rows: [][]any{{"v", "n", "lon", "lat", nil, "As of May"}, data}, want: "v n lon lat"},
		"listed empty column": {
			rows:    [][]any{{"v", "n", "lon", "lat", nil, "Remarks"}, data},
			options: reader.Options{Types: map[string]string{"Remarks": "string"}}, want: "v n lon lat Remarks",
		},
		"note on the left":        {rows: [][]any{{nil, "n", "lon", "lat"}, {nil, 1, 7.5, 51.5}, {"check"}}, want: "n lon lat"},
		"row labels on the left":  {rows: [][]any{{nil, "n", "lon", "lat"}, data}, want: "field_1 n lon lat"},
		"range without a heading": {rows: [][]any{{"v", "n", "lon", "lat"}, append(data, 5)}, options: reader.Options{Range: "B1:E"}, want: "n lon lat field_5"},
		"range below headings": {
			rows:   [][]any{{"v", "n", "Place"}, {nil, nil, "lon", "lat"}, data},
			merged: "A1:A2 B1:B2 C1:D1", options: reader.Options{Range: "B2:D"}, want: "n lon lat",
		},
	} {
		book := workbook.Of(test.rows...)
		book.Sheets[0].Merged = strings.Fields(test.merged)
		got := read(t, book.Bytes(), test.options)
		if names := strings.Join(model.PropertyNames(got.Columns), " "); names != test.want || len(got.Geometries) != 1 || got.Geometries[0] == "" {
			t.Errorf("%s: got %s at %q, %v; want %s", name, names, got.Geometries, got.Err, test.want)
		}
	}
}

func TestRangeChoosesOneOfSeveralTables(t *testing.T) {
	rows := slices.Repeat([][]any{{"v", "lon", "lat"}}, 150)
	rows = append(rows, cells{"other", "v", "lon", "lat", "x", "y"}, cells{1, "a", 7.5, 51.5, 1, 2}, cells{2, "b"}, cells{3, "c", 7.6, 51.6})
	book := workbook.Of(rows...)
	book.Sheets[0].HiddenRows = []int{2}
	for area, want := range map[string]struct{ values, says string }{
		"B151:D":    {`"a" "b" "c"`, "line 153: no position"},
		"b151:d153": {`"a" "b"`, "the range ends in row 153, which leaves out 1 row"},
		"H1:K":      {"", "error: no values in the range H1:K"},
		"B152:D":    {"", "error: no columns with coordinates"},
	} {
		got := read(t, book.Bytes(), reader.Options{Range: area})
		got.Says(want.says)
		if valuesOf(got) != want.values {
			t.Errorf("%s: got %s", area, valuesOf(got))
		}
	}
}

func TestHemisphereBelowAHeadingOfTwoRows(t *testing.T) {
	book := workbook.Of(cells{"Refugio", "Coordenadas"}, cells{nil, "Latitud", "Longitud"}, cells{nil, "N", "W"}, cells{"a", 21.5, `104°54'00"`})
	book.Sheets[0].Merged = []string{"A1:A3", "B1:C1"}
	got := read(t, book.Bytes(), reader.Options{})
	if !slices.Equal(got.Properties, []string{`{"Refugio":"a","Latitud":21.5,"Longitud":-104.9}`}) || got.Geometries[0] != "Point [-104.9,21.5]" {
		t.Errorf("got %q at %q, %v", got.Properties, got.Geometries, got.Err)
	}
}

func TestSheetIsFoundInEitherFormOfUnicode(t *testing.T) {
	book := withValues("a")
	book.Sheets[0].Name = "Zu\u0308rich"
	if got := read(t, book.Bytes(), reader.Options{Table: "Z\u00fcrich"}); valuesOf(got) != `"a"` {
		t.Error(got.Err)
	}
}
