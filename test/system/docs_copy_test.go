//go:build system

package system

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/harness"
	"github.com/honua-io/honua-gitops/test/pages"
)

// This test runs the documented commands that mirror, compare, archive and page through a layer. It also checks that GDAL
// can open the layer's GeoPackage over HTTP, without downloading it first.
func TestDocumentedCopies(t *testing.T) {
	t.Parallel()
	const environment = "development"
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) {
		archive := pages.Settings(t, pages.One(t, "json archive"))
		pages.Translate(archive, "production", environment)
		pages.Merge(settings, archive)
	}})
	publish := func(name string) {
		c.Repo.WriteCities(environment, name, 300)
		c.AwaitServed(environment, c.Repo.Commit("Publish "+name))
		c.AwaitSettled(environment)
	}
	shell := &pages.Shell{
		Dir: t.TempDir(), Places: []string{"127.0.0.1:5000", c.Nodes[0].HTTP},
		Env: []string{"PATH=" + harness.Programs(t) + ":" + os.Getenv("PATH")},
	}
	must(t, os.WriteFile(filepath.Join(shell.Dir, "mirror.sh"), []byte(pages.One(t, "text mirror").Text), 0o600))
	publish("Tokyo")
	for _, block := range pages.Marked(t, "copy") {
		if strings.Contains(block.Text, "honua diff") {
			publish("Tōkyō")
		}
		for _, command := range block.Commands() {
			out, err := shell.Run(t, command)
			must(t, err)
			block.CheckOutput(t, command, out)
		}
	}
	const inPlace = `ogr2ogr -f CSV /vsistdout/ -fid 1 "/vsicurl/$LAYER/files/cities.gpkg"`
	if out, err := shell.Run(t, inPlace); err != nil || !strings.Contains(out, "Tōkyō") {
		t.Errorf("%s: %v\n%s", inPlace, err, out)
	}
}
