package indexed_test

import (
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/serving/indexed"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
)

func TestProblemsQuoteNoPosition(t *testing.T) {
	const file = `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"properties":{"n":1},"geometry":{"type":"Point","coordinates":[691607,5334760]}}]}`
	dir := t.TempDir()
	logger := slog.New(slog.DiscardHandler)
	if err := os.WriteFile(filepath.Join(dir, "nests.geojson"), []byte(file), 0o600); err != nil {
		t.Fatal(err)
	}
	driver, err := indexed.New(indexed.Config{DataDirectory: dir, Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	r, err := registry.New(registry.Config{Drivers: map[string]registry.Driver{model.TypeGeoJSON: driver}, LookupEnv: os.LookupEnv, ReadFile: os.ReadFile, Logger: logger})
	if err != nil {
		t.Fatal(err)
	}
	for _, layer := range []model.Layer{{ID: "public"}, {ID: "private", Private: true}, {ID: "filtered", Filter: "n = 2"}} {
		layer.DataSource = "nests"
		layer.GeometryType = "Point"
		layer.SRID = geo.WGS84
		_, problems := r.Build(t.Context(), registry.BuildInput{Environment: "test", Checks: registry.Strict, Model: &model.Model{
			DataSources: []model.DataSource{{ID: "nests", Type: model.TypeGeoJSON, ConnectionString: "nests.geojson"}},
			Services:    []model.Service{{Layers: []model.Layer{layer}}},
		}})
		if said := fmt.Sprint(problems); !strings.Contains(said, "position") || strings.Contains(said, "691607") {
			t.Errorf("%s: %s", layer.ID, said)
		}
	}
}
