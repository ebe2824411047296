package supply

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/gitserver"
)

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
	} {
		dir := t.TempDir()
		writeFiles(t, dir, map[string]string{
			script: source(t, script), "CHANGELOG.md": changelog, "internal/buildinfo/buildinfo.go": `const Next = "` + test.next + "\"\n",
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
