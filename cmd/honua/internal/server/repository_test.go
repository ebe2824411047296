package server

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/config"
)

func TestUnusedMirrorsAreRemoved(t *testing.T) {
	dir := t.TempDir()
	r := repositories{&Server{config: &config.Config{Cluster: config.Cluster{DataDirectory: dir}}}}
	settings := &fsm.Settings{Environments: []fsm.EnvironmentSettings{{Branch: "main"}, {Branch: "tag:v2.0.0"}}}
	stays := map[string]bool{r.mirror(settings, "tag:v1.0.0"): false, r.mirror(settings, "tag:v2.0.0"): true, filepath.Join(dir, mirrorsFolder, "own"): true}
	for folder := range stays {
		if err := os.MkdirAll(folder, 0o700); err != nil {
			t.Fatal(err)
		}
	}
	r.removeUnusedMirrors(settings)
	for folder, want := range stays {
		if _, err := os.Stat(folder); (err == nil) != want {
			t.Errorf("%s: %v", folder, err)
		}
	}
}
