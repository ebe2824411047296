package acceptance

import (
	"fmt"
	"math"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// commitCost is what one node has spent. A write to the Raft log is two fsyncs.
type commitCost struct{ entries, logWrites, fileSyncs, children int }

func TestCommitCostIgnoresUntouchedEnvironments(t *testing.T) {
	few := costOfOneRow(t, 3)
	many := costOfOneRow(t, 30)
	t.Logf("3 environments: %+v; 30 environments: %+v", few, many)
	// Timing decides whether a poll is recorded in one entry or two, and whether the progress of a slow step is recorded.
	const slack = 4
	for name, count := range map[string]struct{ few, many, limit int }{
		"log entries":     {few.entries, many.entries, 13 + slack},
		"log writes":      {few.logWrites, many.logWrites, 13 + slack},
		"fsyncs of files": {few.fileSyncs, many.fileSyncs, 9 + slack},
		"child processes": {few.children, many.children, 1},
	} {
		if count.few == 0 || count.many > count.few+slack || max(count.few, count.many) > count.limit {
			t.Errorf("%s: %d with 3 environments and %d with 30, want at most %d", name, count.few, count.many, count.limit)
		}
	}
}

// costOfOneRow returns the cost of a commit that adds a row in the first of some environments. It takes the cheapest of
// several commits, because a busy machine only ever adds to the counts.
func costOfOneRow(t *testing.T, environments int) commitCost {
	options := harness.Options{Nodes: 1, Idle: true, PollSeconds: 3600, Policies: map[string]harness.Section{}}
	for i := range environments {
		name := fmt.Sprint("team", i)
		options.Environments = append(options.Environments, name)
		options.Policies[name] = harness.Section{"RequiresApproval": false}
	}
	c := harness.Start(t, options)
	c.Repo.Write("environments/team0/metadata.json", includingMetadata)
	c.Repo.Write("environments/team0/layers/trees.yaml", csvLayer("trees", "Trees", "data/trees.csv"))
	c.Repo.Write("environments/team0/data/trees.csv", csvRows("trees", 19))
	c.Repo.Commit("Add the layer")
	c.Nodes[0].Start()
	defer c.Nodes[0].Stop()
	c.AwaitReady()
	least := commitCost{math.MaxInt, math.MaxInt, math.MaxInt, math.MaxInt}
	for round := range 5 {
		before := costSoFar(t, c.Nodes[0])
		c.Repo.Write("environments/team0/data/trees.csv", csvRows("trees", 20+round))
		commit := c.Repo.Commit("Add a tree")
		c.CLI("environment", "sync", "team0").Expect(t, 0)
		c.AwaitServed("team0", commit)
		awaitStateFiles(t, c, commit)
		after := costSoFar(t, c.Nodes[0])
		least.entries = min(least.entries, after.entries-before.entries)
		least.logWrites = min(least.logWrites, after.logWrites-before.logWrites)
		least.fileSyncs = min(least.fileSyncs, after.fileSyncs-before.fileSyncs)
		least.children = min(least.children, after.children-before.children)
	}
	return least
}

// awaitStateFiles waits until the state file of every environment names a commit.
func awaitStateFiles(t *testing.T, c *harness.Cluster, commit string) {
	harness.Eventually(t, harness.DeployWithin, func() error {
		for _, environment := range c.Environments {
			content, err := os.ReadFile(filepath.Join(c.Nodes[0].Dir, "state", environment+".json"))
			if err != nil {
				return err
			}
			if !strings.Contains(string(content), commit) {
				return fmt.Errorf("%s has not seen %s", environment, commit)
			}
		}
		return nil
	})
}

func costSoFar(t *testing.T, n *harness.Node) commitCost {
	metric := func(name string) int {
		value, err := n.Metric(t.Context(), name)
		if err != nil {
			t.Fatal(err)
		}
		return int(value)
	}
	log := n.Log()
	return commitCost{
		entries:   metric("honua_raft_applied_index"),
		logWrites: metric("honua_raft_log_write_duration_seconds_count"),
		fileSyncs: metric("honua_disk_file_syncs_total"),
		children:  strings.Count(log, logtext.FetchProcessEnded) + strings.Count(log, logtext.ImportProcessStarted),
	}
}
