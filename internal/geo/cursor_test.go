package geo

import (
	"errors"
	"testing"
)

func TestCursorText(t *testing.T) {
	for _, c := range []Cursor{{Key: "id", Value: "7", Matched: -1}, {Key: "Straße 1", Value: "a\x00&=\"", Before: true, Passed: 20, Matched: 300}} {
		got, err := ParseCursor(c.String())
		if err != nil || *got != c {
			t.Errorf("%+v became %+v, %v", c, got, err)
		}
	}
	for _, text := range []string{"", "x", "%", "e30", "W10", Cursor{Key: "id", Passed: -1}.String()} {
		if got, err := ParseCursor(text); !errors.Is(err, ErrCursor) {
			t.Errorf("%q: %+v, %v", text, got, err)
		}
	}
}

func TestPlaces(t *testing.T) {
	text := func(s string) *string { return &s }
	place := SortKey{nil, text("a"), text("7")}
	if got, err := ParseSortKey(place.String(), 2); err != nil || len(got) != 3 || got[0] != nil || *got[2] != "7" {
		t.Errorf("%s became %v, %v", place, got, err)
	}
	for name, wrong := range map[string]string{
		"no JSON": `["a","7"`, "a number": `["a",7]`, "too few values": `["7"]`, "too many values": `["a","b","7"]`, "no key": `["a",null]`,
	} {
		if got, err := ParseSortKey(wrong, 1); !errors.Is(err, ErrCursor) {
			t.Errorf("%s: %v, %v", name, got, err)
		}
	}
}
