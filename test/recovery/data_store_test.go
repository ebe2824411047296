package recovery

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// cityVersion is a deployed data file.
type cityVersion struct{ name, commit, hash, deployment string }

func deployCity(c *harness.Cluster, name string) cityVersion {
	commit, hash := commitCity(c.Repo, name)
	c.AwaitServed(development, commit)
	return cityVersion{name, commit, hash, c.AwaitSettled(development).GetActiveDeploymentId()}
}

func (v cityVersion) on(n *harness.Node) string {
	return filepath.Join(n.Dir, "cluster", "data", v.hash)
}

func (v cityVersion) rollBackTo(t *testing.T, c *harness.Cluster) {
	t.Helper()
	c.CLI("deployment", "rollback", "-e", development, "--to", v.deployment, "--reason", "a drill").Expect(t, 0)
	for _, n := range c.Nodes {
		harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, n, v.name) })
	}
}

// awaitHolders waits until `data list` shows a version's commit, and so many nodes.
func (v cityVersion) awaitHolders(t *testing.T, c *harness.Cluster, nodes int) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		var list struct {
			Files []struct {
				SHA256, Commit      string
				Environments, Nodes []string
			}
		}
		c.CLI("data", "list", "-o", "json").Expect(t, 0).Decode(t, &list)
		for _, f := range list.Files {
			if f.SHA256 == v.hash && f.Commit == v.commit && len(f.Nodes) == nodes && strings.Join(f.Environments, " ") == development {
				return nil
			}
		}
		return fmt.Errorf("%s is not on %d nodes: %+v", v.name, nodes, list)
	})
}

// Without Git, a file is damaged and then all nodes lose their disks, one after another. Every version is still there.
func TestI20VersionsSurviveTheReplacementOfAllNodes(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{})
	versions := []cityVersion{deployCity(c, "Aosta"), deployCity(c, "Bari"), deployCity(c, "Como")}
	defer c.Repo.Hide()()
	if err := os.WriteFile(versions[0].on(c.Nodes[1]), []byte("damaged"), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, n := range c.Nodes {
		n.Kill()
		if err := os.RemoveAll(filepath.Join(n.Dir, "cluster")); err != nil {
			t.Fatal(err)
		}
		n.Start()
		n.AwaitReady()
		n.AwaitVoter()
	}
	for _, v := range versions {
		v.awaitHolders(t, c, 3)
		v.rollBackTo(t, c)
	}
}

// The last holder of a file is removed only by force. The file of the head then comes from Git again.
func TestLastHolderOfAFile(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{})
	old := deployCity(c, "Aosta")
	head := deployCity(c, "Bari")
	head.awaitHolders(t, c, 3)
	last := c.Others(c.Leader())[0]
	last.Stop()
	for _, n := range c.Others(last) {
		if err := errors.Join(os.Remove(old.on(n)), os.Remove(head.on(n))); err != nil {
			t.Fatal(err)
		}
	}
	old.awaitHolders(t, c, 1)
	if r := c.CLI("cluster", "remove", last.ID, "--yes").Expect(t, 1); !strings.Contains(r.Err, "towns.geojson") {
		t.Errorf("the file is not named: %s", r.Err)
	}
	c.CLI("cluster", "remove", last.ID, "--yes", "--force").Expect(t, 0)
	head.awaitHolders(t, c, 2)
	if r := c.CLI("deployment", "rollback", "-e", development, "--reason", "a drill"); r.Code == 0 || !strings.Contains(r.Out+r.Err, "no node has it") {
		t.Errorf("a rollback to a lost file: %+v", r)
	}
}

// A restore does not bring back a removed file, even if the restored version serves it.
func TestRestoreOfARemovedFile(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	good := deployCity(c, "Aosta")
	secret := deployCity(c, "Secretville")
	backup := filepath.Join(c.Dir, "backup.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	deployCity(c, "Como")
	defer c.Repo.Hide()()
	for hash, want := range map[string]string{strings.Repeat("0", 64): "Nothing was removed", secret.hash: "Removed"} {
		if r := c.CLI("data", "remove", hash, "--reason", "personal data", "--async").Expect(t, 0); !strings.HasPrefix(r.Out, want) {
			t.Errorf("%s: %s", hash, r.Out)
		}
	}
	c.StopReader("the restored version has a removed file")
	if r := c.CLI("cluster", "snapshot", "restore", backup, "--reason", "a drill", "--yes").Expect(t, 0); !strings.Contains(r.Out, secret.hash) {
		t.Errorf("the file is not named: %s", r.Out)
	}
	harness.Eventually(t, harness.DeployWithin, func() error {
		r, err := c.Nodes[0].Get(t.Context(), "/ogc/collections/cities/items?f=json")
		if strings.Contains(string(r.Body), secret.name) {
			t.Fatal("the removed file is served")
		}
		if err != nil || r.Code != http.StatusServiceUnavailable {
			return fmt.Errorf("status %d, %v", r.Code, err)
		}
		return nil
	})
	good.rollBackTo(t, c)
	if r := c.CLI("deployment", "rollback", "-e", development, "--to", secret.deployment, "--reason", "a drill"); r.Code == 0 || !strings.Contains(r.Out+r.Err, "was removed") {
		t.Errorf("a rollback to the removed file: %+v", r)
	}
}
