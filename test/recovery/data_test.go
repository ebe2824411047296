package recovery

import (
	"bytes"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const development = "development"

// commitCity commits a data file with one city, and the data source that reads it. It returns the commit and the SHA-256
// of the file.
func commitCity(r *harness.Repo, name string) (commit, hash string) {
	content, hash := cityFile(name)
	r.Write("environments/"+development+"/data/towns.geojson", content)
	r.Write("environments/"+development+"/datasources.json", `{"datasources":[{"id":"files","type":"GeoJSON","path":"data/towns.geojson"}]}`)
	return r.Commit("Change the towns"), hash
}

// cityFile returns a data file with one city.
func cityFile(name string) (content, hash string) {
	content = fmt.Sprintf(`{"type":"FeatureCollection","features":[
  {"type":"Feature","id":1,"properties":{"name":%q,"population":7},"geometry":{"type":"Point","coordinates":[1,2]}}]}`, name)
	sum := sha256.Sum256([]byte(content))
	return content, hex.EncodeToString(sum[:])
}

// showsCity checks what visitors of a node get.
func showsCity(t *testing.T, n *harness.Node, name string) error {
	r, err := n.Get(t.Context(), "/ogc/collections/cities/items?f=json")
	if err != nil {
		return err
	}
	var page struct {
		Features []struct{ Properties struct{ Name string } }
	}
	if err := r.Decode(&page); err != nil {
		return err
	}
	if len(page.Features) != 1 || page.Features[0].Properties.Name != name {
		return fmt.Errorf("%s serves %.200s, not %s", n.ID, r.Body, name)
	}
	return nil
}

// storedFile returns the bytes of a data file on a node's disk.
func storedFile(t *testing.T, n *harness.Node, hash string) []byte {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(n.Dir, "cluster", "data", hash))
	if err != nil {
		t.Fatal(err)
	}
	return content
}

// restoreToNewCluster restores a backup to a new single-node cluster that has no access to Git.
func restoreToNewCluster(t *testing.T, backup string) *harness.Cluster {
	t.Helper()
	other := harness.Start(t, harness.Options{Nodes: 1, PollSeconds: 3600})
	// A restore triggers a poll, which would replace the restored version with the head of this repository.
	if err := os.Rename(other.Repo.Dir, other.Repo.Dir+".gone"); err != nil {
		t.Fatal(err)
	}
	other.CLI("cluster", "snapshot", "restore", backup, "--reason", "the machines are gone", "--force", "--yes").Expect(t, 0)
	other.CLI("environment", "resume", "--all").Expect(t, 0) // without a head, the layers are private until then
	return other
}

// A node that was away, one whose disk was emptied, one that does not vote, and another cluster with a backup serve the
// data file that a commit brought.
func TestDataFilesReachEveryNode(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 4, Adjust: func(n *harness.Node, settings harness.Section) {
		cluster := settings["Cluster"].(harness.Section)
		cluster["BootstrapExpect"] = 3
		if n.ID == "node4" {
			cluster["Voter"] = false
		}
	}})
	away := c.Nodes[1]
	emptied := c.Nodes[2]
	away.Stop()
	_, hash := commitCity(c.Repo, "Aosta")
	for _, n := range c.Others(away) {
		harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, n, "Aosta") })
	}
	away.Start()
	harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, away, "Aosta") })
	emptied.Stop()
	if err := os.RemoveAll(filepath.Join(emptied.Dir, "cluster")); err != nil {
		t.Fatal(err)
	}
	emptied.Start()
	harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, emptied, "Aosta") })

	backup := filepath.Join(c.Dir, "backup.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	other := restoreToNewCluster(t, backup)
	harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, other.Nodes[0], "Aosta") })
	want := storedFile(t, c.Nodes[0], hash)
	for _, n := range append(c.Others(c.Nodes[0]), other.Nodes[0]) {
		if !bytes.Equal(storedFile(t, n, hash), want) {
			t.Errorf("%s has other bytes", n.ID)
		}
	}
}

// What `data remove` says is true: afterwards no file of any node has the data, a node that was away is named until it has
// cleaned its disk, and a commit that brings the file again is refused.
func TestRemovedDataFileIsOnNoDisk(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{})
	_, hash := commitCity(c.Repo, "Secretville")
	for _, n := range c.Nodes {
		harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, n, "Secretville") })
	}
	if r := c.CLI("data", "remove", hash, "--reason", "personal data").Expect(t, 1); !strings.Contains(r.Err, "in use") {
		t.Errorf("a file that is served: %s", r.Err)
	}
	commitCity(c.Repo, "Aosta")
	for _, n := range c.Nodes {
		harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, n, "Aosta") })
	}
	away := c.Others(c.Leader())[0]
	away.Stop()
	if r := c.CLI("data", "remove", hash, "--reason", "personal data", "--timeout", "5s").Expect(t, 3); !strings.Contains(r.Err, away.ID) {
		t.Errorf("the node that is away is not named: %s", r.Err)
	}
	away.Start()
	harness.Eventually(t, harness.DeployWithin, func() error {
		var list struct{ Remains []json.RawMessage }
		c.CLI("data", "list", "-o", "json").Expect(t, 0).Decode(t, &list)
		if len(list.Remains) > 0 {
			return fmt.Errorf("nodes still have the file: %s", list.Remains)
		}
		return nil
	})
	for _, n := range c.Nodes {
		if left := filesWith(t, filepath.Join(n.Dir, "cluster"), hash, "Secretville"); len(left) > 0 {
			t.Errorf("the file is still in %v", left)
		}
	}
	c.CLI("data", "remove", hash, "--reason", "the history of Git was rewritten").Expect(t, 0)
	commitCity(c.Repo, "Secretville")
	harness.Eventually(t, harness.DeployWithin, func() error {
		if r := c.CLI("deployment", "list"); !strings.Contains(r.Out, "Failed") {
			return fmt.Errorf("the file is not refused: %s", r.Out)
		}
		return nil
	})
	for _, n := range c.Nodes {
		if err := showsCity(t, n, "Aosta"); err != nil {
			t.Error(err)
		}
	}
}

// filesWith returns the files below a folder that have a text, and those that are named by a hash.
func filesWith(t *testing.T, folder, hash, text string) (names []string) {
	t.Helper()
	err := filepath.WalkDir(folder, func(path string, entry fs.DirEntry, err error) error {
		if err != nil || entry.IsDir() {
			return err
		}
		content, err := os.ReadFile(path)
		if entry.Name() == hash || bytes.Contains(content, []byte(text)) {
			names = append(names, path)
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	return names
}
