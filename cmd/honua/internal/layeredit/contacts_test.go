package layeredit

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

// contactsCSV has contact details only in its last rows.
func contactsCSV() string {
	var text strings.Builder
	text.WriteString("id,name,lon,lat,remark,owner\n")
	for i := range 3000 {
		fmt.Fprintf(&text, "w%d,Well,8.5,47.5,checked 2024-01-02,\n", i)
	}
	text.WriteString("x1,Well,8.5,47.5,key: 044 668 18 00,\nx2,Well,8.5,47.5,key: 044 668 18 00,a@example.org\n")
	return text.String()
}

func wantContactWarnings(t *testing.T, r Result, want ...string) {
	t.Helper()
	got := slices.DeleteFunc(slices.Clone(r.Warnings), func(w string) bool { return !strings.Contains(w, "seems to contain") })
	if !slices.EqualFunc(got, want, strings.Contains) {
		t.Errorf("the warnings are %q, want %q", got, want)
	}
}

const (
	remarkWarning = `"remark" is published, and seems to contain a phone number in 2 rows, such as "key: 044 668 18 00"`
	ownerWarning  = `"owner" is published, and seems to contain an email address in 1 row, such as "a@example.org"`
)

func TestAddWarnsOfContactDetailsInAnyRow(t *testing.T) {
	wantContactWarnings(t, newRepository(t).add("wells.csv", contactsCSV(), Options{}), remarkWarning, ownerWarning)
}

func TestHiddenColumnWarnsOnceAnUpdatePublishesIt(t *testing.T) {
	r := newRepository(t)
	wantContactWarnings(t, r.add("wells.csv", contactsCSV(), Options{Columns: []string{"id", "name"}}))
	results, err := r.open().Update(t.Context(), "wells", Settings{}, Columns{Add: []string{"owner"}})
	r.must(err)
	wantContactWarnings(t, results[0], ownerWarning)
}

func TestAddWarnsOfContactDetailsInIDsAndNestedValues(t *testing.T) {
	const file = `{"type":"FeatureCollection","features":[{"type":"Feature","geometry":{"type":"Point","coordinates":[8,47]},
		"properties":{"login":"a@example.org","contact":{"home":"(555) 123-4567"}}}]}`
	got := newRepository(t).add("people.geojson", file, Options{IDColumn: "login", Columns: []string{"login", "contact"}})
	slices.Sort(got.Warnings)
	wantContactWarnings(t, got, `"contact" is published, and seems to contain a phone number`, "choose another id column")
}
