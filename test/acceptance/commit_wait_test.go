package acceptance

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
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

// Each commit is expected to count as served exactly if readers get the layers that its author wants them to get.
func TestEnvironmentWaitAgreesWithReadersAfterAMergeAndAReset(t *testing.T) {
	t.Parallel()
	for name, followed := range map[string]harness.Section{"branch": {"Branch": "main"}, "tag": {"Tag": "v1.0.0"}} {
		t.Run(name, func(t *testing.T) {
			policy := harness.Section{"RequiresApproval": true, "MinimumRiskLevelForApproval": "Low"}
			c := harness.Start(t, harness.Options{
				Nodes: 1, Idle: true, PollSeconds: 3600, Policies: map[string]harness.Section{historyEnvironment: policy},
				Adjust: func(_ *harness.Node, settings harness.Section) {
					settings["GitOps"].(harness.Section)["Environments"] = harness.Section{historyEnvironment: followed}
				},
			})
			c.Nodes[0].Start()
			c.Leader()
			push := func() {
				c.Repo.Git("tag", "-f", "v1.0.0")
				c.CLI("environment", "sync", historyEnvironment)
			}
			approve := func() {
				e, err := c.Environment(historyEnvironment)
				if err != nil {
					t.Fatal(err)
				}
				for _, d := range e.GetWaiting() {
					c.CLI("deployment", "approve", d.GetId(), "--approver", "Grace")
				}
				c.AwaitServed(historyEnvironment, c.Repo.Git("rev-parse", "HEAD"))
			}
			check := func(commit string, wanted ...string) (served bool) {
				t.Helper()
				layers, err := c.Nodes[0].Collections(t.Context(), historyEnvironment)
				if err != nil {
					t.Fatal(err)
				}
				served = slices.Equal(layers, wanted)
				if served {
					c.CLI("environment", "wait", historyEnvironment, "--commit", commit, "--timeout", "30s").Expect(t, 0)
				} else {
					c.CLI("environment", "wait", historyEnvironment, "--commit", commit, "--timeout", "1s").Expect(t, 3)
				}
				return served
			}

			c.Repo.Git("checkout", "-q", "-b", "side")
			c.Repo.Write("README.md", "How to publish")
			readme := c.Repo.Commit("Describe it")
			c.Repo.Git("checkout", "-q", "main")
			parks := c.Repo.AddLayer(historyEnvironment, "parks")
			good := c.Repo.Layers(historyEnvironment)
			push()
			approve()
			c.Repo.Git("merge", "-q", "-m", "Merge", "side")
			merge := c.Repo.Git("rev-parse", "HEAD")
			push()
			check(readme, good...)

			c.Repo.AddLayer(historyEnvironment, "secrets")
			push()
			approve()
			c.Repo.Git("reset", "-q", "--hard", merge)
			push()
			if check(merge, good...) || check(parks, good...) {
				t.Fatal("the reset was deployed without approval")
			}
			approve()
			for _, commit := range []string{merge, parks, readme} {
				check(commit, good...)
			}
		})
	}
}
