//go:build system

package postgis

import (
	"encoding/json"
	"io"
	"net/http"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// oldServer is the metadata.json of a Honua.Server: data sources, services and layers are lists beside each other.
const oldServer = `{
  "catalog": {"id": "town", "title": "Town"},
  "folders": [{"id": "transport"}],
  "dataSources": [{"id": "pg", "provider": "postgis", "connectionString": "${DB_CONNECTION_STRING}"}],
  "services": [
    {"id": "roads", "folderId": "transport", "dataSourceId": "pg", "enabled": true, "ogc": {"collectionsEnabled": true, "itemLimit": 2}},
    {"id": "plans", "folderId": "transport", "dataSourceId": "pg", "enabled": false}
  ],
  "layers": [
    {"id": "main", "serviceId": "roads", "geometryType": "Polyline", "idField": "road_id", "geometryField": "geom",
     "storage": {"table": "roads_main", "geometryColumn": "geom", "primaryKey": "road_id"},
     "fields": [{"name": "road_id", "dataType": "int"}, {"name": "name", "dataType": "string"}, {"name": "geom", "dataType": "string"}]},
    {"id": "drafts", "serviceId": "plans", "geometryType": "Polyline", "idField": "road_id", "geometryField": "geom",
     "storage": {"table": "roads_main"}}
  ]
}`

// The file of a running Honua.Server is served from the same database, with the columns that it names and without
// those that it hides.
func TestMetadataOfHonuaServerIsServed(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "moved", `
		CREATE TABLE public.roads_main (road_id int PRIMARY KEY, name text, owner text, geom geometry(LineString, 4326));
		INSERT INTO public.roads_main SELECT i, 'Road ' || i, 'secret', ST_GeomFromText('LINESTRING(1 2, 3 4)', 4326) FROM generate_series(1, 5) i`)
	s := serve(t, d.connection())
	model, problems := parsertest.Parse("production", []parser.File{{Path: parser.MetadataPath("production"), Content: []byte(oldServer)}})
	if model == nil {
		t.Fatal(problems)
	}
	built, problems := s.registry.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "d", Model: model, Checks: registry.Strict})
	if built == nil {
		t.Fatal(problems)
	}
	s.registry.Swap("production", built)
	var page struct {
		Features []struct{ Properties map[string]any }
	}
	if status := s.read(t, "/ogc/collections/roads::main/items?limit=100", &page); status != http.StatusOK || len(page.Features) != 2 {
		t.Fatalf("status %d, %d features; the service allows 2 in a page", status, len(page.Features))
	}
	if diff := cmp.Diff(map[string]any{"road_id": 1.0, "name": "Road 1"}, page.Features[0].Properties); diff != "" {
		t.Errorf("properties (-want +got):\n%s", diff)
	}
	if status := s.read(t, "/ogc/collections/drafts/items", nil); status != http.StatusNotFound {
		t.Errorf("a layer of a service that is not enabled answers %d", status)
	}
}

func (s *serving) read(t *testing.T, path string, into any) int {
	t.Helper()
	request, err := http.NewRequestWithContext(t.Context(), http.MethodGet, s.server.URL+path, nil)
	if err != nil {
		t.Fatal(err)
	}
	response, err := http.DefaultClient.Do(request)
	if err != nil {
		t.Fatal(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	if err == nil && into != nil {
		err = json.Unmarshal(body, into)
	}
	if err != nil {
		t.Fatalf("%v: %.300s", err, body)
	}
	return response.StatusCode
}
