package recovery

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A visitor's query makes a node index a column, and `data remove` erases that index with its file.
func TestRemovedDataFileLeavesNoColumnIndex(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	n := c.Nodes[0]
	features := make([]string, 1000)
	deployCity(c, "Aosta")
	for i := range features {
		features[i] = fmt.Sprintf(`{"type":"Feature","id":%d,"properties":{"name":"Town %[1]d","population":%[1]d},"geometry":{"type":"Point","coordinates":[1,2]}}`, i)
	}
	content := `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`
	c.Repo.Write("environments/"+development+"/data/towns.geojson", content)
	c.AwaitServed(development, c.Repo.Commit("Add many towns"))
	c.AwaitSettled(development)
	columns := filepath.Join(n.Dir, "cluster", "index", "*.column")
	harness.Eventually(t, harness.DeployWithin, func() error {
		r, err := n.Get(t.Context(), "/ogc/collections/cities/items?f=json&filter=population%3C10")
		if err != nil || !strings.Contains(string(r.Body), `"numberMatched":10,`) {
			t.Fatalf("%s, %v", r.Body, err)
		}
		if files, _ := filepath.Glob(columns); len(files) != 1 {
			return fmt.Errorf("column indexes: %v", files)
		}
		return nil
	})
	deployCity(c, "Bari")
	if files, _ := filepath.Glob(columns); len(files) != 1 {
		t.Fatalf("column indexes of the previous version: %v", files)
	}
	c.CLI("data", "remove", fmt.Sprintf("%x", sha256.Sum256([]byte(content))), "--reason", "personal data").Expect(t, 0)
	if files, _ := filepath.Glob(columns); len(files) > 0 {
		t.Errorf("left after the removal: %v", files)
	}
}
