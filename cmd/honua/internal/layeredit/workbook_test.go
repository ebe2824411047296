package layeredit

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/workbook"
)

func TestAddLeavesOutWhatAWorkbookHides(t *testing.T) {
	book := workbook.Of([]any{"name", "owner", "lon", "lat"}, []any{"Mill", "Ada", 8.5, 50}, []any{"Closed", "Bob", 8.6, 50})
	book.Sheets[0].HiddenColumns = []int{2}
	book.Sheets[0].HiddenRows = []int{3}
	book.Sheets = append(book.Sheets, workbook.Sheet{Name: "Staff", Hidden: true, Rows: book.Sheets[0].Rows})
	r := newRepository(t)
	if got := r.refusal("wells.xlsx", string(book.Bytes()), Options{}); !strings.Contains(got, "--hidden-rows") {
		t.Errorf("got the refusal %q", got)
	}
	added := r.add("wells.xlsx", string(book.Bytes()), Options{HiddenRows: model.HiddenRowsSkip})
	warnings := fmt.Sprint(added.Warnings)
	if !slices.Equal(added.Columns, []string{"name", "lon", "lat"}) || !strings.Contains(warnings, `"owner"`) || !strings.Contains(warnings, `"Staff"`) {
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
