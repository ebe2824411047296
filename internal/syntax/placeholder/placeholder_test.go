package placeholder

import (
	"strings"
	"testing"
)

func TestPlaceholdersAreFoundAndExpandedOnce(t *testing.T) {
	for _, test := range []struct {
		text, names, expanded string
		unclosed              bool
	}{
		{"plain $A {B}", "", "plain $A {B}", false},
		{"${A}:${file:/run/b}", "A file:/run/b", "${A-value}:${file:/run/b-value}", false},
		{"${A}${B", "A", "${A-value}${B", true},
		{"}${", "", "}${", true},
	} {
		expanded, err := Expand(test.text, func(name string) (string, error) { return "${" + name + "-value}", nil })
		names := strings.Join(Names(test.text), " ")
		if err != nil || expanded != test.expanded || names != test.names || Unclosed(test.text) != test.unclosed {
			t.Errorf("%q: %q, %v; names %q; unclosed %t", test.text, expanded, err, names, Unclosed(test.text))
		}
	}
}
