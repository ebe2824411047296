package main

import (
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/config"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

// The files of a repository that the manual shows are valid. With the example layer, the others are those of production.
func TestExamplesOfTheManual(t *testing.T) {
	dir := t.TempDir()
	example := pages.One(t, "json metadata").Text
	const cities = `{"services":[{"id":"gis","title":"GIS","layers":[{"id":"cities","title":"Cities","datasource":"files","geometryType":"Point","srid":4326}]}]}`
	if err := scaffold.WriteCities(filepath.Join(dir, "environments", "files", "data")); err != nil {
		t.Fatal(err)
	}
	for place, text := range map[string]string{
		"environments/production/datasources.json": pages.One(t, "json datasources").Text,
		"environments/production/metadata.json":    example,
		"environments/production/appsettings.json": pages.One(t, "json environment").Text,
		"environments/staging/datasources.json":    pages.One(t, "json datasources").Text,
		"environments/staging/metadata.json":       example,
		"environments/files/datasources.json":      pages.One(t, "json path").Text,
		"environments/files/metadata.json":         cities,
		"environments/parks/metadata.json":         `{"include": ["layers/*.yaml"], "services": []}`,
		"environments/parks/layers/parks.yaml":     pages.One(t, "yaml layer").Text,
		"data/parks.geojson":                       `{"type":"Feature","id":1,"properties":{"name":"Green"},"geometry":{"type":"Point","coordinates":[8,47]}}`,
		".gitops/deployment-policy.yaml":           pages.One(t, "yaml after").Text,
	} {
		path := filepath.Join(dir, place)
		if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	for _, environment := range []string{"production", "staging", "files", "parks"} {
		if got := honua(t, "validate", dir, "-e", environment); got.code != 0 || got.err != "" {
			t.Errorf("%s: exit code %d\n%s%s", environment, got.code, got.out, got.err)
		}
	}
}

// Each example of a node's settings is valid together with the settings that the installation writes.
func TestSettingsOfTheManual(t *testing.T) {
	installed := pages.One(t, "json appsettings").Text
	tried := 0
	for _, block := range pages.All(t) {
		if !slices.Contains([]string{"json sections", "json settings", "json notifications", "json proxy", "json proxies"}, block.Info) {
			continue
		}
		tried++
		settings := map[string]any{}
		if err := json.Unmarshal([]byte(installed), &settings); err != nil {
			t.Fatal(err)
		}
		pages.Merge(settings, pages.Settings(t, block))
		text, err := json.Marshal(settings)
		if err != nil {
			t.Fatal(err)
		}
		if _, err := config.Parse(block.Place(), text, nil); err != nil {
			t.Error(err)
		}
	}
	if tried < 15 {
		t.Errorf("only %d examples: do they have other marks now?", tried)
	}
}
