package check

import (
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/fsm/bundle"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

// dataFiles checks I20: in the end every node has the files of every retained version, byte for byte.
func dataFiles(v *Verdict, e *Evidence) {
	if len(e.Round.Ends) == 0 {
		return // ends reports that
	}
	for f := range e.State().DataFiles() {
		if f.Refs == 0 {
			continue
		}
		for _, name := range e.Round.Nodes {
			content, err := os.ReadFile(filepath.Join(e.Dir, name, "cluster", node.DataFolder, f.SHA256))
			if err != nil || bundle.Digest(content) != f.SHA256 {
				v.fail("I20", "%s has %d bytes that are not %s (%.8s): %v", name, len(content), f.Path, f.SHA256, err)
			}
		}
	}
}
