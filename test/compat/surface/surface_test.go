//go:build linux

package surface_test

import (
	_ "embed"
	"encoding/json"
	"os"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/compat/surface"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func TestMain(m *testing.M) { os.Exit(harness.Main(m)) }

//go:embed released.json
var record []byte

// Everything that the released build shows still exists with the same meaning: commands, flags, exit codes, JSON
// fields, pages, metrics and log lines. This is true for the current build, and if the command line of one build calls
// a cluster of the other. test/compat/record writes the record.
//
// There is one exception: the released command line checks the snapshots that it saves, and refuses the newer format.
func TestNothingDisappears(t *testing.T) {
	current := harness.Binary(t)
	before := released.Binary(t, released.Newest)
	for _, test := range []struct{ name, server, commandLine string }{
		{"current build", current, current},
		{"released command line, current cluster", current, before},
		{"current command line, released cluster", before, current},
	} {
		t.Run(test.name, func(t *testing.T) {
			content, err := json.Marshal(surface.Look(t, test.server, test.commandLine))
			if err != nil {
				t.Fatal(err)
			}
			for _, lost := range surface.Missing("", decode(t, record), decode(t, content)) {
				refusesSnapshot := test.commandLine == before && strings.HasPrefix(lost, ".answers.cluster snapshot ")
				if !refusesSnapshot && !isAnnounced(t, lost) {
					t.Error(lost)
				}
			}
		})
	}
}

// isAnnounced reports whether something was removed on purpose, and the changelog has its upgrade step.
func isAnnounced(t *testing.T, lost string) bool {
	t.Helper()
	// Each entry has the path of a removal since the last release, and a part of its line in the changelog.
	step, isRemoved := map[string]string{}[lost]
	changelog, err := os.ReadFile("../../../CHANGELOG.md")
	if err != nil {
		t.Fatal(err)
	}
	return isRemoved && strings.Contains(string(changelog), step)
}

func decode(t *testing.T, content []byte) (value any) {
	t.Helper()
	if err := json.Unmarshal(content, &value); err != nil {
		t.Fatal(err)
	}
	return value
}
