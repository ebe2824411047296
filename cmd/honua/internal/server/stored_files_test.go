package server

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/reconciler/node"
)

func TestStoredAmongFiles(t *testing.T) {
	root := t.TempDir()
	stored := strings.Repeat("a", 64)
	other := strings.Repeat("b", 64)
	data := filepath.Join(root, node.DataFolder)
	link := filepath.Join(t.TempDir(), "link")
	err := errors.Join(os.Mkdir(data, 0o700), os.Mkdir(data+"2", 0o700), os.WriteFile(filepath.Join(data, stored), nil, 0o600), os.Symlink(data, link))
	if err != nil {
		t.Fatal(err)
	}
	srv := &Server{config: &config.Config{}}
	srv.config.Cluster.DataDirectory = root
	for folder, want := range map[string]bool{data: true, root: true, link: true, data + "2": false} {
		srv.config.Registry.DataDirectory = folder
		if srv.storedAmongFiles(stored) != want || srv.storedAmongFiles(other) {
			t.Errorf("in %s: the stored file: %t, another one: %t", folder, srv.storedAmongFiles(stored), srv.storedAmongFiles(other))
		}
	}
}
