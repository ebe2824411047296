//go:build system

package system

import (
	"fmt"
	"image/png"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// MapServer draws and lists a node's features with the recipe of the runbook. Its exit code says nothing.
func TestDocumentedMapServer(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	dir := t.TempDir()
	shell := pages.Shell{Dir: dir, Places: []string{"/etc/mapserver", dir, "127.0.0.1:5000", c.Nodes[0].HTTP}}
	must(t, os.WriteFile(filepath.Join(dir, "honua.map"), []byte(shell.Here(pages.One(t, "text mapfile").Text)), 0o600))
	var last string
	for _, line := range pages.One(t, "console mapserver").Commands() {
		out, err := shell.Run(t, line)
		must(t, err)
		last = out
	}
	if !strings.Contains(last, ">Tokyo<") || !strings.Contains(last, ">Lima<") {
		t.Errorf("WFS lacks cities:\n%s", tail(last))
	}
	answer := read(t, filepath.Join(dir, "cities.png"))
	picture, err := png.Decode(strings.NewReader(answer))
	if err != nil {
		t.Fatalf("WMS: %v\n%s", err, tail(answer))
	}
	red := func(longitude, latitude float64) bool {
		r, g, _, _ := picture.At(int(2*(180+longitude)), int(2*(90-latitude))).RGBA()
		return r > 2*g
	}
	tokyo := red(139.7, 35.7)
	lima := red(-77, -12)
	ocean := red(-130, -40)
	if !tokyo || !lima || ocean {
		t.Errorf("WMS marks Tokyo: %t, Lima: %t, the open Pacific: %t", tokyo, lima, ocean)
	}
}

// Each query of the runbook finds messages of a node that has deployed a commit, and then lost its repository.
func TestDocumentedLogQueries(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, s harness.Section) {
		s["Logging"] = harness.Section{"Format": "json"}
	}})
	defer c.Repo.Hide()()
	shell := pages.Shell{Places: []string{"honua.log", c.Nodes[0].LogFile()}}
	for _, line := range pages.One(t, "console logs").Commands() {
		harness.Eventually(t, harness.DeployWithin, func() error {
			out, err := shell.Run(t, line)
			if err == nil && (!strings.Contains(out, `"component"`) || strings.Contains(out, "Initial commit")) {
				err = fmt.Errorf("%s finds %q", line, out)
			}
			return err
		})
	}
}
