package pinned

import (
	"crypto/sha256"
	"fmt"
	"slices"
	"strings"
	"testing"
	"unicode"
)

// The hashes are those of strconv.Quote and strings.ToLower in Go 1.26.8 and 1.27.5. They are never recorded again.
func TestEveryCharacterIsTreatedAsByTheReleasedGo(t *testing.T) {
	var all strings.Builder
	for r := range rune(unicode.MaxRune + 1) {
		all.WriteRune(r)
	}
	all.WriteString("\xff\xc3")
	hash := func(text string) string { return fmt.Sprintf("%.16x", sha256.Sum256([]byte(text))) }
	for tables, want := range map[Tables]struct{ quote, lower string }{
		Current:   {"2e25921899b10487cee5e9dfb3afe3ba", "0bbca8a00b6c930f0b598934dddae2a4"},
		Unicode15: {"aa21e06af791269898b54e5658ef5c7e", "2c865fa829d2bed7af6dee0e9e185197"},
	} {
		if got := hash(tables.Quote(all.String())); got != want.quote {
			t.Errorf("tables %d: the hash of Quote is %s, want %s", tables, got, want.quote)
		}
		if got := hash(tables.Lower(all.String())); got != want.lower {
			t.Errorf("tables %d: the hash of Lower is %s, want %s", tables, got, want.lower)
		}
	}
}

func TestDiffersFindsEveryCharacterThatTheTablesTreatDifferently(t *testing.T) {
	for r := range rune(unicode.MaxRune + 1) {
		s := string(r)
		differs := Current.Quote(s) != Unicode15.Quote(s) || Current.Lower(s) != Unicode15.Lower(s)
		if Differs(s) != differs {
			t.Fatalf("%U: Differs is %t", r, Differs(s))
		}
	}
}

func TestQuoteListHasTheFormOfFmt(t *testing.T) {
	for _, list := range [][]string{nil, {""}, {"data/*.csv", "Plzeň \"old\"\n"}} {
		want := fmt.Sprintf("%q", list)
		if got := Current.QuoteList(list); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestRequoteRewritesOnlyQuotedStrings(t *testing.T) {
	const riyal = "\u20c1" // new in Unicode 17
	for message, want := range map[string]string{
		`no quotes ` + riyal:                       `no quotes ` + riyal,
		riyal + ` "a\"` + riyal + `" and "Plzeň".`: riyal + ` "a\"\u20c1" and "Plzeň".`,
		`"` + riyal + `""` + riyal + `"`:           `"\u20c1""\u20c1"`,
		`12" pipes in ` + riyal:                    `12" pipes in ` + riyal,
		`"\x41` + riyal + `" is not from %q`:       `"\x41` + riyal + `" is not from %q`,
	} {
		if got := Unicode15.Requote(message); got != want {
			t.Errorf("%+q becomes %+q, want %+q", message, got, want)
		}
		if got := Current.Requote(message); got != message {
			t.Errorf("the current tables change %+q to %+q", message, got)
		}
	}
}

func TestMatchPrefersTheFirstStoredVariant(t *testing.T) {
	variants := Variants{Current: "new", Unicode15: "old"}
	for stored, want := range map[string]string{"": "new", "other": "new", "other old new": "old", "new old": "new"} {
		if got := variants.Match(slices.Values(strings.Fields(stored))); got != want {
			t.Errorf("among %q: got %s, want %s", stored, got, want)
		}
	}
}
