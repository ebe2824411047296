//go:build unix && bulk

package main

import (
	"os/exec"
	"path/filepath"
	"regexp"
	"testing"

	"github.com/honua-io/honua-gitops/test/chaos/defects"
)

func TestDrillFailsForPlantedDefects(t *testing.T) {
	for defect, want := range map[string]string{
		"activate again in each term": `(?s)\nlost=0 double=[1-9].*double: the activation of commit`,
		"drop an approval":            `(?s)\nlost=[1-9] double=0.*lost: the approval`,
	} {
		t.Run(defect, func(t *testing.T) {
			t.Parallel()
			dir := t.TempDir()
			binary := filepath.Join(dir, "honua")
			if err := defects.Build(t.Context(), binary, defect); err != nil {
				t.Fatal(err)
			}
			drill := exec.CommandContext(t.Context(), "go", "run", ".", binary)
			drill.Env = append(drill.Environ(), "TMPDIR="+dir) // a failed drill keeps its directory
			output, err := drill.CombinedOutput()
			t.Logf("%s", output)
			if err == nil || !regexp.MustCompile(want).Match(output) {
				t.Errorf("the drill returned %v, want a failure that matches %s", err, want)
			}
		})
	}
}
