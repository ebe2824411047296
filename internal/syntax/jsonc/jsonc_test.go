package jsonc

import (
	"errors"
	"strings"
	"testing"
)

func TestParseLimitsNestingOutsideStringsAndComments(t *testing.T) {
	nest := func(level string, depth int) string {
		return strings.Repeat(level, depth) + strings.Repeat("]", depth)
	}
	for _, level := range []string{"[", "[{},", `["]",`, `["[",`, `["\"]\\",`, "[/*/]*/", "[/*[*/", "[// ]\"\n"} {
		if _, err := Parse([]byte(nest(level, 999))); err != nil {
			t.Errorf("999 levels of %q: %v", level, err)
		}
		if _, err := Parse([]byte(nest(level, 1001))); !errors.Is(err, errTooDeep) {
			t.Errorf("1,001 levels of %q: %v", level, err)
		}
	}
}

func TestParseRefusesTruncatedDocuments(t *testing.T) {
	for _, text := range []string{"", `["a`, `["\`, "[/*", "[//", "[/"} {
		if _, err := Parse([]byte(text)); err == nil {
			t.Errorf("%q was accepted", text)
		}
	}
}
