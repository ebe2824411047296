package main

import (
	"bytes"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/gitserver"
)

// publicAccess is the appsettings.json of an environment that is read without a token. Beside other environments,
// development is private by default.
const publicAccess = `{"Ogc": {"Access": "public"}}`

// repository is the configuration repository of a cluster.
type repository struct {
	repo    *gitserver.Repo
	server  *gitserver.Server
	files   map[string]string
	serving string // environment
	added   []string
}

// newRepository creates a repository with the example configuration of one environment, and serves it over HTTP.
func newRepository(t testing.TB, environment string) (*repository, error) {
	return newRepositoryOf(t, environment, func() ([]scaffold.File, error) {
		files, err := fileExample()
		return slices.DeleteFunc(files, func(f scaffold.File) bool {
			return !strings.HasPrefix(f.Path, "environments/"+environment+"/") && !strings.HasPrefix(f.Path, "environments/common/")
		}), err
	})
}

// fileExample is the example with its data in the data directory of the nodes, into which the measurements write larger
// files.
func fileExample() ([]scaffold.File, error) {
	files, err := scaffold.Files()
	for i, f := range files {
		files[i].Content = bytes.Replace(f.Content, []byte(`"path": "data/cities.geojson"`), []byte(`"connectionString": "cities.geojson"`), 1)
	}
	return slices.DeleteFunc(files, func(f scaffold.File) bool { return f.Path == scaffold.CitiesPath }), err
}

// newRepositoryOf does the same as newRepository, with another example.
func newRepositoryOf(t testing.TB, environment string, example func() ([]scaffold.File, error)) (*repository, error) {
	dir := t.TempDir()
	r := &repository{
		serving: environment, files: map[string]string{},
		repo: gitserver.NewRepo(t, filepath.Join(dir, "config.git")),
	}
	r.server = gitserver.New(t, dir)
	files, err := example()
	if err != nil {
		return nil, err
	}
	for _, f := range files {
		r.files[f.Path] = string(f.Content)
	}
	r.commit("Begin")
	return r, nil
}

func (r *repository) httpURL() string { return r.server.URL + "/config.git" }

func (r *repository) fileURL() string { return "file://" + r.repo.Dir }

func (r *repository) commit(message string) {
	r.repo.Commit(gitserver.Change{Files: gitserver.Texts(r.files), Message: message})
}

// addLayer commits a catalog with one more layer. The catalog also has the layers that were added before, the example's
// layer, and a number of others. No layer is ever removed, because that would need an approval.
func (r *repository) addLayer(others int, name string) {
	r.added = append(r.added, name)
	ids := append([]string{"cities"}, r.added...)
	for i := range others {
		ids = append(ids, fmt.Sprintf("layer-%05d", i))
	}
	layers := make([]string, len(ids))
	for i, id := range ids {
		layers[i] = fmt.Sprintf(layerText, id)
	}
	r.files["environments/"+r.serving+"/metadata.json"] = `{"services":[{"id":"gis-service","title":"GIS Service","layers":[` + strings.Join(layers, ",\n") + "]}]}\n"
	r.commit("Add " + name)
}

// layerText is a layer of a realistic size, about 600 bytes.
const layerText = `{
  "id": "%[1]s",
  "title": "Settlements of %[1]s",
  "description": "Settlements with their population and the country in which they are, as of the last census of each country. The figures are those that the statistical offices publish, without corrections; boundaries follow the national mapping agencies. Not for navigation.",
  "datasource": "files",
  "table": "cities",
  "geometryColumn": "geometry",
  "geometryType": "Point",
  "srid": 4326,
  "properties": [
    { "name": "name", "type": "string" },
    { "name": "population", "type": "integer" },
    { "name": "country", "type": "string" }
  ]
}`
