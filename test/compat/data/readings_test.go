//go:build linux

package data_test

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// reading is a part of a layer's features as JSON: as its release served them, and as the newest dialect does.
type reading struct{ layer, released, newest string }

// After an upgrade from 0.4.0, the next deployment parses the same files in the newest dialect, and serves other features.
// Because they differ, TestClustersServeTheReleasedFeatures fails if a stored version is parsed in the wrong dialect.
func TestNextDeploymentReadsLenientFilesByTheNewestRules(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Lenient)
	start(c)
	finishUpgrade(t, c)
	const file = "environments/production/layers/all.yaml"
	c.Repo.Write(file, strings.Replace(c.Repo.Git("show", "HEAD:"+file), "type: integer", "type: string", 1))
	c.Repo.Write("data/sites.geojson", `{"type":"Feature","geometry":{"type":"Point","coordinates":[2.5,52]}}`)
	deploy(t, c, "Correct what the newest rules refuse", "reviewer")
	wantReadings(t, c, data.Lenient,
		reading{"hidden", `"id":2`, `"id":7`},
		reading{"quoted", `"geometry":null`, `[7.2,45.7]`},
		reading{"ruled", `"count":3`, `"count":2`},
		reading{"tagged", `"count":3`, `"count":2`},
		reading{"towns", `"zip":1067`, `"zip":"01067"`},
		reading{"sites", `[2.49`, `[2.5,52]`},
	)

	c.Repo.Write("data/budgets.csv", "name,lon,lat\nAosta,7.3,45.7\nCuneo,7.5,44.4\n")
	c.Repo.Commit("Change the budgets")
	wantOutput(t, c.CLI("environment", "sync", "staging"), 1, "minZoom")
	wantServed := data.RecordedFeatures(t, data.Lenient)["staging/budgets"]
	if got := servedFeatures(t, c)["staging/budgets"]; got.SHA256 != wantServed.SHA256 {
		t.Errorf("after the refusal, staging serves %+v, want %+v", got, wantServed)
	}
}

// 0.10.0 did not cut shapes, and took a time without a zone for UTC. The next deployment corrects both.
func TestNextDeploymentReadsPacificFilesByTheNewestRules(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Pacific)
	start(c)
	finishUpgrade(t, c)
	c.Repo.Write("environments/production/appsettings.json", `{"Ogc": {"DefaultLimit": 20}}`)
	deploy(t, c, "Lengthen the pages", "reviewer")
	wantReadings(t, c, data.Pacific,
		reading{"events", `08:30:00Z"`, `08:30:00"`},
		reading{"zones", `[180.5`, `"MultiPolygon"`},
		reading{"boundary", `"Polygon"`, `"MultiPolygon"`},
	)
}

// wantReadings checks that each layer of production had one reading and not the other, both then and now.
func wantReadings(t *testing.T, c *harness.Cluster, name string, readings ...reading) {
	t.Helper()
	check := func(when string, served data.Served, want, other string) {
		text, err := json.Marshal(served)
		if err != nil {
			t.Fatal(err)
		}
		if !strings.Contains(string(text), want) || strings.Contains(string(text), other) {
			t.Errorf("%s: want %s and not %s in %s", when, want, other, text)
		}
	}
	released := data.RecordedFeatures(t, name)
	now := servedFeatures(t, c)
	for _, r := range readings {
		key := "production/" + r.layer
		check(key+" as released", released[key], r.released, r.newest)
		check(key+" now", now[key], r.newest, r.released)
	}
}

func servedFeatures(t *testing.T, c *harness.Cluster) map[string]data.Served {
	t.Helper()
	features, err := data.Features(t.Context(), c.Nodes[0], c.Environments)
	if err != nil {
		t.Fatal(err)
	}
	return features
}
