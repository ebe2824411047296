package acceptance

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A layer stays private when the deployment that made it so is rolled back automatically.
func TestAutomaticRollbackKeepsLayerPrivate(t *testing.T) {
	t.Parallel()
	c := startApart(t)
	c.AwaitServed(production, c.Repo.Commits()[0])
	for _, n := range c.Nodes {
		copyCities(t, n, "extra.geojson")
	}
	c.Repo.WriteSources(production, "extra.geojson")
	c.Repo.Write("environments/production/appsettings.json", `{"Ogc":{"Access":"private"}}`)
	commit := c.Repo.Commit("Make the layers private")
	failVerification(t, c, commit)
	await(t, c, production, commit, rolled)
	c.AwaitServed(production, c.Repo.Commits()[0])
	for _, n := range c.Nodes {
		if r, err := n.Get(t.Context(), "/ogc/collections/cities/items"); r.Code != http.StatusUnauthorized {
			t.Errorf("%s answers %d, %v", n.ID, r.Code, err)
		}
	}
}

// An environment that is added does not get the address /ogc, although it is the first by name: not at a restart, not at an
// upgrade, and not on a node with a new disk.
func TestDefaultEnvironmentStays(t *testing.T) {
	t.Parallel()
	free := harness.Section{"RequiresApproval": false}
	c := harness.Start(t, harness.Options{Environments: []string{"prod", "test"}, Policies: map[string]harness.Section{"prod": free, "test": free}})
	c.AwaitServed("prod", c.Repo.Commits()[0])
	c.Repo.WriteMetadata("draft", harness.Layer{ID: "cities", Title: "Cities", Source: "files"})
	c.Repo.WriteSources("draft", "cities.geojson")
	commit := c.Repo.Commit("Add an environment")
	awaitRecordedSettingsFiles(t, c)
	for i, lost := range []string{"cluster/default-environment.json", "nothing", "cluster"} {
		n := c.Nodes[i]
		if lost == "cluster" {
			c.AwaitServed("draft", commit)
		}
		n.Stop()
		addEnvironments(t, n, "draft")
		if err := os.RemoveAll(filepath.Join(n.Dir, lost)); err != nil {
			t.Fatal(err)
		}
		n.Start()
		n.AwaitReady()
	}
	c.AwaitServed("prod", c.Repo.Commits()[0])
	for _, n := range c.Nodes {
		if r, err := n.Get(t.Context(), "/ogc"); !strings.Contains(string(r.Body), "Honua: prod") {
			t.Errorf("%s serves %.80s at /ogc, %v", n.ID, r.Body, err)
		}
	}
}

// addEnvironments changes the settings file of a node.
func addEnvironments(t *testing.T, n *harness.Node, names ...string) {
	t.Helper()
	var settings harness.Section
	content, err := os.ReadFile(n.SettingsFile())
	if err := errors.Join(err, json.Unmarshal(content, &settings)); err != nil {
		t.Fatal(err)
	}
	for _, name := range names {
		settings["GitOps"].(harness.Section)["Environments"].(harness.Section)[name] = harness.Section{"Branch": "main"}
		if policies, found := settings["GitOps"].(harness.Section)["DeploymentPolicies"].(harness.Section); found {
			policies[name] = harness.Section{"RequiresApproval": false}
		}
	}
	content, err = json.Marshal(settings)
	if err := errors.Join(err, os.WriteFile(n.SettingsFile(), content, 0o600)); err != nil {
		t.Fatal(err)
	}
}

// I40: a node with the settings of a Honua.Server that demanded credentials serves nothing to strangers, until Ogc.Access is set.
func TestEnforcedAuthenticationMakesLayersPrivate(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: []string{"prod"}, Policies: map[string]harness.Section{"prod": {"RequiresApproval": false, "MinimumRiskLevelForApproval": "High"}},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["honua"] = harness.Section{"authentication": harness.Section{"enforce": true}}
		},
	})
	await := func(want int) {
		t.Helper()
		harness.Eventually(t, harness.DeployWithin, func() error {
			if r, _ := c.Nodes[0].Get(t.Context(), "/ogc/collections/cities/items"); r.Code != want {
				return fmt.Errorf("a stranger gets %d, want %d", r.Code, want)
			}
			return nil
		})
	}
	await(http.StatusUnauthorized)
	c.Repo.Write("environments/prod/appsettings.json", `{"Ogc":{"Access":"public"}}`)
	commit := c.Repo.Commit("Decide")
	c.Accept(awaitState(t, c, "prod", commit, "AwaitingApproval").ID).Expect(t, 0)
	await(http.StatusOK)
}

// Nobody is asked to approve a private layer that nobody could read.
func TestPrivateLayersNeedAuth(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{production}, Unready: true})
	c.Repo.Write("environments/production/appsettings.json", `{"Ogc":{"Access":"private"}}`)
	if d := await(t, c, production, c.Repo.Commit("Make the layers private"), failed); !strings.Contains(d.GetErrorMessage(), "configure Auth") {
		t.Error(d.GetErrorMessage())
	}
}

// The plan warns that another environment publishes the data, and a restore into an empty cluster lists what is public.
func TestPeopleLearnWhatIsPublic(t *testing.T) {
	t.Parallel()
	free := harness.Section{"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical"}
	c := harness.Start(t, harness.Options{
		Nodes: 1, Environments: []string{"prod", "test"}, Policies: map[string]harness.Section{"prod": free, "test": free},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Auth"] = harness.Section{"ReadersOnly": true}
		},
	})
	c.AwaitServed("test", c.Repo.Commits()[0])
	c.Repo.Write("environments/prod/appsettings.json", `{"Ogc":{"Access":"private"}}`)
	id := c.AwaitServed("prod", c.Repo.Commit("Make the layers private")).GetActiveDeploymentId()
	for _, args := range [][]string{{"deployment", "plan", "-e", "prod", "--id", id}, {"plan", c.Repo.Dir, "-e", "prod", "--from", "HEAD~1"}} {
		if plan := c.CLI(args...).Expect(t, 0).Out; !strings.Contains(plan, "access: public -> private") || !strings.Contains(plan, "public in test as layer cities") {
			t.Errorf("%s:\n%s", args, plan)
		}
	}
	backup := filepath.Join(t.TempDir(), "backup.snap")
	c.CLI("cluster", "snapshot", "save", backup).Expect(t, 0)
	empty := harness.Start(t, harness.Options{Nodes: 1, Environments: []string{production}, Unready: true})
	await(t, empty, production, empty.Repo.Commits()[0], awaiting)
	empty.Repo.Hide() // so that the restore lists what a resume will publish
	if out := empty.CLI("cluster", "snapshot", "restore", backup, "--reason", "a test", "--yes").Expect(t, 0).Out; !strings.Contains(out, "test/cities") || strings.Contains(out, "prod/") {
		t.Error(out)
	}
}
