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
		datum   = "A projected shape across 180° no longer fails the check of its datum"
		whole   = "In a CRS that continues across 180°, such as a file's own, shapes are served whole"
		extent  = "A Pacific layer's extent crosses 180°"
		far     = "The sign `outliers` finds far features in layers across 180°"
		zones   = "`honua layer add` warns of times without a zone in every source"
		filters = "Filters accept every time that a layer serves"
		phones  = "**Check what you published for phone numbers that are joined by a slash**"
	)
	return []difference{
		{`boundary-\w+: accepted`, `^yes$`, datum},
		{`boundary-\w+: .*`, ``, datum}, // the last release served nothing to compare with
		{`(boundary|fiji)-\w+: warning about the datum`, `^$`, datum},
		{`(boundary|fiji)-\w+: features in 3460|pacific-\w+: features in 3832`, `^\[Polygon\]`, whole},
		{`(boundary|fiji|pacific|degrees)-\w+: (printed )?extent`, `^\[17[89]\.\d+ \S+ -17[89]\.\d+ \S+\]$`, extent},
		{`(fiji|pacific|degrees)-\w+: signs of far zone`, `outliers`, far},
		{`\w+-gpkg: warning about UTC`, `"starts" has times without a zone`, zones},
		{`\w+-(geo)?json: filter by a served time`, `^200 1$`, filters},
		{`.*: signs of two phones`, `contact-details`, phones},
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
