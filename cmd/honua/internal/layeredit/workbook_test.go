package layeredit

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"github.com/google/go-cmp/cmp/cmpopts"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

func TestAddLeavesOutWhatAWorkbookHides(t *testing.T) {
	book := workbook.Of([]any{"name", "owner", "lon", "lat"}, []any{"Mill", "Ada", 8.5, 50}, []any{"Closed", "Bob", 8.6, 50})
	book.Sheets[0].HiddenColumns = []int{2}
	book.Sheets[0].HiddenRows = []int{3}
	book.Sheets = append(book.Sheets, workbook.Sheet{Name: "Staff", Hidden: true, Rows: book.Sheets[0].Rows})
	r := newRepository(t)
	if got := r.refusal("wells.xlsx", string(book.Bytes()), Options{}); !strings.Contains(got, "--hidden-rows") || !strings.Contains(got, "--table") {
		t.Errorf("got the refusal %q", got)
	}
	added := r.add("wells.xlsx", string(book.Bytes()), Options{ID: "wells", HiddenRows: model.HiddenRowsSkip, Table: "Data"})
	warnings := fmt.Sprint(added.Warnings)
	if !slices.Equal(added.Columns, []string{"name", "lon", "lat"}) || !strings.Contains(warnings, `"owner"`) {
		t.Errorf("got the columns %q, and the warnings %s", added.Columns, warnings)
	}
	if got := r.column("wells", "name"); got != "Mill" {
		t.Errorf("got %s", got)
	}

	written, err := os.ReadFile(filepath.Join(r.dir, added.File))
	r.must(err)
	unlisted, _, _ := strings.Cut(string(written), "        # Readers get")
	r.write(added.File, unlisted)
	if _, refusal := r.served("wells"); !strings.Contains(fmt.Sprint(refusal), `hidden columns "owner"`) {
		t.Errorf("a layer without properties gets %v", refusal)
	}
}

func TestAddNamesTheRemedyForOtherFormsOfWorkbooks(t *testing.T) {
	const compoundFile = "\xd0\xcf\x11\xe0\xa1\xb1\x1a\xe1"
	for name, want := range map[string]string{"secret.xlsx": "without a password", "old.xls": "save it as .xlsx"} {
		if got := newRepository(t).refusal(name, compoundFile, Options{}); !strings.Contains(got, want) {
			t.Errorf("%s: got %q, want %q", name, got, want)
		}
	}
}

func TestEverydayEditsOfAWorkbookKeepItsFeatures(t *testing.T) {
	const day = "yyyy-mm-dd"
	clean := func() workbook.Book {
		row := func(id int, name string, spaces int) []any {
			return []any{id, name, 51.5, 7.5 + float64(id), workbook.Formatted{Value: 2, Format: "0.00"}, spaces, workbook.Formatted{Value: 47000, Format: day}, 1}
		}
		return workbook.Of([]any{"id", "name", "lat", "lon", "fee", "spaces", "checked", "internal"}, row(1, "Mill", 7), row(2, "Market", 20))
	}
	r := newRepository(t)
	r.add("sites.xlsx", string(clean().Bytes()), Options{Columns: []string{"id", "name", "fee", "spaces", "checked"}})
	want, err := r.served("sites")
	r.must(err)
	for name, edit := range map[string]func(*workbook.Sheet){
		"renamed sheet":            func(s *workbook.Sheet) { s.Name = "Sites 2030-01-02" },
		"note beside the table":    func(s *workbook.Sheet) { s.Rows[1] = append(s.Rows[1], nil, "check this") },
		"source in the id column":  func(s *workbook.Sheet) { s.Rows = append(s.Rows, nil, []any{"Source: the city"}) },
		"source in a text column":  func(s *workbook.Sheet) { s.Rows = append(s.Rows, []any{nil, "Source: the city"}) },
		"fee with decimals":        func(s *workbook.Sheet) { s.Rows[1][4] = workbook.Formatted{Value: 2.5, Format: "0.00"} },
		"inexact result":           func(s *workbook.Sheet) { s.Rows[1][5] = workbook.Raw("><f>0.07*100</f><v>7.0000000000000009</v>") },
		"day with midnight":        func(s *workbook.Sheet) { s.Rows[1][6] = workbook.Formatted{Value: 47000, Format: day + " hh:mm"} },
		"unpublished uncalculated": func(s *workbook.Sheet) { s.Rows[1][7] = workbook.Raw("><f>A2</f>") },
		"hidden row that shows nothing": func(s *workbook.Sheet) {
			s.Rows = append(s.Rows, []any{workbook.Raw(`t="str"><f>""</f><v></v>`)})
			s.HiddenRows = []int{4}
		},
	} {
		book := clean()
		edit(&book.Sheets[0])
		r.write("sites.xlsx", string(book.Bytes()))
		got, err := r.served("sites")
		want[0]["fee"] = book.Sheets[0].Rows[1][4].(workbook.Formatted).Value
		isUnpublished := func(column string, _ any) bool { return column == "internal" }
		if diff := cmp.Diff(want, got, cmpopts.IgnoreMapEntries(isUnpublished)); err != nil || diff != "" {
			t.Errorf("%s: %v\n%s", name, err, diff)
		}
	}
}

func TestFilterOnUncalculatedFormulasIsRefused(t *testing.T) {
	bookWith := func(secret any) string {
		return string(workbook.Of([]any{"name", "lon", "lat", "secret"}, []any{"Mill", 8.5, 50, secret}).Bytes())
	}
	r := newRepository(t)
	added := r.add("wells.xlsx", bookWith(1), Options{Columns: []string{"name"}})
	written, err := os.ReadFile(filepath.Join(r.dir, added.File))
	r.must(err)
	r.write(added.File, string(written)+"        filter: secret IS NULL\n")
	r.write("wells.xlsx", bookWith(workbook.Raw("><f>1</f>")))
	e := r.open()
	layer, _ := e.models["production"].Layer("wells")
	source, _ := e.models["production"].DataSource(layer.DataSource)
	x, err := e.indexes.Open(t.Context(), dataset.SpecOf(source, &layer))
	r.must(err)
	defer x.Close()
	if _, err := cql.ParseText(layer.Filter, cql.Schema{Properties: x.Columns()}); !strings.Contains(fmt.Sprint(err), `no property "secret"`) {
		t.Errorf("the filter takes the formula for null: %v", err)
	}
}
