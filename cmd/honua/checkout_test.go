package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A data file of 18 MB counts only if a layer uses it, and then by the limit of the nodes.
func TestLargeDataFileInAWorkingTree(t *testing.T) {
	repo := filepath.Join(t.TempDir(), "repo")
	expect := func(code int, want string, args ...string) {
		t.Helper()
		if got := honua(t, args...); got.code != code || !strings.Contains(got.out+got.err, want) {
			t.Fatalf("%v: %+v", args, got)
		}
	}
	write := func(name, content string) {
		t.Helper()
		path := filepath.Join(repo, "environments", "development", name)
		if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(path, []byte(content), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	expect(0, "", "init", repo)
	features := make([]string, 150_000)
	for i := range features {
		features[i] = fmt.Sprintf(`{"type": "Feature", "id": %d, "properties": {"n": %[1]d}, "geometry": {"type": "Point", "coordinates": [%g, %g]}}`,
			i, float64(i%1000)/100, float64(i/1000)/100)
	}
	write("data/large.geojson", `{"type": "FeatureCollection", "features": [`+strings.Join(features, ", ")+`]}`)
	t.Setenv("GitOps__Limits__MaxDataFileBytes", "16777216")
	expect(0, "", "plan", repo, "-e", "development", "--exit-code")

	write("datasources.json", `{"datasources": [{"id": "large", "type": "GeoJSON", "path": "data/large.geojson"}]}`)
	write("metadata.json", `{"services": [{"id": "s", "title": "S", "layers": [{"id": "large", "title": "L", "datasource": "large", "geometryType": "Point", "srid": 4326}]}]}`)
	expect(1, "MaxDataFileBytes", "validate", repo, "-e", "development")
	t.Setenv("GitOps__Limits__MaxDataFileBytes", "33554432")
	expect(0, "150,000 added", "plan", repo, "-e", "development")
}
