//go:build system

package datafiles

import (
	"os"
	"strings"
	"testing"
)

// difference is an intended change since the last release.
type difference struct {
	// keys is a regular expression for the observations that it changes, and want one for their new values.
	keys, want string
	// changelog is the beginning of its line in CHANGELOG.md.
	changelog string
}

func intended() []difference {
	const shown = "**A workbook gives what Excel shows.**"
	const grid = "**Harmless edits of a workbook stop no export.**"
	const questions = "`honua layer add` asks all open questions"
	return []difference{
		{"postcode: outcome", `"v":"060-0001"`, shown},
		{"inexact: outcome", `"v":7,`, shown},
		{"twice: outcome", `"v":"12"`, shown},
		{"strict: outcome", `"v":"11:00:00"`, shown},
		{"masked: outcome", `"v":null`, "**Values that a number format hides"},
		{"placeholder: outcome", "never calculated", "**Recalculate workbooks that a script wrote.**"},
		{"footnote: outcome", `^\[[^\n]*"Mill"[^S]*$`, grid},
		{"headings: outcome", `"name":"Mill"`, grid},
		{"margin: outcome", `"name":"Mill"`, grid},
		{"repeated: outcome", "limit of 16 MiB", "The limit of a workbook counts"},
		{"(west|letters): outcome", `\[-104.9,21.5\]`, "**A stated hemisphere is applied.**"},
		{"french: outcome", `\[2.35,48.85\]`, "GeoPackages can be zipped"},
		{"package: outcome", `\[8.5,50\]`, "GeoPackages can be zipped"},
		{"decomposed: outcome", "\"Gr\u00f6sse\":1", "The names of columns and sheets are compared in Unicode's NFC"},
		{"unsigned: raises outliers", "true", "A new layer of any size raises `outliers`"},
		{"bare: outcome", "has no .prj", "**Add `srid` to a layer"},
		{"(undeclared|pair|eastings|swapped): outcome", "Replace the words in capitals", questions},
	}
}

func TestIntendedDifferencesAreInTheChangelog(t *testing.T) {
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	for _, d := range intended() {
		if !strings.Contains(string(changelog), "\n- "+d.changelog) {
			t.Errorf("no line of the changelog begins with %q", d.changelog)
		}
	}
}
