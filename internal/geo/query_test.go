package geo

import (
	"reflect"
	"testing"
)

func TestCursorsOfAPage(t *testing.T) {
	after := &Cursor{Passed: 10, Matched: 30}
	before := &Cursor{Passed: 10, Matched: 30, Before: true}
	const none = -1
	for name, test := range map[string]struct {
		q                       Query
		counted                 int
		more                    bool
		matched, previous, next int // the last two are the features before each cursor
	}{
		"the only page":       {Query{}, 3, false, 3, none, none},
		"the first page":      {Query{}, 30, true, 30, none, 3},
		"after an offset":     {Query{Offset: 5}, 30, true, 30, 5, 8},
		"forwards":            {Query{From: after}, -1, true, 30, 10, 13},
		"to the end":          {Query{From: after}, -1, false, 13, 10, none},
		"backwards":           {Query{From: before}, -1, true, 30, 7, 10},
		"back to the start":   {Query{From: before}, -1, false, 30, none, 10},
		"counted on each way": {Query{From: after}, 31, true, 31, 10, 13},
	} {
		cursor := func(passed int, value string) *Cursor {
			if passed == none {
				return nil
			}
			return &Cursor{Key: "id", Value: value, Before: value == "first", Passed: passed, Matched: test.matched}
		}
		got := Page{Matched: test.counted, Returned: 3}
		want := Page{Matched: test.matched, Returned: 3, Keyed: true, Previous: cursor(test.previous, "first"), Next: cursor(test.next, "last")}
		got.SetCursors(test.q, "id", "first", "last", test.more)
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: %d match, between %+v and %+v", name, got.Matched, got.Previous, got.Next)
		}
	}
}

func TestOrderNamesItsDirections(t *testing.T) {
	if got := (Query{Sort: []Sort{{Property: "a"}, {Property: "b", Descending: true}}}).Order("id"); got != "+a,-b,id" {
		t.Error(got)
	}
}
