//go:build system

package system

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/pages"
)

const town = `{"type":"FeatureCollection","features":[{"type":"Feature","properties":{"name":"Beijing"},"geometry":{"type":"Point","coordinates":[116.4,39.9]}}]}`

// The messages about files in a node's data directory call the file in.geojson or in.gpkg, and the result out.
func TestAdviceForFilesOfANodeLeadsToAServedLayer(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true})
	c.Repo.Git("rm", "-rq", ".")
	c.Repo.Write("environments/development/metadata.json", `{"include": ["layers/*.yaml"], "services": []}`)
	cases := []struct {
		id, sourceType, ending, options string
		srid                            int
	}{
		{"crs", "GeoJSON", ".geojson", "-a_srs EPSG:4610", 4326},
		{"kml", "GeoJSON", ".geojson", "-f KML", 4326},
		{"gml", "GeoJSON", ".geojson", "-f GML", 4326},
		{"sqlite", "GeoJSON", ".geojson", "-f GPKG", 4326},
		{"datum", "GeoPackage", ".gpkg", "-a_srs EPSG:4610", 4610},
	}
	shell := pages.Shell{Dir: c.Repo.Dir, Env: []string{"PATH=" + harness.Programs(t) + ":" + os.Getenv("PATH")}}
	for _, one := range cases {
		dir := filepath.Join(c.DataDirectory(), one.id)
		must(t, os.MkdirAll(dir, 0o700))
		must(t, os.WriteFile(filepath.Join(dir, "town.geojson"), []byte(town), 0o600))
		run := typeIn(t, dir)
		run("ogr2ogr -nln town "+one.options+" in"+one.ending+" town.geojson", "")
		publish := func(name string, srid int) {
			c.Repo.Write("environments/common/layers/"+one.id+".yaml", fmt.Sprintf(`datasources: [{id: %[1]s, type: %s, connectionString: %[1]s/%[3]s}]
services: [{id: %[1]s, layers: [{id: %[1]s, title: Town, datasource: %[1]s, table: town, geometryColumn: geom, geometryType: Point, srid: %[4]d}]}]
`, one.id, one.sourceType, name+one.ending, srid))
		}
		publish("in", one.srid)
		refusal, err := shell.Run(t, "honua validate . --data "+c.DataDirectory())
		suggested := suggestedCommands(refusal, "ogr2ogr")
		if err == nil || suggested == "" {
			t.Fatalf("%s is not refused with advice: %s", one.id, refusal)
		}
		run(suggested, "")
		publish("out", 4326)
	}
	c.Repo.Open(development)
	commit := c.Repo.Commit("Publish")
	c.Nodes[0].Start()
	c.AwaitServed("development", commit)
	for _, one := range cases {
		expectTown(t, c, one.id)
	}
}

// expectTown checks that a layer has one feature, in the right place.
func expectTown(t *testing.T, c *harness.Cluster, layer string) {
	t.Helper()
	for _, query := range []string{"", "?bbox=116.39,39.89,116.41,39.91"} {
		r, err := c.Nodes[0].Get(t.Context(), "/ogc/collections/"+layer+"/items"+query)
		must(t, err)
		if !strings.Contains(string(r.Body), `"numberMatched":1,`) {
			t.Errorf("%s%s: %s", layer, query, r.Body)
		}
	}
}

// suggestedCommands returns the commands of a message that adviceCase.follow selects, or "" if one of them is missing.
func suggestedCommands(message, follow string) string {
	var commands []string
	for step := range strings.SplitSeq(follow, " && ") {
		beginning, arguments, _ := strings.Cut(step, " + ")
		found := regexp.MustCompile("`(" + regexp.QuoteMeta(beginning) + "[^`]*)`").FindStringSubmatch(message)
		if found == nil {
			return ""
		}
		commands = append(commands, found[1]+" "+arguments)
	}
	return strings.Join(commands, "\n")
}
