package harness

import (
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"

	"github.com/honua-io/honua-gitops/internal/syntax/envname"
)

// Layer is one layer of a test configuration.
type Layer struct {
	ID, Title, Source string
	// Description is optional.
	Description string
}

// Repo is an ordinary Git working tree with a configuration, changed with the git program. Its methods may be used by
// one goroutine at a time.
type Repo struct {
	Dir string

	t      testing.TB
	layers map[string][]Layer
	// tables has the layer and the data source of AddTable, by environment.
	tables map[string]table
	mu     sync.Mutex
	// commits are the hashes of all commits made here, the oldest first.
	commits []string
}

// table is a layer with a data source of its own.
type table struct{ layer, source map[string]any }

// Author is the author of all commits of a Repo.
const Author = "Ada Lovelace"

// NewRepo makes a repository with a valid configuration of each environment: one public layer, cities.
func NewRepo(t testing.TB, dir string, environments ...string) *Repo {
	t.Helper()
	r := &Repo{Dir: dir, t: t, layers: map[string][]Layer{}, tables: map[string]table{}}
	r.must(os.MkdirAll(dir, 0o755))
	r.Git("init", "-q", "-b", "main")
	r.Write("README.md", "A configuration for tests.\n")
	for _, environment := range environments {
		r.layers[environment] = []Layer{{ID: "cities", Title: "World Cities", Source: "files"}}
		r.WriteMetadata(environment)
		r.WriteSources(environment, "cities.geojson")
		r.Open(environment)
	}
	r.Commit("Begin")
	return r
}

// Open makes an environment public that is private by default.
func (r *Repo) Open(environment string) {
	r.t.Helper()
	if !envname.IsProduction(environment) {
		r.Write("environments/"+environment+"/appsettings.json", `{"Ogc": {"Access": "public"}}`)
	}
}

// Git runs git in the working tree and returns what it prints.
func (r *Repo) Git(args ...string) string {
	r.t.Helper()
	command := exec.Command("git", args...)
	command.Dir = r.Dir
	command.Env = append(os.Environ(), "GIT_CONFIG_GLOBAL=/dev/null", "GIT_CONFIG_NOSYSTEM=1", "GIT_TERMINAL_PROMPT=0",
		"GIT_AUTHOR_NAME="+Author, "GIT_AUTHOR_EMAIL=ada@example.com", "GIT_COMMITTER_NAME="+Author, "GIT_COMMITTER_EMAIL=ada@example.com")
	out, err := command.CombinedOutput()
	if err != nil {
		r.t.Fatalf("git %s: %v\n%s", strings.Join(args, " "), err, out)
	}
	return strings.TrimSpace(string(out))
}

// Write puts a file into the working tree.
func (r *Repo) Write(path, content string) {
	r.t.Helper()
	path = filepath.Join(r.Dir, filepath.FromSlash(path))
	r.must(os.MkdirAll(filepath.Dir(path), 0o755))
	r.must(os.WriteFile(path, []byte(content), 0o644))
}

// Commit commits everything in the working tree and returns the commit.
func (r *Repo) Commit(message string) string {
	r.t.Helper()
	r.Git("add", "-A")
	r.Git("commit", "-q", "--allow-empty", "-m", message)
	commit := r.Git("rev-parse", "HEAD")
	r.mu.Lock()
	defer r.mu.Unlock()
	r.commits = append(r.commits, commit)
	return commit
}

// Commits are all commits made here, the oldest first.
func (r *Repo) Commits() []string {
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.commits)
}

// AddLayer commits one more layer, which shows the cities.
func (r *Repo) AddLayer(environment, id string) string {
	r.t.Helper()
	r.layers[environment] = append(r.layers[environment], Layer{ID: id, Title: "Layer " + id, Source: "files"})
	r.WriteMetadata(environment)
	return r.Commit("Add layer " + id)
}

// SetTitle commits another title of the first layer. The number of layers stays the same.
func (r *Repo) SetTitle(environment, title string) string {
	r.t.Helper()
	r.layers[environment][0].Title = title
	r.WriteMetadata(environment)
	return r.Commit("Call it " + title)
}

// SetDescription commits another description of the first layer.
func (r *Repo) SetDescription(environment, description string) string {
	r.t.Helper()
	r.layers[environment][0].Description = description
	r.WriteMetadata(environment)
	return r.Commit("Change the description")
}

