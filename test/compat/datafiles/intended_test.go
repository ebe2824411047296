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
	const (
		encodings = "**Set `encoding` for CSV files and Shapefiles that are not Unicode"
		axes      = "**State the order of coordinate pairs, and the `srid` of eastings.**"
		zones     = "**Add `timeZone: UTC` to times that are in UTC"
		multi     = "**Expect only multi geometries from a layer of a multi type**"
		signs     = "**Review the signs of new layers.**"
	)
	return []difference{
		{"undeclared: outcome", `(?s)^refused: .*windows-1250 reads "Plzeň"`, encodings},
		{"stale: outcome", "ZÃ¼rich", encodings},
		{"korean: outcome", "서울", "`garbled-text` finds text that was saved in one code page"},
		{"pair: outcome", `^refused: .*--x place\.0 --y place\.1`, axes},
		{"eastings: outcome", "^refused: .*--srid", axes},
		{"swapped: outcome", "^refused: .*--x Y --y X", signs},
		{"origin: raises outliers", "true", signs},
		{"decimal: outcome", `:12345678901234567\.89,`, "**Expect all digits of a decimal in a CSV file**"},
		{"days: outcome", `"2021-03-14"`, "A property can have a [`format`]"},
		{"dates: status of datetime", "400", "**Set `time` in layers with several date columns.**"},
		{"islands: outcome", `"MultiPolygon".*"MultiPolygon"`, multi},
		{"(fiji|boundary|pacific)-.*: features in .*", `^\[MultiPolygon\] `, multi},
		{"dateline: links to an edition", "true", "**Bookmark `files/ID.gpkg`"},
		{"dateline: pins pages", "true", "**Let paged copies start again after a `400`.**"},
		{"dateline: status of skipGeometry", "200", "`skipGeometry=true` leaves the geometries out"},
		{"dateline: GeoParquet has a bbox", "false", "From format 13, a GeoParquet file omits a `bbox`"},
		{"book: outcome", `\[8\.5,50\].*"Mill"`, "**[Excel workbooks]"},
		{`.*-(csv|gpkg): features in .*`, `"starts":"2030-06-01T19:00:00"`, zones},
		{`.*: warning about UTC`, "^$", zones},
		{".*: warning about weak ids", "^$", "`honua layer add` no longer warns of a weak choice"},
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
