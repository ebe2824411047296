package parser

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestFileOptions(t *testing.T) {
	parse := func(dialect model.Dialect, source string) Parsed {
		return ParseIn(dialect, "production", []File{
			{Path: "environments/common/data/a"},
			{Path: "environments/production/metadata.yaml", Content: []byte(
				"services: [{id: s, title: S, layers: [{id: a, title: A, datasource: d}]}]\ndataSources: [{id: d, " + source + "}]")},
		})
	}
	const csv = "type: CSV, path: data/a, "
	parsed := parse(model.Dialect(4), csv+"x: E, y: N, delimiter: tab, encoding: CP1250, fileColumn: f")
	want := model.FileOptions{X: "E", Y: "N", Delimiter: "\t", Encoding: "CP1250", FileColumn: "f"}
	if len(parsed.Problems) > 0 || parsed.Model.DataSources[0].Options != want || parsed.Dialect != model.Dialect(4) || !parsed.Must {
		t.Fatalf("%+v", parsed)
	}
	if layer, _ := parsed.Model.Layer("a"); layer.GeometryType != "Geometry" || layer.SRID != 0 {
		t.Errorf("%+v", layer)
	}
	for source, want := range map[string]string{
		csv + "x: a":               "required together with x",
		csv + "y: a":               "required together with y",
		csv + "x: a, y: a":         "the same column",
		csv + "x: a, y: b, wkt: c": "together with x and y",
		csv + "delimiter: ';;'":    "cannot separate",
		csv + "encoding: System":   "unknown encoding",
		"type: GeoPackage, path: data/a, encoding: a": "an option of CSV and Shapefile",
		"type: CSV, connectionString: a.csv":          "from this repository only",
		"type: GeoJSON, connectionString: a":          "srid: is required",
	} {
		if got := parse(model.Dialect(4), source); got.Model != nil || !strings.Contains(fmt.Sprint(got.Problems), want) {
			t.Errorf("%s: %v", source, got.Problems)
		}
	}
	if got := parse(model.Dialect(3), csv); !strings.Contains(fmt.Sprint(got.Problems), "unknown data-source type") {
		t.Errorf("an earlier dialect: %v", got.Problems)
	}
}

func TestUnreadableDataSourcesCauseNoErrorsInLayers(t *testing.T) {
	const metadata = `{"services": [{"id": "s", "title": "S", "layers": [{"id": "a", "title": "A", "datasource": "file"}]}]}`
	problems := ParseIn(model.NewestDialect, "production", []File{
		{Path: MetadataPath("production"), Content: []byte(metadata)},
		{Path: DataSourcesPath("production"), Content: []byte(`{"datasources": [`)},
	}).Problems
	if len(problems) != 1 || problems[0].File != DataSourcesPath("production") {
		t.Errorf("got %v", problems)
	}
}
