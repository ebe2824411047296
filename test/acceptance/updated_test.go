package acceptance

import (
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// layerVersion is what clients see of the last change of a layer.
type layerVersion struct {
	updated time.Time
	tiles   string // the query of the tile URL
}

func layerVersionAt(t *testing.T, n *harness.Node, layer string) (layerVersion, error) {
	var document struct {
		Updated time.Time
		Tiles   []string
	}
	for _, path := range []string{"", "/tiles/WebMercatorQuad?f=tilejson"} {
		r, err := n.Get(t.Context(), "/ogc/collections/"+layer+path)
		if err != nil || r.Code != http.StatusOK {
			return layerVersion{}, fmt.Errorf("%s: status %d: %w", n.ID, r.Code, err)
		}
		if err := r.Decode(&document); err != nil {
			return layerVersion{}, err
		}
	}
	_, query, _ := strings.Cut(document.Tiles[0], "?")
	return layerVersion{updated: document.Updated, tiles: query}, nil
}

func awaitLayerVersion(t *testing.T, layer string, want layerVersion, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		harness.Eventually(t, harness.StartWithin, func() error {
			got, err := layerVersionAt(t, n, layer)
			if err == nil && got != want {
				err = fmt.Errorf("%s: %s has %+v, want %+v", n.ID, layer, got, want)
			}
			return err
		})
	}
}

// The time and the tile version of a layer change with what readers get, and with nothing else. All nodes agree on them, also
// after a start without a leader.
func TestUpdatedFollowsWhatReadersGet(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Idle: true})
	commit := func(visible, hidden, title string) string {
		c.Repo.Write("environments/development/wells.csv", "id,name,status,lon,lat\n1,"+visible+",open,7,47\n2,"+hidden+",closed,8,47\n")
		c.Repo.Write("environments/development/gauges.csv", "id,lon,lat\n1,9,47\n")
		c.Repo.Write("environments/development/datasources.json", `{"datasources":[{"id":"wells","type":"CSV","path":"wells.csv"},
			{"id":"gauges","type":"CSV","path":"gauges.csv"}, {"id":"files","type":"GeoJSON","connectionString":"cities.geojson"}]}`)
		c.Repo.Write("environments/development/metadata.json", `{"services":[{"id":"s","title":"s","layers":[
			{"id":"wells","title":"Wells","datasource":"wells","idColumn":"id","filter":"status = 'open'"},
			{"id":"gauges","title":"`+title+`","datasource":"gauges"},
			{"id":"cities","title":"Cities","datasource":"files","geometryType":"Point","srid":4326}]}]}`)
		return c.Repo.Commit("Change the layers")
	}
	await := func(commit string) {
		c.AwaitServed(development, commit)
		c.AwaitSettled(development)
	}
	agreed := func(layer string) layerVersion {
		v, err := layerVersionAt(t, c.Nodes[0], layer)
		if err != nil || !strings.HasPrefix(v.tiles, "v=") {
			t.Fatalf("%s: %+v, %v", layer, v, err)
		}
		awaitLayerVersion(t, layer, v, c.Nodes...)
		return v
	}
	changed := func(layer string, before layerVersion) layerVersion {
		t.Helper()
		v := agreed(layer)
		if !v.updated.After(before.updated) || v.tiles == before.tiles {
			t.Errorf("%s had %+v, and has %+v", layer, before, v)
		}
		return v
	}

	began := time.Now()
	head := commit("deep", "dry", "Gauges")
	for _, n := range c.Nodes {
		n.Start()
	}
	await(head)
	first := changed("wells", layerVersion{updated: began})
	gauges := agreed("gauges")
	if cities := agreed("cities"); !cities.updated.IsZero() {
		t.Errorf("a file outside the repository was updated at %s", cities.updated)
	}
	await(commit("deep", "sealed", "River gauges"))
	awaitLayerVersion(t, "wells", first, c.Nodes...)
	gauges = changed("gauges", gauges)
	await(commit("deeper", "sealed", "River gauges"))
	second := changed("wells", first)

	harness.CLI(t, c.Addresses(), "deployment", "rollback", "-e", development, "--reason", "a test").Expect(t, 0)
	c.AwaitSettled(development)
	back := changed("wells", second)
	if back.tiles == first.tiles {
		t.Error("the rollback returns to a URL under which caches may have the tiles that it took back")
	}

	for _, n := range c.Nodes {
		n.Kill()
	}
	c.Nodes[0].Start()
	awaitLayerVersion(t, "wells", back, c.Nodes[0])
	awaitLayerVersion(t, "gauges", gauges, c.Nodes[0])
	if err := os.Remove(filepath.Join(c.Nodes[1].Dir, "cluster", "layer-times.json")); err != nil {
		t.Fatal(err)
	}
	c.Nodes[1].Start()
	awaitLayerVersion(t, "wells", back, c.Nodes[1])
}
