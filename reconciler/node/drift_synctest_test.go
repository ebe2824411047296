package node

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/synctest"
	"time"
)

// A node detects drift automatically. It reports what broke, repairs what it can, and notices when everything works
// again.
func TestDriftIsFoundOnTheInterval(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		l, n := deployed(t)
		wait := func() {
			synctest.Sleep(2*defaultProbeInterval + time.Second)
		}
		wait()
		if n.Serves()[0].Drift != "" {
			t.Errorf("drift %q although everything works", n.Serves()[0].Drift)
		}
		file := filepath.Join(l.dir, "data", "points.geojson")
		state := filepath.Join(l.dir, "state", labEnvironment+".json")
		if err := os.Rename(file, file+".away"); err != nil {
			t.Fatal(err)
		}
		if err := os.Remove(state); err != nil {
			t.Fatal(err)
		}
		l.registry.Swap(labEnvironment, nil)
		wait()
		if drift := n.Serves()[0].Drift; !strings.Contains(drift, "layer cities: ") || !strings.Contains(drift, "layer roads: ") {
			t.Errorf("drift %q", drift)
		}
		if _, err := os.Stat(state); err != nil {
			t.Error(err)
		}
		if digest, _ := l.registry.Digest(labEnvironment); digest != n.Serves()[0].Digest {
			t.Errorf("serves %q", digest)
		}
		if err := os.Rename(file+".away", file); err != nil {
			t.Fatal(err)
		}
		wait()
		if n.Serves()[0].Drift != "" {
			t.Errorf("drift %q after it was mended", n.Serves()[0].Drift)
		}
	})
}

// If very many files have to be written, one batch follows the other at once.
func TestManyFilesAreWrittenInBatches(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var names []string
		for i := range 3 * viewBatch {
			names = append(names, fmt.Sprint("env-", i))
		}
		l := newLabOf(t, names...)
		stop := l.run(l.open())
		defer stop()
		time.Sleep(viewInterval / 2) // before the periodic check of all files
		synctest.Wait()
		written, err := filepath.Glob(filepath.Join(l.dir, "state", "env-*.json"))
		if err != nil || len(written) != len(names) {
			t.Errorf("%d files of %d, %v", len(written), len(names), err)
		}
	})
}
