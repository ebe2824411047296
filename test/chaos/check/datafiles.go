package check

import (
	"os"
	"path/filepath"

	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

// dataFiles checks I20: in the end every node has the files of every retained version, byte for byte. It also
// checks that no node has a file that was removed (I30).
func dataFiles(v *Verdict, e *Evidence) {
	if len(e.Round.Ends) == 0 {
		return // ends reports that
	}
	for f := range e.State().DataFiles() {
		for _, name := range e.Round.Nodes {
			content, err := os.ReadFile(filepath.Join(e.Dir, name, "cluster", node.DataFolder, f.SHA256))
			switch {
			case f.RemovedAtMs != 0 && err == nil:
				v.fail("I30", "%s still has %s (%.8s), which was removed", name, f.Path, f.SHA256)
			case f.Refs > 0 && (err != nil || versioncodec.Digest(content) != f.SHA256):
				v.fail("I20", "%s has %d bytes that are not %s (%.8s): %v", name, len(content), f.Path, f.SHA256, err)
			}
		}
	}
}
