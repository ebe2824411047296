//go:build system && slow

package browser

import (
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/chromedp/chromedp"

	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// buildManual builds the site of a folder that has mkdocs.yml.
func buildManual(t *testing.T, root string) (site, output string, err error) {
	t.Helper()
	site = t.TempDir()
	build := exec.CommandContext(t.Context(), "/usr/bin/mkdocs", "build", "--site-dir", site)
	build.Dir = root
	build.Env = append(os.Environ(), "PYTHONDONTWRITEBYTECODE=1")
	printed, err := build.CombinedOutput()
	return site, string(printed), err
}

func TestManualSearchFindsTheRightPageOffline(t *testing.T) {
	site, output, err := buildManual(t, pages.Root(t))
	if err != nil {
		t.Fatalf("%v: %s", err, output)
	}
	server := httptest.NewServer(http.FileServer(http.Dir(site)))
	defer server.Close()
	const firstThree = `[...document.querySelectorAll('.md-search-result__item')].slice(0, 3).map(e => e.querySelector('a').pathname)`
	for _, base := range []string{server.URL, "file://" + site} {
		for query, want := range map[string]string{
			"rollback":    "guides/rollbacks.html",
			"freeze":      "guides/approvals-and-policies.html",
			"soak":        "guides/staging.html",
			"vault":       "operations/security.html",
			"RPO":         "operations/disaster-recovery.html",
			"certificate": "operations/security.html",
			"port":        "operations/install-linux.html",
		} {
			p := openBrowser(t)
			p.open(base + "/architecture.html")
			// From a disk, Material 9 prepares the search only when its field has the focus.
			p.await("the search", `(document.forms.search.query.focus(),
				document.querySelector('.md-search-result__meta').textContent.includes('Type to start'))`)
			p.do(chromedp.KeyEvent(query))
			p.await(want+" for "+query, firstThree+".some(path => path.endsWith("+quote(want)+"))")
			p.await("nothing from another host", "performance.getEntriesByType('resource').every(e => e.name.startsWith("+quote(base)+"))")
		}
	}
}

func TestManualWithABrokenLinkIsNotBuilt(t *testing.T) {
	for markdown, want := range map[string]string{
		"[page](missing.md)":                  "missing.md",
		"[anchor](README.md#missing)":         "broken link index.html#missing",
		"[source](../missing.go)":             "broken link ../missing.go",
		"![image](https://example.org/a.png)": "from another host",
		"```mermaid\nsequenceDiagram\n```":    "does not understand",
	} {
		_, output, err := buildManual(t, manualOfOnePage(t, markdown))
		if err == nil || !strings.Contains(output, want) {
			t.Errorf("%s: got %v, want a failure with %q:\n%s", markdown, err, want, output)
		}
	}
}

// manualOfOnePage returns a folder with the project's configuration of the site, and a manual of its own.
func manualOfOnePage(t *testing.T, markdown string) string {
	t.Helper()
	root := t.TempDir()
	for _, name := range []string{"mkdocs.yml", "internal", "api"} {
		if err := os.Symlink(filepath.Join(pages.Root(t), name), filepath.Join(root, name)); err != nil {
			t.Fatal(err)
		}
	}
	manual := fstest.MapFS{"docs/README.md": {Data: []byte("# Manual\n\n" + markdown + "\n")}}
	if err := os.CopyFS(root, manual); err != nil {
		t.Fatal(err)
	}
	return root
}
