package node

import (
	"maps"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
	"github.com/honua-io/honua-gitops/reconciler/registry"
)

// Only files of the data directory are compared between nodes: not databases, files of the repository, or names with secrets.
func TestFilesThatLayersRead(t *testing.T) {
	l := newLab(t)
	n := l.open()
	defer func() { _ = n.Close() }()
	n.config.LayerDirectory = t.TempDir()
	model := &catalog.Model{DataSources: []catalog.DataSource{
		{ID: "file", Type: catalog.TypeGeoJSON, ConnectionString: "a"}, {ID: "database", Type: catalog.TypePostgreSQL, ConnectionString: "b"},
		{ID: "committed", Type: catalog.TypeGeoJSON, ConnectionString: "c", Data: catalog.DataFile{Path: "data/c"}},
		{ID: "secret", Type: catalog.TypeGeoJSON, ConnectionString: "${d}"},
	}}
	for _, source := range model.DataSources {
		if err := os.WriteFile(filepath.Join(n.config.LayerDirectory, source.ConnectionString), []byte(source.ID), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	built, problems := l.registry.Build(t.Context(), registry.BuildInput{Environment: labEnvironment, Model: model})
	if built == nil {
		t.Fatal(problems)
	}
	l.registry.Swap(labEnvironment, built)
	if files := slices.Sorted(maps.Keys(n.layerFiles(t.Context(), labEnvironment))); !slices.Equal(files, []string{"a"}) {
		t.Errorf("%q", files)
	}
}

func TestIndexesAreKeptForVersionsWithData(t *testing.T) {
	l := newDataLab(t)
	l.begin("points.geojson", "cities")
	l.activate()
	l.finish()
	l.beginWithFile("roads")
	var versions indexedVersions
	first := versions.models(l.store.State())
	if len(first) != 1 || first[0].DataFiles()[0].Size != 5 || !slices.Equal(versions.models(l.store.State()), first) {
		t.Errorf("%v, then %v", first, versions.models(l.store.State()))
	}
}
