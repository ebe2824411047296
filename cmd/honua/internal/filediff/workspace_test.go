package filediff

import (
	"hash/maphash"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/fileformat"
)

// A changed small file is judged among a thousand neighbours, which share one workspace.
func TestWorkspaceParsesEachSourceOnce(t *testing.T) {
	w, err := newWorkspace(maphash.MakeSeed())
	if err != nil {
		t.Fatal(err)
	}
	defer w.close()
	allocations := testing.AllocsPerRun(10, func() {
		for _, column := range []string{"east", "x"} {
			source, err := w.sourceOf(fileformat.CSV, model.FileOptions{X: column, Y: "north"})
			if err != nil || source.Options.X != column {
				t.Errorf("x is %q, not %q: %v", source.Options.X, column, err)
			}
		}
	})
	if allocations > 10 {
		t.Errorf("%v allocations", allocations)
	}
}
