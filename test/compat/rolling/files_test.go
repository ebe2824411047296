//go:build unix && oldreleases

package rolling

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// 0.4.0 activates files that the fifth dialect refuses or reads differently. After the upgrade they are served with the
// same bytes (I6), also from new indexes. The stricter rules begin with the next commit.
func TestActivatedFilesKeepTheirMeaning(t *testing.T) {
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true, Program: released.Binary(t, released.Fourth)})
	node := c.Nodes[0]
	metadata := func(zipType string) string {
		return `{"datasources": [
  {"id": "towns", "type": "CSV", "path": "/data/towns.csv", "encoding": "gbk"}, {"id": "sites", "type": "GeoJSON", "path": "/data/sites.geojson"}],
"services": [{"id": "data", "title": "Data", "layers": [{"id": "sites", "title": "Sites", "datasource": "sites"},
  {"id": "towns", "title": "Towns", "datasource": "towns", "properties": [{"name": "name", "type": "string"}, {"name": "zip", "type": "` + zipType + `"}]}]}]}`
	}
	c.Repo.Git("rm", "-rq", ".")
	c.Repo.Write("environments/development/metadata.json", metadata("integer"))
	c.Repo.Write("data/towns.csv", "name,zip,lat,lon\n北京,01067,39.9,116.4\n")
	c.Repo.Write("data/towns.csvt", "String,String,Real,Real\n")
	c.Repo.Write("data/sites.geojson", `{"type":"Feature","crs":{"properties":{"name":"EPSG:4277"}},"geometry":{"type":"Point","coordinates":[2.5,52]}}`)
	first := c.Repo.Commit("Publish")
	node.Start()
	c.AwaitServed("development", first)
	served := func() (bodies string) {
		t.Helper()
		for _, layer := range []string{"towns", "sites"} {
			request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, fmt.Sprintf("http://%s/ogc/collections/%s/items", node.HTTP, layer), nil)
			response, err := http.DefaultClient.Do(request)
			if err != nil {
				t.Fatal(err)
			}
			body, _ := io.ReadAll(response.Body)
			_ = response.Body.Close()
			_, features, _ := strings.Cut(string(body), `"features":`)
			features, _, _ = strings.Cut(features, `}],`)
			bodies += features
		}
		return bodies
	}
	before := served()
	if !strings.Contains(before, `"zip":1067`) || !strings.Contains(before, "[2.49") {
		t.Fatalf("0.4.0 serves %s", before)
	}

	node.Stop()
	indexes, _ := filepath.Glob(filepath.Join(node.Dir, "*", "index"))
	if len(indexes) != 1 {
		t.Fatalf("the indexes are in %q", indexes)
	}
	if err := os.RemoveAll(indexes[0]); err != nil {
		t.Fatal(err)
	}
	node.Use(harness.Binary(t))
	node.Start()
	node.AwaitReady()
	harness.Eventually(t, harness.StartWithin, func() error {
		if r := c.CLI("cluster", "finish-upgrade"); r.Code != 0 {
			return errors.New(r.Err)
		}
		return nil
	})
	c.CLI("environment", "sync", "development").Expect(t, 0)
	if after := served(); after != before {
		t.Errorf("after the upgrade, the node serves\n%s\nand before it\n%s", after, before)
	}

	c.Repo.Write("environments/development/metadata.json", metadata("string"))
	c.Repo.Write("data/sites.geojson", `{"type":"Feature","geometry":{"type":"Point","coordinates":[2.5,52]}}`)
	c.AwaitServed("development", c.Repo.Commit("Keep the postcodes"))
	if got := served(); !strings.Contains(got, `{"name":"北京","zip":"01067"}`) {
		t.Errorf("the next commit serves %s", got)
	}
}
