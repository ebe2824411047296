package cql

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// The columns of elections, fuel prices and statistics have names that look like numbers or keywords.
func TestNamesThatLookLikeSomethingElse(t *testing.T) {
	names := []string{"2e_tour", "2e", "e5", "1.halbjahr", "not", "null"}
	s := Schema{}
	for _, name := range names {
		s.Properties = append(s.Properties, model.Property{Name: name, Type: "number"})
	}
	for _, name := range names {
		written := name
		if name == "not" || name == "null" {
			written = `"` + name + `"`
		}
		f, err := ParseText(written+" > 1.5", s)
		if err != nil {
			t.Errorf("%s: %v", name, err)
			continue
		}
		if c, ok := f.Root.(*Comparison); !ok || c.Property != name || c.Value != 1.5 {
			t.Errorf("%s is read as %s", name, f.Key())
		}
	}
}

func TestTextsThatLookLikeSigns(t *testing.T) {
	for text, want := range map[string]struct{ selected, not string }{
		"name = '-'":            {"-", "a"},
		"name <> '('":           {"a", "("},
		`name LIKE '100\%'`:     {"100%", "1000"},
		`name LIKE '100\% %'`:   {"100% cotton", "100\\% cotton"},
		"name IN ('-', 'none')": {"-", "a"},
	} {
		f, err := ParseText(text, schema())
		if err != nil || !f.Holds(thing{want.selected}) || f.Holds(thing{want.not}) {
			t.Errorf("%s selects something else: %v", text, err)
		}
	}
}

// A sign without a meaning is named wherever it stands, and not something that follows from it.
func TestSignsWithoutMeaning(t *testing.T) {
	for _, text := range []string{
		"~", "(~", "NOT ~", "name ~", "name = ~", "name IS ~", "name IS NOT ~", "name LIKE ~", "name BETWEEN ~", "name BETWEEN 'a' AND ~", "name IN ~",
		"name IN (~", "name IN ('a',~", "größe = (~", "größe = -(~", "S_INTERSECTS(~", "S_INTERSECTS(geometry,POINT(~", "S_INTERSECTS(geometry,POINT(1 2,~",
	} {
		_, err := ParseText(text, schema())
		if where, ok := err.(*Error); !ok || where.Character != len([]rune(text)) || !strings.HasPrefix(where.Problem, "the character '~' has no meaning here") {
			t.Errorf("%s: %v", text, err)
		}
	}
}

// Without these errors, some of the filters would select something that their authors did not mean.
func TestWhatIsMissing(t *testing.T) {
	for text, want := range map[string]string{
		"name IS":                  "at character 8: the filter ends where NULL should stand",
		"name IS NOT":              "at character 12: the filter ends where NULL should stand",
		"name BETWEEN 'a' 'b'":     "at character 18: AND should stand here, not 'b'",
		"name IN 'a')":             "at character 9: ( should stand here, not 'a'",
		"date = DATE(5)":           "at character 8: DATE needs one text in single quotes",
		"Open = TRUE":              `at character 1: there is no property "Open"; there is "open"`,
		`{"op":5,"args":[]}`:       "at character 1: a condition is an object like ",
		`{"op":"and","args":true}`: "at character 1: a condition is an object like ",
		`{"op":"in","args":[{"property":"name"},"a"]}`: `at character 40: the values of "in" are an array`,
	} {
		parse := ParseText
		if text[0] == '{' {
			parse = ParseJSON
		}
		if _, err := parse(text, schema()); err == nil || !strings.HasPrefix(err.Error(), want) {
			t.Errorf("%s: %v, want %s", text, err, want)
		}
	}
}