// Layers returns the ids of an environment's layers.
func (r *Repo) Layers(environment string) []string {
	var ids []string
	for _, layer := range r.layers[environment] {
		ids = append(ids, layer.ID)
	}
	return ids
}

// WriteMetadata writes the metadata with an environment's layers, and those in more, without committing.
func (r *Repo) WriteMetadata(environment string, more ...Layer) {
	r.t.Helper()
	layers := []map[string]any{}
	for _, layer := range slices.Concat(r.layers[environment], more) {
		definition := map[string]any{
			"id": layer.ID, "title": layer.Title, "datasource": layer.Source, "table": "cities",
			"geometryColumn": "geometry", "geometryType": "Point", "srid": 4326,
			"properties": []map[string]string{{"name": "name", "type": "string"}, {"name": "population", "type": "integer"}},
		}
		if layer.Description != "" {
			definition["description"] = layer.Description
		}
		layers = append(layers, definition)
	}
	if t, has := r.tables[environment]; has {
		layers = append(layers, t.layer)
	}
	r.writeJSON("environments/"+environment+"/metadata.json", map[string]any{
		"services": []map[string]any{{"id": "gis-service", "title": "GIS Service", "layers": layers}},
	})
}

// WriteSources writes an environment's one data source, without committing.
func (r *Repo) WriteSources(environment, file string) {
	r.t.Helper()
	r.writeSources(environment, map[string]any{"id": "files", "type": "GeoJSON", "connectionString": file})
}

func (r *Repo) writeSources(environment string, sources ...map[string]any) {
	r.t.Helper()
	if t, has := r.tables[environment]; has {
		sources = append(sources, t.source)
	}
	r.writeJSON("environments/"+environment+"/datasources.json", map[string]any{"datasources": sources})
}

// AddTable gives an environment with the sample cities one more layer and data source, without committing. Later changes
// keep both.
func (r *Repo) AddTable(environment string, layer, source map[string]any) {
	r.t.Helper()
	r.tables[environment] = table{layer, source}
	r.WriteMetadata(environment)
	r.WriteSources(environment, "cities.geojson")
}

// WriteCities writes a data file for an environment's layers, and the data source that reads it, without committing. The
// city with the id 1 has the given name; each of the others takes about 130 bytes. It returns the file's SHA-256.
func (r *Repo) WriteCities(environment, name string, count int) string {
	r.t.Helper()
	const city = `{"type":"Feature","id":%d,"properties":{"name":%q,"population":%d},"geometry":{"type":"Point","coordinates":[%d.%03d,45.7]}}`
	content := fmt.Appendf([]byte(`{"type":"FeatureCollection","features":[`), city, 1, name, 7, 7, 0)
	for id := 2; id <= count; id++ {
		content = fmt.Appendf(content, ",\n"+city, id, "Another city", id%9973, id%170, id%997)
	}
	content = append(content, "]}\n"...)
	r.Write(CitiesPath(environment), string(content))
	r.writeSources(environment, map[string]any{"id": "files", "type": "GeoJSON", "path": "data/cities.geojson"})
	return fmt.Sprintf("%x", sha256.Sum256(content))
}

// CitiesPath is the path in the repository of the file that WriteCities writes.
func CitiesPath(environment string) string {
	return "environments/" + environment + "/data/cities.geojson"
}

func (r *Repo) writeJSON(path string, value any) {
	r.t.Helper()
	content, err := json.MarshalIndent(value, "", "  ")
	r.must(err)
	r.Write(path, string(content)+"\n")
}

func (r *Repo) must(err error) {
	r.t.Helper()
	if err != nil {
		r.t.Fatal(err)
	}
}

// Hide moves the repository to another place, where it can still be committed to. back moves it back.
func (r *Repo) Hide() (back func()) {
	r.t.Helper()
	place := r.Dir
	hidden := r.Dir + ".hidden"
	r.must(os.Rename(place, hidden))
	r.Dir = hidden
	return func() {
		r.t.Helper()
		r.must(os.Rename(hidden, place))
		r.Dir = place
	}
}

// Empty replaces the repository by one without commits. fill brings the old one back.
func (r *Repo) Empty() (fill func()) {
	r.t.Helper()
	place := filepath.Join(r.Dir, ".git")
	kept := r.Dir + ".git.kept"
	r.must(os.Rename(place, kept))
	r.Git("init", "-q", "-b", "main")
	return func() {
		r.t.Helper()
		r.must(os.RemoveAll(place))
		r.must(os.Rename(kept, place))
	}
}
