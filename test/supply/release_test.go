// Package supply checks what the program is built from, and that it is built the same way everywhere.
package supply

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

const root = "../.."

func writeFiles(t *testing.T, dir string, files map[string]string) {
	t.Helper()
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o755); err != nil {
			t.Fatal(err)
		}
	}
}

func source(t *testing.T, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(root, name))
	if err != nil {
		t.Fatal(err)
	}
	return string(content)
}

func TestReleaseNotesNeedAPreparedCheckout(t *testing.T) {
	const script = "deploy/packages/release-notes.sh"
	const changelog = "# Changelog\n\n## 1.2.0 (2027-01-01)\n\n### New\n\n- [Tags](docs/git.md#tags), [RFC](https://example.org)\n\n## 1.1.0\n\n- Old\n"
	for _, test := range []struct {
		next, tag, want string
		ok              bool
	}{
		{"1.2.0", "v1.2.0", "### New\n\n- [Tags](https://github.com/honua-io/honua-gitops/blob/v1.2.0/docs/git.md#tags), [RFC](https://example.org)", true},
		{"1.3.0", "v1.2.0", "Next in internal/buildinfo/buildinfo.go is not 1.2.0", false},
		{"1.3.0", "v1.3.0", "CHANGELOG.md has no section for 1.3.0: rename Unreleased", false},
		{"1.1.0", "v1.1.0", "version in deploy/helm/honua/Chart.yaml is not 1.1.0", false},
	} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{
			script: source(t, script), "CHANGELOG.md": changelog, "internal/buildinfo/buildinfo.go": `const Next = "` + test.next + "\"\n",
			"deploy/helm/honua/Chart.yaml": "version: 1.2.0\nappVersion: 1.2.0\n",
		})
		out, err := exec.CommandContext(t.Context(), "bash", filepath.Join(dir, script), test.tag).CombinedOutput()
		if strings.TrimSpace(string(out)) != test.want || (err == nil) != test.ok {
			t.Errorf("%s with Next %s: %v\n%s", test.tag, test.next, err, out)
		}
	}
}

func TestOnlyACleanCheckoutOfATagGetsAVersion(t *testing.T) {
	dir := t.TempDir()
	writeFiles(t, dir, map[string]string{"Makefile": source(t, "Makefile"), "file": "first"})
	git := func(args ...string) { gitserver.Git(t, dir, args...) }
	expect := func(when, want string) {
		t.Helper()
		out, err := exec.CommandContext(t.Context(), "make", "-C", dir, "--dry-run", "build").CombinedOutput()
		if err != nil || !strings.Contains(string(out), ".version="+want+" ") {
			t.Errorf("%s: want version %q: %v\n%s", when, want, err, out)
		}
	}
	git("init", "-q")
	git("add", "-A")
	git("commit", "-qm", "First")
	expect("without a tag", "")
	git("tag", "-a", "-m", "1.2.0", "v1.2.0")
	expect("at the tag", "1.2.0")
	writeFiles(t, dir, map[string]string{"file": "second"})
	expect("with uncommitted changes", "")
	git("commit", "-qam", "Second")
	expect("after the tag", "")
}

// The commands of the release procedure give each version's tag to the commit that the changelog names.
func TestDocumentedTags(t *testing.T) {
	origin := t.TempDir()
	clone := t.TempDir()
	gitserver.Git(t, root, "clone", "-q", "--shared", "--bare", "--no-tags", ".", origin)
	gitserver.Git(t, root, "clone", "-q", "--shared", "--no-checkout", origin, clone)
	shell := pages.Shell{Dir: clone, Env: []string{"GIT_CONFIG_GLOBAL=/dev/null", "GIT_COMMITTER_NAME=Ada", "GIT_COMMITTER_EMAIL=ada@example.com"}}
	for _, block := range pages.Marked(t, "release") {
		for _, command := range block.Commands() {
			if _, err := shell.Run(t, command); err != nil {
				t.Fatal(err)
			}
		}
	}
	releases := regexp.MustCompile("(?m)^## (\\d+\\.\\d+\\.\\d+) \\(`(\\w+)`\\)$").FindAllStringSubmatch(source(t, "CHANGELOG.md"), -1)
	if len(releases) < 9 {
		t.Fatalf("the changelog names %q", releases)
	}
	for _, release := range releases {
		if commit := gitserver.Git(t, origin, "rev-parse", "v"+release[1]+"^{commit}"); !strings.HasPrefix(commit, release[2]) {
			t.Errorf("v%s is %s, not %s", release[1], commit, release[2])
		}
	}
}
