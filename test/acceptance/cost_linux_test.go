//go:build slow

package acceptance

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// commitWork is what all nodes have done together.
type commitWork struct{ files, models, importers, fetchers int }

func workOf(c *harness.Cluster) commitWork {
	var logs strings.Builder
	for _, n := range c.Nodes {
		logs.WriteString(n.Log())
	}
	count := func(message string) int { return strings.Count(logs.String(), message) }
	return commitWork{
		files: count("parsing a file"), models: count("building a model"),
		importers: count(logtext.ImportProcessStarted), fetchers: count(logtext.FetchProcessEnded),
	}
}

func TestWorkForACommitFollowsItsChange(t *testing.T) {
	t.Parallel()
	const layers = 20
	const rowsForAChild = 4000 // a smaller file is imported by the node itself
	environments := []string{development, "lab"}
	c := harness.Start(t, harness.Options{
		Idle: true, Environments: environments, PollSeconds: 3600,
		Policies: map[string]harness.Section{"lab": {"RequiresApproval": false}},
	})
	for _, environment := range environments {
		folder := "environments/" + environment
		c.Repo.Write(folder+"/metadata.json", includingMetadata)
		for i := range layers {
			id := fmt.Sprint("layer", i)
			c.Repo.Write(folder+"/layers/"+id+".yaml", csvLayer(id, "First", "data/"+id+".csv"))
			c.Repo.Write(folder+"/data/"+id+".csv", csvRows(environment+id, rowsForAChild))
		}
	}
	first := c.Repo.Commit("Add the layers")
	for _, n := range c.Nodes {
		n.Start()
	}
	// A node builds one more model when it first checks a version for drift. settle does not leave that to a timer.
	settle := func(environments ...string) {
		for _, environment := range environments {
			c.CLI("environment", "drift", environment).Expect(t, 0)
		}
	}
	for _, environment := range environments {
		c.AwaitServed(environment, first)
	}
	settle(environments...)
	if started := workOf(c).importers; started < 3 || started > layers {
		t.Errorf("%d processes for %d imports", started, 3*2*layers)
	}
	const folder = "environments/" + development
	for _, test := range []struct {
		path, content string
		want          commitWork
	}{
		// New data need no new model, except for each node's check for drift.
		{folder + "/data/layer0.csv", csvRows(development+"layer0", rowsForAChild+1), commitWork{models: 3, importers: 3, fetchers: 1}},
		// After a commit with an import, each node starts an importer in advance.
		{folder + "/layers/layer1.yaml", csvLayer("layer1", "Second", "data/layer1.csv"), commitWork{files: 3, models: 6, importers: 3, fetchers: 1}},
		{"README.md", "No input changes.", commitWork{fetchers: 1}},
		{folder + "/data/layer2.csv", csvRows(development+"layer2", 20), commitWork{models: 3, fetchers: 1}},
	} {
		harness.Eventually(t, harness.DeployWithin, func() error {
			if slices.ContainsFunc(c.Nodes, func(n *harness.Node) bool { return len(n.Children()) > 0 }) {
				return errors.New("a child of the commit before is still running")
			}
			return nil
		})
		before := workOf(c)
		c.Repo.Write(test.path, test.content)
		c.Repo.Commit("Change one file")
		c.CLI("environment", "sync", development).Expect(t, 0)
		settle(development)
		after := workOf(c)
		got := commitWork{
			files: after.files - before.files, models: after.models - before.models,
			importers: after.importers - before.importers, fetchers: after.fetchers - before.fetchers,
		}
		if got != test.want {
			t.Errorf("%s: got %+v, want %+v", test.path, got, test.want)
		}
	}
}
