package languagename

import (
	"flag"
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/cases"
	"golang.org/x/text/language"
	"golang.org/x/text/language/display"
)

var update = flag.Bool("update", false, "rewrite names.txt")

func TestOf(t *testing.T) {
	for tag, want := range map[string]string{
		"de": "Deutsch", "de-CH": "Deutsch (CH)", "fr": "Français", "nb": "Norsk bokmål", "rm": "Rumantsch", "el": "Ελληνικά",
		"zh-Hant": "繁體中文", "zh-Hant-HK": "繁體中文 (HK)", "sr-Latn-BA": "Српски (Latn, BA)", "ka": "ქართული", "tlh": "tlh",
	} {
		if got := Of(tag); got != want {
			t.Errorf("%s: got %q, want %q", tag, got, want)
		}
	}
}

func TestTableHasTheNamesOfTheCLDR(t *testing.T) {
	tags := []string{"nb", "zh-Hans", "zh-Hant"}
	for _, tag := range display.Supported.Tags() {
		base, _ := tag.Base()
		tags = append(tags, base.String())
	}
	slices.Sort(tags)
	var want strings.Builder
	for _, text := range slices.Compact(tags) {
		tag := language.MustParse(text)
		first, rest, _ := strings.Cut(display.Self.Name(tag), " ")
		if first != "" { // an item of a menu begins with a capital
			name := cases.Title(tag, cases.NoLower).String(first) + " " + rest
			fmt.Fprintln(&want, text, strings.TrimSpace(name))
		}
	}
	if *update {
		if err := os.WriteFile("names.txt", []byte(want.String()), 0o600); err != nil {
			t.Fatal(err)
		}
	} else if table != want.String() {
		t.Error("names.txt is out of date: run this test with -update")
	}
}
