package registry_test

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

const wells = `{"type":"FeatureCollection","features":[
{"type":"Feature","id":1,"geometry":{"type":"Point","coordinates":[7,51]},"properties":{"status":"active","depth":12.5,"since":"2020-01-31"}},
{"type":"Feature","id":2,"geometry":{"type":"Point","coordinates":[8,52]},"properties":{"status":"secret","depth":9000000000,"since":"2021-01-31","informant":"x"}},
{"type":"Feature","id":3,"geometry":{"type":"Point","coordinates":[9,53]},"properties":{"status":"active","depth":3,"since":null}}]}`

// build makes a catalog of one layer, the wells, from a configuration in the form of Honua.Server.
func build(t *testing.T, filter string) (*registry.Catalog, []model.Problem) {
	t.Helper()
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "wells.geojson"), []byte(wells), 0o600); err != nil {
		t.Fatal(err)
	}
	driver, err := indexed.New(indexed.Config{DataDirectory: dir, Logger: slog.New(slog.DiscardHandler)})
	if err != nil {
		t.Fatal(err)
	}
	r, err := registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypeGeoJSON: driver}, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: slog.New(slog.DiscardHandler),
	})
	if err != nil {
		t.Fatal(err)
	}
	model, problems := parsertest.Parse("production", []parser.File{{Path: parser.MetadataPath("production"), Content: []byte(`{
"catalog": {}, "dataSources": [{"id": "d", "type": "GeoJSON", "connectionString": "wells.geojson"}], "services": [{"id": "s", "dataSourceId": "d"}],
"layers": [{"id": "wells", "serviceId": "s", "geometryType": "Point", "query": {"autoFilter": {"cql": "` + filter + `"}}}]}`)}})
	if model == nil {
		t.Fatal(problems)
	}
	return r.Build(t.Context(), registry.BuildInput{Environment: "production", Digest: "d", Model: model, Checks: registry.Strict})
}

// Features that a layer's own filter hides appear nowhere: not in pages, their counts, the answer for one feature, tiles
// or the extent.
func TestFixedFilterHidesFeatures(t *testing.T) {
	for _, filter := range []string{"status = 'active'", "status != 'secret'", "depth < 9000000000", "since IS NULL OR since < DATE('2021-01-01')", "informant IS NULL"} {
		t.Run(filter, func(t *testing.T) {
			c, problems := build(t, filter)
			if c == nil {
				t.Fatalf("%s: %v", filter, problems)
			}
			defer c.Release()
			layer, _ := c.Layer("wells")
			var seen strings.Builder
			ask := func(where *cql.Filter) geo.Page {
				page, err := layer.Query(t.Context(), geo.Query{Limit: 10, Where: where}, func(feature []byte) error {
					seen.Write(feature)
					return nil
				})
				if err != nil {
					t.Fatal(err)
				}
				return page
			}
			if page := ask(nil); page.Matched != 2 || page.Returned != 2 || strings.Contains(seen.String(), "secret") {
				t.Errorf("%s: %+v: %s", filter, page, &seen)
			}
			everything, err := cql.ParseText("status = 'secret' OR TRUE", cql.Schema{Properties: []model.Property{{Name: "status", Type: "string"}}, EPSG: 3857})
			if err != nil {
				t.Fatal(err)
			}
			if page := ask(everything); page.Matched != 2 {
				t.Errorf("%s: a request gets around it: %+v", filter, page)
			}
			for id, hidden := range map[string]bool{"1": false, "2": true, "3": false} {
				if _, err := layer.Get(t.Context(), id, geo.CRS{}); errors.Is(err, geo.ErrFeatureNotFound) != hidden {
					t.Errorf("%s: feature %s: %v", filter, id, err)
				}
			}
			for _, where := range []*cql.Filter{nil, everything} {
				tile, err := layer.Tile(t.Context(), geo.Tile{Name: "wells", Query: geo.Query{Where: where}})
				if err != nil || !bytes.Contains(tile, []byte("depth")) || bytes.Contains(tile, []byte("secret")) {
					t.Errorf("%s: the tile is %q, %v", filter, tile, err)
				}
			}
			description, err := layer.Describe(t.Context())
			if err != nil || len(description.Properties) != 3 {
				t.Errorf("%s: the description tells of hidden features: %+v, %v", filter, description, err)
			}
			c.Locate(t.Context(), layer)
			if layer.Extent() != nil {
				t.Errorf("%s: the extent tells of hidden features: %+v", filter, layer.Extent())
			}
		})
	}
}

// A filter that cannot be applied prevents staging, because without it every feature would be public.
func TestFixedFilterIsChecked(t *testing.T) {
	for filter, want := range map[string]string{
		"state = 'active'":                    `there is no property "state"`,
		"status = active":                     `there is no property "active"`,
		"depth = 'deep'":                      "a number, without quotes",
		"S_INTERSECTS(geometry, POINT(7 51))": "geometry",
	} {
		c, problems := build(t, filter)
		if c != nil || len(problems) != 1 || problems[0].Field != "layers[0].query.autoFilter.cql" || !strings.Contains(problems[0].Message, want) || problems[0].Line == 0 {
			t.Errorf("%s: %v", filter, problems)
		}
	}
	model := &model.Model{Services: []model.Service{{Layers: []model.Layer{{ID: "l", Filter: "a = ", Properties: []model.Property{{Name: "a", Type: "string"}}}}}}}
	if problems := registry.CheckFilters(model); len(problems) != 1 || !strings.Contains(problems[0].Error(), "the filter ends") {
		t.Errorf("without data: %v", problems)
	}
}
