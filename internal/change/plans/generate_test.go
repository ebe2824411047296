package plans

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
)

// largeFiles returns an environment with this number of layers, about 600 bytes each, in 10 services.
func largeFiles(layers int) []parser.File {
	var out bytes.Buffer
	out.WriteString("{\n  \"services\": [")
	for service := range 10 {
		fmt.Fprintf(&out, "%s\n    {\n      \"id\": \"service-%d\",\n      \"title\": \"Service %d\",\n      \"layers\": [", comma(service), service, service)
		for i := range layers / 10 {
			fmt.Fprintf(&out, `%s
        {
          "id": "layer-%d-%d",
          "title": "Layer %d of service %d",
          "description": "Roads, rivers and other lines that a map of this region shows",
          "datasource": "postgres-prod",
          "table": "public.layer_%d_%d",
          "geometryColumn": "geom",
          "geometryType": "LineString",
          "srid": 4326,
          "properties": [
            { "name": "name", "type": "string" },
            { "name": "population", "type": "integer" },
            { "name": "country", "type": "string" }
          ]
        }`, comma(i), service, i, i, service, service, i)
		}
		out.WriteString("\n      ]\n    }")
	}
	out.WriteString("\n  ]\n}\n")
	return []parser.File{
		{Path: parser.MetadataPath("production"), Content: out.Bytes()},
		{Path: parser.DataSourcesPath("production"), Content: []byte(
			`{"datasources":[{"id":"postgres-prod","type":"PostgreSQL","connectionString":"${DB}"}]}`)},
	}
}

func comma(i int) string {
	if i == 0 {
		return ""
	}
	return ","
}

// mustParse returns the model of files that have no errors.
func mustParse(t testing.TB, files []parser.File) *model.Model {
	t.Helper()
	model, problems := parsertest.Parse("production", files)
	if model == nil {
		t.Fatalf("problems: %v", problems)
	}
	return model
}
