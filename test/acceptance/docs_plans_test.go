//go:build unix

package acceptance

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// workingTree is a new configuration repository, in which the examples that need no cluster are run.
type workingTree struct {
	t     *testing.T
	shell pages.Shell
}

func newWorkingTree(t *testing.T) *workingTree {
	t.Helper()
	w := &workingTree{t: t, shell: pages.Shell{Dir: t.TempDir(), Env: typist(harness.Programs(t))}}
	w.run("git init -q && honua init . && mkdir data")
	return w
}

func (w *workingTree) run(command string) string {
	w.t.Helper()
	out, err := w.shell.Run(w.t, command)
	if err != nil {
		w.t.Fatal(err)
	}
	return out
}

func (w *workingTree) write(path, content string) {
	w.t.Helper()
	if err := os.WriteFile(filepath.Join(w.shell.Dir, path), []byte(content), 0o600); err != nil {
		w.t.Fatal(err)
	}
}

// follow runs the commands of a block, and compares their output with what it shows.
func (w *workingTree) follow(block pages.Block) {
	w.t.Helper()
	for _, command := range block.Commands() {
		block.CheckOutput(w.t, command, w.run(command))
	}
}

// stopsCSV returns an export of 200 stops, of which the last ones have lost their coordinates.
func stopsCSV(lost int) string {
	const stops = 200
	var csv strings.Builder
	csv.WriteString("stop_id,name,lon,lat\n")
	for i := range stops {
		lon := 4.3 + float64(i%20)/100
		lat := 51.85 + float64(i/20)/100
		if i >= stops-lost {
			lon = 0
			lat = 0
		}
		fmt.Fprintf(&csv, "RT%d,Stop %d,%.2f,%.2f\n", 7*i, i, lon, lat)
	}
	return csv.String()
}

// A plan reports the broken export of the guide, and the documented checks reject it.
func TestDocumentedBrokenExport(t *testing.T) {
	t.Parallel()
	w := newWorkingTree(t)
	w.write("data/stops.csv", stopsCSV(0))
	w.run("honua layer add data/stops.csv && git add -A && git commit -m Publish")
	w.write("data/stops.csv", stopsCSV(3))
	blocks := pages.Marked(t, "export")
	w.follow(blocks[0])
	w.write("environments/common/layers/stops.yaml", pages.One(t, "yaml checks").Text)
	w.follow(blocks[1])
}

// The private layer of the guide is the one that layer add writes, and a plan reports a column that leaks from it.
func TestDocumentedPrivateLayer(t *testing.T) {
	t.Parallel()
	w := newWorkingTree(t)
	w.write("data/homes.csv", "home_id,name,status,phone,lon,lat\nH17,Elm House,open,555-0101,8.5,47.5\nH4,Oak Lodge,closed,555-0102,8.6,47.6\n")
	blocks := pages.Marked(t, "private")
	w.follow(blocks[0])
	if written := w.run("grep -v '^ *#' environments/common/layers/homes.yaml"); !strings.Contains(written, "access: private") {
		t.Errorf("layer add does not write the key that the guide names:\n%s", written)
	}
	w.write("environments/common/layers/open-homes.yaml", pages.One(t, "yaml extract").Text)
	w.run("git add -A && git commit -m Publish")
	w.follow(blocks[1])
}

// The guide's commands work in a repository without any configuration.
func TestDocumentedDiff(t *testing.T) {
	t.Parallel()
	w := &workingTree{t: t, shell: pages.Shell{Dir: t.TempDir(), Env: typist(harness.Programs(t))}}
	w.shell.Env = append(w.shell.Env, "BROWSER=true", "TMPDIR="+t.TempDir())
	w.run("git init -q && mkdir data")
	w.write("data/stops.csv", stopsCSV(0))
	w.write("old.geojson", `{"type": "Point", "coordinates": [4.3, 51.85]}`)
	w.write("new.csv", stopsCSV(0))
	w.run("git add -A && git commit -m Publish && git update-ref refs/remotes/origin/main HEAD")
	w.write("data/stops.csv", strings.Replace(stopsCSV(1), "Stop 4,", "Market Hall,", 1))
	for _, block := range pages.Marked(t, "diff") {
		w.follow(block)
	}
}
