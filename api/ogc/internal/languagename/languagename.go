// Package languagename returns the native name of a language, such as "Deutsch" for German.
//
// The names come from the Unicode CLDR. A test generates names.txt from golang.org/x/text/language/display. Importing
// that package here would slow down the start of every command and child process.
package languagename

import (
	_ "embed"
	"strings"
	"sync"
)

// table has a line for each language: its tag, a space, and its name.
//
//go:embed names.txt
var table string

var names = sync.OnceValue(func() map[string]string {
	byTag := map[string]string{}
	for line := range strings.Lines(table) {
		tag, name, _ := strings.Cut(strings.TrimSpace(line), " ")
		byTag[tag] = name
	}
	return byTag
})

// Of returns the name for a canonical BCP 47 tag, such as "Deutsch (CH)" for de-CH. An unknown language is named by its tag.
func Of(tag string) string {
	subtags := strings.Split(tag, "-")
	for n := len(subtags); n > 0; n-- {
		name, known := names()[strings.Join(subtags[:n], "-")]
		if !known {
			continue
		}
		if n < len(subtags) {
			name += " (" + strings.Join(subtags[n:], ", ") + ")"
		}
		return name
	}
	return tag
}
