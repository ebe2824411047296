package acceptance

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/harness"
)

const (
	historyEnvironment = "development"
	// historyData is a data file that the environment uses, although it is outside the environment's folder. For
	// contrast, the test also changes a file in data/ that no layer uses.
	historyData = "data/places.geojson"
)

func TestEnvironmentWaitFollowsACommitToItsEnd(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	wait := func(commit string) harness.Result {
		return c.CLI("environment", "wait", historyEnvironment, "--commit", commit, "--timeout", "30s")
	}
	readme := func(text string) string {
		c.Repo.Write("README.md", text)
		return c.Repo.Commit("Describe it")
	}
	first := readme("one")
	wait(first).Expect(t, 0)
	wait(readme("two")).Expect(t, 0)
	wait(first).Expect(t, 0)

	c.CLI("environment", "pause", historyEnvironment, "--reason", "a release").Expect(t, 0)
	together := readme("three")
	changed := c.Repo.SetTitle(historyEnvironment, "Towns")
	wait(together).Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		r := c.CLI("environment", "wait", historyEnvironment, "--commit", changed, "--timeout", "500ms").Expect(t, 3)
		if !strings.Contains(r.Err, "is paused by") {
			return fmt.Errorf("the timeout does not name the pause: %s", r.Err)
		}
		return nil
	})
	c.CLI("environment", "resume", historyEnvironment).Expect(t, 0)
	wait(changed).Expect(t, 0)

	c.CLI("deployment", "rollback", "-e", historyEnvironment, "--reason", "wrong").Expect(t, 0)
	wait(changed).Expect(t, 1)
	wait(together).Expect(t, 0)

	c.Repo.Write("environments/development/metadata.json", "{")
	if r := wait(c.Repo.Commit("Break it")).Expect(t, 1); !strings.Contains(r.Err, "metadata.json") {
		t.Errorf("the failure does not name the file: %s", r.Err)
	}
}
