package author

import (
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
)

func indexesIn(t *testing.T, locate func(model.DataFile) string) *dataset.Cache {
	t.Helper()
	indexes := dataset.NewCache(dataset.Config{Directory: t.TempDir(), Locate: locate})
	t.Cleanup(indexes.Close)
	return indexes
}

// Environments that share a file share its import, so only the first one has to read it.
func TestValidateImportsSharedFileOnce(t *testing.T) {
	dir := t.TempDir()
	const metadata = `{"datasources":[{"id":"d","type":"CSV","path":"/stops.csv"}],"services":[{"id":"s","title":"S","layers":[
{"id":"l","title":"L","datasource":"d","geometryType":"Point","srid":4326,"idColumn":"id","checks":[{"every":"id > 0"}]}]}]}`
	environments := []string{"development", "production", "staging"}
	files := map[string]string{"stops.csv": "id,lon,lat\n1,7,50\n"}
	for _, environment := range environments {
		files[parser.MetadataPath(environment)] = metadata
	}
	for name, content := range files {
		path := filepath.Join(dir, name)
		if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(content), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	local, err := openCheckout(dir)
	if err != nil {
		t.Fatal(err)
	}
	defer local.Close()
	validate := func(environment string) {
		t.Helper()
		result, err := validator{local: local, dir: dir}.run(t.Context(), environment)
		if err != nil || !result.Valid || result.Unchecked > 0 {
			t.Fatalf("%s: %+v, %v", environment, result, err)
		}
	}
	validate(environments[0])

	// Bytes that no reader accepts replace the file, and neither its size nor its time shows that.
	data := filepath.Join(dir, "stops.csv")
	info, err := os.Stat(data)
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(os.WriteFile(data, make([]byte, info.Size()), 0o600), os.Chtimes(data, info.ModTime(), info.ModTime())); err != nil {
		t.Fatal(err)
	}
	validate(environments[1])
	validate(environments[2])
}

// With the data, validate finds the same problems as staging: here that pages of a file without ids need offsets, and
// that a column does not exist.
func TestValidateWithData(t *testing.T) {
	dir := t.TempDir()
	const points = `{"type":"FeatureCollection","features":[{"type":"Feature","properties":{"name":"a"},"geometry":{"type":"Point","coordinates":[1,2]}}]}`
	if err := os.WriteFile(filepath.Join(dir, "points.geojson"), []byte(points), 0o600); err != nil {
		t.Fatal(err)
	}
	for property, want := range map[string]string{"name": "slower from page to page", "nam": `no feature has a property "nam"`} {
		files := []parser.File{
			{Path: parser.MetadataPath("production"), Content: []byte(`{"services":[{"id":"s","title":"S","layers":[{"id":"l","title":"L","datasource":"d",
"geometryType":"Point","srid":4326,"properties":[{"name":"` + property + `","type":"string"}]}]}]}`)},
			{Path: parser.DataSourcesPath("production"), Content: []byte(`{"datasources":[{"id":"d","type":"GeoJSON","connectionString":"points.geojson"}]}`)},
		}
		m, _ := parsertest.Parse("production", files)
		found, _, err := compareWithData(t.Context(), m, dir, indexesIn(t, nil), nil)
		if err != nil || len(found) == 0 || model.HasErrors(found) != (property == "nam") {
			t.Fatalf("%s: %v, %v", property, found, err)
		}
		said := ""
		for _, p := range found {
			said += p.Error() + "\n"
		}
		if !strings.Contains(said, want) || !strings.Contains(said, "metadata.json:1:") {
			t.Errorf("%s: %s", property, said)
		}
	}
}

// Without a folder, validate compares the layers whose data are in the repository. Each problem names the position that
// the layer has in the file.
func TestValidateWithCommittedData(t *testing.T) {
	layer := func(id, source, property string) string {
		return `{"id":"` + id + `","title":"L","datasource":"` + source + `","geometryType":"Point","srid":4326,"properties":[{"name":"` + property + `","type":"string"}]}`
	}
	files := []parser.File{
		{Path: parser.MetadataPath("production"), Content: []byte(`{"services":[{"id":"s","title":"S","layers":[` + layer("away", "folder", "name") + "," + layer("here", "committed", "nam") + `]}]}`)},
		{Path: parser.DataSourcesPath("production"), Content: []byte(`{"datasources":[{"id":"folder","type":"GeoJSON","connectionString":"points.geojson"},
{"id":"committed","type":"GeoJSON","path":"data/points.geojson"}]}`)},
		{Path: "environments/production/data/points.geojson", Content: []byte(`{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"properties":{"name":"a"},"geometry":{"type":"Point","coordinates":[1,2]}}]}`)},
	}
	m, problems := parsertest.Parse("production", files)
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	committed := t.TempDir()
	if err := os.WriteFile(filepath.Join(committed, m.DataFiles()[0].SHA256), files[2].Content, 0o600); err != nil {
		t.Fatal(err)
	}
	locate := func(f model.DataFile) string { return filepath.Join(committed, f.SHA256) }
	found, others, err := compareWithData(t.Context(), m, "", indexesIn(t, locate), locate)
	if err != nil || others != 1 || len(found) != 1 {
		t.Fatalf("%v, %d layers were not compared, %v", found, others, err)
	}
	if said := found[0].Error(); !strings.Contains(said, `services[0].layers[1].properties[0].name: layer "here"`) || !strings.Contains(said, `no feature has a property "nam"`) {
		t.Error(said)
	}
}
