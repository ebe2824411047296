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
	return nil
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
