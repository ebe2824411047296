//go:build system

package system

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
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

func TestMirrorScriptReplacesACopyOnlyWithAVerifiedFile(t *testing.T) {
	t.Parallel()
	file := func(body, hashed string) http.HandlerFunc {
		return func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("ETag", fmt.Sprintf(`"%x"`, sha256.Sum256([]byte(hashed))))
			fmt.Fprint(w, body)
		}
	}
	const untouched = "second first"
	for name, test := range map[string]struct {
		answer   http.Handler
		succeeds bool
		copies   string
	}{
		"moved":        {http.RedirectHandler("/new", http.StatusMovedPermanently), true, "third second"},
		"sent again":   {file("second", "second"), true, untouched},
		"sign-in page": {http.RedirectHandler("/login", http.StatusFound), false, untouched},
		"truncated":    {file("thi", "third"), false, untouched},
		"empty":        {file("", "third"), false, untouched},
		"removed":      {http.NotFoundHandler(), false, untouched},
	} {
		routes := http.NewServeMux()
		routes.Handle("/", test.answer)
		routes.Handle("/new", file("third", "third"))
		routes.HandleFunc("/login", func(w http.ResponseWriter, _ *http.Request) { fmt.Fprint(w, "<html>") })
		server := httptest.NewServer(routes)
		t.Cleanup(server.Close)
		base := filepath.Join(t.TempDir(), "my copy")
		must(t, os.WriteFile(base+".gpkg", []byte("second"), 0o600))
		must(t, os.WriteFile(base+"-previous.gpkg", []byte("first"), 0o600))
		script := pages.One(t, "text mirror").Text
		out, err := exec.CommandContext(t.Context(), "sh", "-c", script, "mirror.sh", server.URL, base+".gpkg").CombinedOutput()
		current, _ := os.ReadFile(base + ".gpkg")
		previous, _ := os.ReadFile(base + "-previous.gpkg")
		if got := fmt.Sprintf("%s %s", current, previous); got != test.copies || (err == nil) != test.succeeds {
			t.Errorf("%s: the copies are %q: %v\n%s", name, got, err, out)
		}
	}
}
