package author

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
)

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
		m, _ := parser.Parse("production", files)
		found, _, err := compareWithData(t.Context(), m, dir, nil)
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
	m, problems := parser.Parse("production", files)
	if len(problems) > 0 {
		t.Fatal(problems)
	}
	committed := t.TempDir()
	if err := os.WriteFile(filepath.Join(committed, m.DataFiles()[0].SHA256), files[2].Content, 0o600); err != nil {
		t.Fatal(err)
	}
	found, others, err := compareWithData(t.Context(), m, "", func(f model.DataFile) string { return filepath.Join(committed, f.SHA256) })
	if err != nil || others != 1 || len(found) != 1 {
		t.Fatalf("%v, %d layers were not compared, %v", found, others, err)
	}
	if said := found[0].Error(); !strings.Contains(said, `services[0].layers[1].properties[0].name: layer "here"`) || !strings.Contains(said, `no feature has a property "nam"`) {
		t.Error(said)
	}
}
