package devcluster

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/internal/newrepo"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/scaffold"
)

func layoutWith(t *testing.T, dir string, change func(*Options)) (Layout, error) {
	t.Helper()
	o := Options{Nodes: 1, Dir: dir, Environments: []string{"development"}, BaseHTTP: DefaultBaseHTTP, BasePort: DefaultBasePort}
	change(&o)
	return NewLayout(o, func(string) bool { return false })
}

func TestDemoNeedsItsOwnExample(t *testing.T) {
	plain := t.TempDir()
	if err := writeJSON(filepath.Join(plain, "dev.json"), record{Nodes: 1, BaseHTTP: DefaultBaseHTTP, BasePort: DefaultBasePort}); err != nil {
		t.Fatal(err)
	}
	for name, change := range map[string]func(*Options){
		"--repo": func(o *Options) {
			o.Demo = true
			o.Repo = "."
		},
		"--postgis": func(o *Options) {
			o.Demo = true
			o.PostGIS = true
		},
		"--dir": func(o *Options) {
			o.Demo = true
			o.Dir = plain
		},
	} {
		if _, err := layoutWith(t, t.TempDir(), change); err == nil || !strings.Contains(err.Error(), name) || !strings.Contains(err.Error(), "--demo") {
			t.Errorf("%s: %v", name, err)
		}
	}
	layout, err := layoutWith(t, t.TempDir(), func(o *Options) {
		o.Demo = true
		o.Environments = []string{"production"}
	})
	if err != nil || !slices.Equal(layout.environments, []string{"production"}) {
		t.Errorf("%q, %v", layout.environments, err)
	}
}

func TestDemoIsTheDefaultOnlyForANewClusterWithoutChosenContent(t *testing.T) {
	leaveFile := func(name string) func(*Options) {
		return func(o *Options) {
			earlier := record{Nodes: 1, BaseHTTP: DefaultBaseHTTP, BasePort: DefaultBasePort}
			if err := writeJSON(filepath.Join(o.Dir, name), earlier); err != nil {
				t.Fatal(err)
			}
		}
	}
	repo := t.TempDir()
	if _, err := newrepo.Create(repo, devAuthor(), scaffold.Files); err != nil {
		t.Fatal(err)
	}
	for name, test := range map[string]struct {
		change func(*Options)
		want   bool
	}{
		"no flags":             {func(*Options) {}, true},
		"other ports":          {func(o *Options) { o.BaseHTTP = 6000 }, true},
		"after a failed start": {leaveFile(lockFile), true},
		"an existing cluster":  {leaveFile("dev.json"), false},
		"--environment":        {func(o *Options) { o.Environments = []string{"production"} }, false},
		"--postgis":            {func(o *Options) { o.PostGIS = true }, false},
		"--repo":               {func(o *Options) { o.Repo = repo }, false},
		"plain honua dev":      {func(o *Options) { o.DemoByDefault = false }, false},
	} {
		layout, err := layoutWith(t, t.TempDir(), func(o *Options) {
			o.Environments = nil
			o.DemoByDefault = true
			test.change(o)
		})
		if err != nil || layout.record.Demo != test.want {
			t.Errorf("%s: demo is %t, want %t (%v)", name, layout.record.Demo, test.want, err)
		}
	}
}

func TestDemoDoesNotOverwriteEdits(t *testing.T) {
	dir := t.TempDir()
	first, err := newrepo.Create(dir, devAuthor(), scaffold.DemoFiles)
	if err != nil {
		t.Fatal(err)
	}
	if _, err := newrepo.CommitDemoChange(dir, devAuthor(), strings.Repeat("0", len(first))); !errors.Is(err, gitsync.ErrConfig) {
		t.Errorf("on top of another commit: %v", err)
	}
	file := filepath.Join(dir, scaffold.CitiesPath)
	if err := os.WriteFile(file, []byte("mine"), 0o600); err != nil {
		t.Fatal(err)
	}
	_, err = newrepo.CommitDemoChange(dir, devAuthor(), first)
	if content, _ := os.ReadFile(file); !errors.Is(err, gitsync.ErrConfig) || string(content) != "mine" {
		t.Errorf("%v, and the file has %.20q", err, content)
	}
}

func TestBaseMapReachesTheNodes(t *testing.T) {
	for value, want := range map[string]config.BaseMap{
		"":                               {},
		"osm":                            {URL: "https://tile.openstreetmap.org/{z}/{x}/{y}.png", Attribution: "© OpenStreetMap contributors"},
		"http://127.0.0.1:1/{z}/{x}/{y}": {URL: "http://127.0.0.1:1/{z}/{x}/{y}"},
	} {
		layout, err := layoutWith(t, t.TempDir(), func(o *Options) { o.BaseMap = value })
		if err == nil {
			err = layout.writeSettings()
		}
		if err != nil {
			t.Fatal(err)
		}
		loaded, err := config.Load(layout.nodes[0].configFile(), nil)
		if err != nil || loaded.UI.BaseMap != want {
			t.Errorf("%q: %+v, %v", value, loaded, err)
		}
	}
	for _, value := range []string{"OSM", "https://tiles.example.org/{z}/{x}", "tiles.example.org/{z}/{x}/{y}", "ftp://tiles.example.org/{z}/{x}/{y}"} {
		if _, err := layoutWith(t, t.TempDir(), func(o *Options) { o.BaseMap = value }); err == nil {
			t.Errorf("%q is accepted", value)
		}
	}
}

func TestDirectoryRemembersItsEnvironments(t *testing.T) {
	type run struct{ flag, want string }
	for demo, runs := range map[bool][]run{
		false: {{"", "development"}, {"staging production", "staging production"}, {"", "staging production"}},
		true:  {{"", "production"}, {"staging", "staging production"}, {"", "staging production"}},
	} {
		dir := t.TempDir()
		for i, run := range runs {
			layout, err := layoutWith(t, dir, func(o *Options) {
				o.Demo = demo && i == 0
				o.Environments = strings.Fields(run.flag)
			})
			if err == nil {
				err = New(layout, Config{Out: io.Discard}).prepare()
			}
			if got := strings.Join(layout.environments, " "); err != nil || got != run.want {
				t.Fatalf("demo %t, run %d serves %q (%v), want %q", demo, i, got, err, run.want)
			}
		}
	}
}
