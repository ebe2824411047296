//go:build unix

package clusterdir

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

func writeExtra(t *testing.T, dir *Dir, name, content string) {
	t.Helper()
	check(t, os.MkdirAll(filepath.Dir(dir.file(name)), 0o700))
	check(t, dir.write(name, []byte(content)))
}

func TestArchivesHaveTheExtraFiles(t *testing.T) {
	path, contexts := newDirectory(t)
	dir := open(t, path)
	want := map[string]string{"honua.env": "# A\n\nB=\"x y\"\r\n", "files/db/it's $(a) *": "secret", "files/empty": ""}
	for name, content := range want {
		writeExtra(t, dir, name, content)
	}
	check(t, dir.Sync(contexts))
	files := must(nodearchive.Read(ArchivePath(path, "a"))).Files
	for name, content := range want {
		if files[name] == nil || string(files[name]) != content {
			t.Errorf("%s is %q", name, files[name])
		}
	}
}

func TestUnusableExtraFilesAreRefused(t *testing.T) {
	for want, arrange := range map[string]func(*Dir){
		"line 2 is not NAME=value": func(d *Dir) { writeExtra(t, d, "honua.env", "A=1\nexport B=a-secret") },
		"line 1 is not NAME=value": func(d *Dir) { writeExtra(t, d, "honua.env", "\ufeffB=a-secret") },
		"control character":        func(d *Dir) { writeExtra(t, d, "files/a\nb", "") },
		"must be a folder":         func(d *Dir) { writeExtra(t, d, "files", "") },
		"up to 4 MiB":              func(d *Dir) { writeExtra(t, d, "files/a", strings.Repeat("a", 4<<20+1)) },
		"does not exist":           func(d *Dir) { check(t, os.Symlink("vault/honua.env", d.file("honua.env"))) },
	} {
		path, _ := newDirectory(t)
		dir := open(t, path)
		arrange(dir)
		if _, err := dir.Archive(dir.Nodes[0]); err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "a-secret") {
			t.Errorf("got %v, want %q", err, want)
		}
	}
}

func TestDirectoryThatOthersMayReadIsReported(t *testing.T) {
	path, _ := newDirectory(t)
	dir := open(t, path)
	private := dir.Exposure()
	check(t, os.Chmod(path, 0o755))
	if exposed := dir.Exposure(); len(private) > 0 || len(exposed) != 1 || !strings.Contains(exposed[0], "chmod") {
		t.Errorf("a new directory has %q, and a readable one %q", private, exposed)
	}
}
