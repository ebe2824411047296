package cqltext

import (
	"slices"
	"strings"
	"testing"
)

func keys(text string) (list []string) {
	for _, term := range Terms(text) {
		list = append(list, term.Key)
	}
	return list
}

func TestTerms(t *testing.T) {
	for text, want := range map[string][]string{
		"":                                       nil,
		"true":                                   nil,
		"(TRUE) AND a = 1":                       {"a=1"},
		`"a" != 'x' and (b IS null)`:             {"a<>'x'", "b is NULL"},
		"((a = 1 AND b = 2)) AND c = 3":          {"a = 1", "b = 2", "c = 3"},
		"a BETWEEN 1 AND 2 AND b = 'x AND y'":    {"a between 1 and 2", "b = 'x AND y'"},
		"a NOT BETWEEN (1) AND (2) AND b IN (1)": {"a NOT BETWEEN (1) AND (2)", "b in(1)"},
		"(a = 1 OR b = 2) AND c = 3":             {"a = 1 OR b = 2", "c = 3"},
		"NOT (a = 1 AND b = 2) AND c = 3":        {"not(a = 1 and b = 2)", "c = 3"},
	} {
		var expected []string
		for _, term := range want {
			if len(keys(term)) != 1 {
				t.Errorf("%s has the terms %q", term, keys(term))
			}
			expected = append(expected, keys(term)...)
		}
		if got := keys(text); !slices.Equal(got, expected) {
			t.Errorf("%s: %q, want %q", text, got, expected)
		}
	}
}

// A filter that only seems to add a term can select more features.
func TestTermsThatAreNotImplied(t *testing.T) {
	narrow := keys("a = 'x'")[0]
	for _, text := range []string{
		"a = 'x' AND b = 1 OR c = 2", "c = 2 OR b = 1 AND a = 'x'", "(a = 'x') OR (b = 1)", "NOT (b = 1 AND a = 'x')", "NOT a = 'x'",
		"a = 'X'", "A = 'x'", "a = x", "'a' = 'x'", "a = 'x ' ", "a = 'x' AND b = 'open", "b BETWEEN 1 AND a = 'x'",
	} {
		if slices.Contains(keys(text), narrow) {
			t.Errorf("%s has the term a = 'x'", text)
		}
	}
}

func TestPropertiesOfTerms(t *testing.T) {
	terms := Terms(`S_INTERSECTS(geom, BBOX(1, 2, 3, 4)) OR CASEI("first name") = CASEI('x') OR date > DATE('2020-01-01')`)
	if got := terms[0].Properties; len(terms) != 1 || !slices.Equal(got, []string{"first name", "date"}) {
		t.Errorf("%+v", terms)
	}
}

func FuzzTerms(f *testing.F) {
	f.Add("a BETWEEN 1 AND 2 AND (b = 'x' OR NOT c)")
	f.Add(strings.Repeat("(", 100) + "a" + strings.Repeat(")", 100))
	f.Add(") AND ( AND ()")
	f.Fuzz(func(t *testing.T, text string) {
		if _, err := Tokens(text); err == nil && !slices.Equal(keys(text), keys(" "+text+"\n")) {
			t.Errorf("spaces change the terms of %q", text)
		}
	})
}
