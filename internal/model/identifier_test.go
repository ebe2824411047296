package model

import (
	"slices"
	"strings"
	"testing"
)

func TestNamesOfColumnsAndTables(t *testing.T) {
	for _, name := range []string{"name", "Objekt-ID", "addr:street", "Straße 1", "2020", `a"b`, "x'; DROP TABLE y; --", "日本", "a.b", "%s", "$1"} {
		if !ValidColumn(name) || !ValidTable(name) {
			t.Errorf("%q is refused", name)
		}
	}
	for _, name := range []string{"", "a\x00b", "a\nb", "\xff", strings.Repeat("x", 257)} {
		if ValidColumn(name) || ValidTable(name) {
			t.Errorf("%q is accepted", name)
		}
	}
}

func TestTableNames(t *testing.T) {
	for name, want := range map[string][]TableName{
		"cities":              {{"", "cities"}},
		"public.cities":       {{"public", "cities"}, {"", "public.cities"}},
		"a.b.c":               {{"a", "b.c"}, {"a.b", "c"}, {"", "a.b.c"}},
		`"a.b"."c""d"`:        {{"a.b", `c"d`}, {"", `"a.b"."c""d"`}},
		`"Orte 2020"`:         {{"", "Orte 2020"}},
		`"My Schema".cities`:  {{"My Schema", "cities"}, {"", `"My Schema".cities`}},
		`public."Orte 2020"`:  {{"public", "Orte 2020"}, {"", `public."Orte 2020"`}},
		`"unfinished`:         {{"", `"unfinished`}},
		".hidden":             {{"", ".hidden"}},
		"Straßen (Stand '20)": {{"", "Straßen (Stand '20)"}},
	} {
		if got := TableNames(name); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
	}
}
