//go:build unix

package installer

import (
	"io/fs"
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/nodearchive"
)

func TestOnlyTheOwnerMayReadInstalledSecrets(t *testing.T) {
	archive := &nodearchive.Archive{Files: map[string][]byte{}}
	want := map[string]fs.FileMode{
		"tls/node.key":     0o600,
		"tls/gossip.key":   0o600,
		"git/deploy.key":   0o600,
		"git/git-password": 0o600,
		"tls/unknown.key":  0o600, // a file is secret unless it is known to be public
		"tls/ca.pem":       0o644,
		"tls/node.pem":     0o644,
		"git/known_hosts":  0o644,
		"git/git-ca.pem":   0o644,
	}
	for path := range want {
		archive.Files[filepath.Base(path)] = []byte("content")
	}
	archive.Files["files/db/password"] = []byte("content")
	want["files/db/password"] = 0o600
	want["files/db"] = fs.ModeDir | 0o750
	want[".received-digests.json"] = 0o600
	root := t.TempDir()
	in, err := newInstaller(archive, Options{Root: root})
	if err != nil {
		t.Fatal(err)
	}
	if err := in.putArchive(); err != nil {
		t.Fatal(err)
	}
	must(in.commit())

	want["honua.env"] = 0o600
	for path, mode := range want {
		info, err := os.Stat(filepath.Join(root, "etc/honua", path))
		if err != nil {
			t.Fatal(err)
		}
		if info.Mode() != mode {
			t.Errorf("%s has mode %v, want %v", path, info.Mode(), mode)
		}
	}
}
