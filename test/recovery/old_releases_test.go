//go:build oldreleases

package recovery

import (
	"fmt"
	"path/filepath"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Nodes of the release before data files are upgraded one after another. Nothing is deployed anew, although the repository has a
// folder for data. A commit that uses path too early is deployed once the new format is in force.
func TestDataFilesAfterAnUpgrade(t *testing.T) {
	t.Parallel()
	before := released.Binary(t, released.Second)
	c := harness.Start(t, harness.Options{Program: before})
	c.Repo.Write("environments/"+development+"/data/towns.geojson", `{"type":"FeatureCollection","features":[]}`)
	first := c.AwaitServed(development, c.Repo.Commit("Add a file that no layer reads"))
	for i, n := range c.Nodes {
		n.Stop()
		n.Use(harness.Binary(t))
		n.Start()
		n.AwaitReady()
		if i == 0 {
			commitCity(c.Repo, "Aosta") // an old build may lead, and fail it
		}
	}
	c.AwaitEqualStates()
	for _, n := range c.Nodes {
		if err := n.Serves(development, first.GetActiveDigest()); err != nil {
			t.Errorf("the upgrade deployed something: %v", err)
		}
	}
	harness.Eventually(t, harness.StartWithin, func() error {
		if r := c.CLI("cluster", "finish-upgrade"); r.Code != 0 {
			return fmt.Errorf("%s", r.Err)
		}
		return nil
	})
	for _, n := range c.Nodes {
		harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, n, "Aosta") })
	}
	e, err := c.Environment(development)
	if err != nil {
		t.Fatal(err)
	}
	if got := e.GetActivationIndex(); got != first.GetActivationIndex()+1 {
		t.Errorf("there were %d activations, not one", got-first.GetActivationIndex())
	}
}

// Files of the release that kept them in the state reach the store, from its data directory and from its backup.
func TestFilesOfTheThirdFormatMoveToTheStore(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Program: released.Binary(t, released.Third)})
	n, first := c.Nodes[0], deployCity(c, "Aosta")
	n.Stop()
	n.Use(harness.Binary(t))
	n.Start()
	n.AwaitReady()
	deployCity(c, "Bari") // through the log
	before := filepath.Join(c.Dir, "before.snap")
	c.CLI("cluster", "snapshot", "save", before).Expect(t, 0)
	defer c.Repo.Hide()()
	c.CLI("cluster", "finish-upgrade").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		state := c.ReplicatedState()
		if !state.DataFile(first.hash).Detached || state.MaxDataBytes() != 512<<20 {
			return fmt.Errorf("the limit is %d, and the file %+v", state.MaxDataBytes(), state.DataFile(first.hash))
		}
		return nil
	})
	first.rollBackTo(t, c)
	other := harness.Start(t, harness.Options{})
	defer other.Repo.Hide()()
	other.Others(other.Leader())[0].CLI("cluster", "snapshot", "restore", before, "--reason", "a drill", "--force", "--yes").Expect(t, 0)
	first.awaitHolders(t, other, 3)
	first.rollBackTo(t, other)
}

func TestRollingUpgradeFromOldReleasesAndBack(t *testing.T) {
	for _, commit := range released.Old() {
		t.Run(commit[:7], func(t *testing.T) { upgradeAndBack(t, released.Binary(t, commit)) })
	}
}
