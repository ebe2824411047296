package filters

import (
	"encoding/json"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

// Order is a way to sort the features, with their ids in that order.
type Order struct {
	By  string // as in sortby
	IDs string
}

// Orders returns several orders. Nulls are always last.
func Orders() []Order {
	return []Order{
		{"+name", "8 5 1 6 7 2 3 4"}, // by code point, whatever the language of the database is
		{"-name", "3 2 7 6 1 5 8 4"},
		{"+the count", "2 3 8 1 7 6 5 4"},
		{"-the count", "5 6 1 7 8 3 2 4"},
		{"-share", "5 7 2 3 1 8 6 4"},
		{"+open,-share", "5 2 8 1 6 4 7 3"},
		{"-open,+the count", "1 6 4 2 8 5 3 7"},
		{"+seen", "4 1 5 2 8 6 3 7"},
		{"-seen", "6 8 2 5 1 4 3 7"},
		{"+date,-name", "4 1 5 2 7 6 3 8"},
		{"-date", "6 7 2 1 5 4 3 8"},
	}
}

// Keys returns the properties by which an order sorts.
func (o Order) Keys() []geo.Sort {
	var keys []geo.Sort
	for name := range strings.SplitSeq(o.By, ",") {
		keys = append(keys, geo.Sort{Property: name[1:], Descending: name[0] == '-'})
	}
	return keys
}

// Walk reads all pages of a query from the first to the last, and then back. It returns the ids in the first direction.
func Walk(t *testing.T, source registry.Source, q geo.Query) string {
	t.Helper()
	read := func(q geo.Query) ([]string, geo.Page) {
		var ids []string
		page, err := source.Query(t.Context(), Layer(), q, func(feature []byte) error {
			var f struct{ ID int }
			err := json.Unmarshal(feature, &f)
			ids = append(ids, strconv.Itoa(f.ID))
			return err
		})
		if err != nil || !page.Keyed || len(ids) != page.Returned || len(ids) > q.Limit {
			t.Fatalf("%+v: %v, %+v, %v", q, ids, page, err)
		}
		return ids, page
	}
	there, page := read(q)
	pages := [][]string{there}
	for page.Next != nil && len(pages) < 100 {
		q.From = page.Next
		var ids []string
		ids, page = read(q)
		pages = append(pages, ids)
		there = append(there, ids...)
	}
	for i := len(pages) - 2; i >= 0; i-- {
		if page.Previous == nil {
			t.Fatalf("%v: there is no way back from page %d", q.Sort, i+2)
		}
		q.From = page.Previous
		var ids []string
		ids, page = read(q)
		if !slices.Equal(ids, pages[i]) || page.Next == nil {
			t.Errorf("%v: going back, page %d has %v, not %v", q.Sort, i+1, ids, pages[i])
		}
	}
	if len(pages) > 1 && page.Previous != nil {
		t.Errorf("%v: something is before the first page", q.Sort)
	}
	return strings.Join(there, " ")
}

// Parsed parses a filter in CQL2 text.
func Parsed(t *testing.T, text string) *cql.Filter {
	t.Helper()
	where, err := cql.ParseText(text, Schema())
	if err != nil {
		t.Fatalf("%s: %v", text, err)
	}
	return where
}

// CheckOrders checks every order, with pages of several sizes, with a filter, and with offsets.
func CheckOrders(t *testing.T, name string, source registry.Source) {
	t.Helper()
	for _, o := range Orders() {
		for _, limit := range []int{1, 2, 3, 5, 8, 100} {
			if got := Walk(t, source, geo.Query{Limit: limit, Sort: o.Keys()}); got != o.IDs {
				t.Errorf("%s: %s in pages of %d: %s, not %s", name, o.By, limit, got, o.IDs)
			}
		}
		// The filter excludes these features, because they have no date or an older one.
		var left []string
		for id := range strings.FieldsSeq(o.IDs) {
			if id != "3" && id != "4" && id != "8" {
				left = append(left, id)
			}
		}
		q := geo.Query{Limit: 2, Sort: o.Keys(), Where: Parsed(t, "date > DATE('2000-01-01')")}
		want := strings.Join(left, " ")
		if got := Walk(t, source, q); got != want {
			t.Errorf("%s: %s with a filter: %s, not %s", name, o.By, got, want)
		}
		// An offset counts all features, also those without a value.
		for offset := range 9 {
			q := geo.Query{Limit: 100, Offset: offset, Sort: o.Keys()}
			var ids []string
			_, err := source.Query(t.Context(), Layer(), q, func(feature []byte) error {
				var f struct{ ID int }
				err := json.Unmarshal(feature, &f)
				ids = append(ids, strconv.Itoa(f.ID))
				return err
			})
			if want := strings.Fields(o.IDs)[min(offset, 8):]; err != nil || !slices.Equal(ids, want) {
				t.Errorf("%s: %s from %d on: %v, not %v: %v", name, o.By, offset, ids, want, err)
			}
		}
	}
}
