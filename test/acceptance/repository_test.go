package acceptance

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func trail(name string) string {
	return `{"type":"FeatureCollection","features":[{"type":"Feature","properties":{"name":"` + name + `"},"geometry":{"type":"Point","coordinates":[9,50]}}]}`
}

// writeTrails writes a configuration into a folder whose only layer is a pattern of files outside environments/.
func writeTrails(r *harness.Repo, folder string) {
	r.Write(folder+"environments/development/metadata.json", `{"include":["layers/*.yaml"]}`)
	r.Write(folder+"environments/development/appsettings.json", `{"Ogc": {"Access": "public"}}`)
	r.Write(folder+"environments/common/layers/trails.yaml",
		"services: [{id: maps, layers: [{id: trails, title: Trails, datasource: trails}]}]\ndatasources: [{id: trails, type: GeoJSON, path: '/trails/**/*.geojson'}]\n")
	r.Write(folder+"trails/north/a.geojson", trail("Ridge"))
	r.Write(folder+"trails/south.geojson", trail("Valley"))
}

func servesTrails(t *testing.T, c *harness.Cluster, commit, want string) {
	t.Helper()
	c.AwaitServed(development, commit)
	var page struct {
		Features []struct{ Properties struct{ Name string } }
	}
	answer, err := c.Leader().Get(t.Context(), "/ogc/collections/trails/items")
	if err == nil {
		err = answer.Decode(&page)
	}
	var names []string
	for _, f := range page.Features {
		names = append(names, f.Properties.Name)
	}
	if err != nil || strings.Join(names, " ") != want {
		t.Fatalf("served are %v (%v), want %s", names, err, want)
	}
}

// I5: somebody who changed only a data file outside environments/ is a contributor.
func TestAuthorOfADataFileCannotApprove(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true, PollSeconds: 3600, Policies: map[string]harness.Section{
		development: {"RequiresApproval": true, "ForbidAuthorApproval": true},
	}})
	writeTrails(c.Repo, "")
	first := c.Repo.Commit("Publish the trails")
	c.Nodes[0].Start()
	c.Leader()
	c.CLI("deployment", "approve", awaitState(t, c, development, first, "AwaitingApproval").ID, "--approver", "rosa").Expect(t, 0)
	servesTrails(t, c, first, "Ridge Valley")

	c.Repo.Write("trails/north/a.geojson", trail("Summit"))
	c.Repo.Git("commit", "-qam", "Rename a trail", "--author", "Surveyor <surveyor@example.com>")
	c.Repo.Write("README.md", "Trails.\n")
	c.Repo.Git("commit", "-qam", "Describe the trails", "--author", "Writer <writer@example.com>")
	head := c.Repo.Commit("Nothing")
	c.CLI("environment", "sync", development, "--async").Expect(t, 0)
	id := awaitState(t, c, development, head, "AwaitingApproval").ID
	c.CLI("deployment", "approve", id, "--approver", "surveyor@example.com").Expect(t, 4)
	c.CLI("deployment", "approve", id, "--approver", "writer@example.com").Expect(t, 0)
	servesTrails(t, c, head, "Summit Valley")
}

// I12, I17: each release of a configuration in a sub-folder is deployed once, through a change of leader.
func TestTagsOfASubFolder(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		Idle:         true,
		RepositoryOf: func(dir string) string { return gitserver.New(t, filepath.Dir(dir)).URL + "/" + filepath.Base(dir) },
		Adjust: func(_ *harness.Node, settings harness.Section) {
			g := settings["GitOps"].(harness.Section)
			g["Directory"] = "gis"
			g["Environments"] = harness.Section{development: harness.Section{"Tag": ">=1.0.0 <2.0.0"}}
		},
	})
	release := func(tag, file, content string) string {
		c.Repo.Write(file, content)
		commit := c.Repo.Commit("Release " + tag)
		c.Repo.Git("tag", "-a", "-m", tag, tag)
		return commit
	}
	pollSays := func(text string) {
		t.Helper()
		harness.Eventually(t, harness.DeployWithin, func() error {
			c.CLI("environment", "sync", development, "--async")
			e, err := c.Environment(development)
			if err == nil && !strings.Contains(e.GetPollError(), text) {
				err = fmt.Errorf("the poll says %q", e.GetPollError())
			}
			return err
		})
	}
	c.Repo.Git("config", "uploadpack.allowFilter", "true")
	writeTrails(c.Repo, "gis/")
	nine := release("v1.9.0", "README.md", "Trails.\n")
	release("v1.10.0-rc.1", "gis/trails/south.geojson", trail("Draft"))
	for _, node := range c.Nodes {
		node.Start()
	}
	c.Leader()
	servesTrails(t, c, nine, "Ridge Valley")
	c.AwaitSettled(development)

	leader := c.Leader()
	ten := release("v1.10.0", "gis/trails/south.geojson", trail("River"))
	leader.Kill()
	servesTrails(t, c, ten, "Ridge River")
	elsewhere := release("v1.10.1", "trails/south.geojson", trail("Elsewhere"))
	servesTrails(t, c, elsewhere, "Ridge River")
	c.Repo.Git("tag", "-d", "v1.10.0")
	c.Repo.Git("tag", "-d", "v1.10.1")
	pollSays("v1.9.0 is lower")
	c.Repo.Git("mv", "gis", "maps")
	moved := release("v1.11.0", "maps/trails/south.geojson", trail("Lake"))
	pollSays(`no folder "gis"`)
	servesTrails(t, c, ten, "Ridge River")

	var tags []string
	for _, d := range c.CheckDeployments(development) {
		tags = append(tags, d.GetTag())
	}
	slices.Sort(tags)
	if !slices.Equal(tags, []string{"v1.10.0", "v1.9.0"}) {
		t.Errorf("on record: %v", tags)
	}
	if plan := c.CLI("plan", filepath.Join(c.Repo.Dir, "maps"), "--from", ten, "--to", moved, "-e", development).Expect(t, 0).Out; !strings.Contains(plan, "Layer: trails") {
		t.Errorf("the plan of a new folder:\n%s", plan)
	}
}

// A leader that cannot write its mirror hands over, and the commit is deployed. The nodes share one disk, so this needs
// 1 GiB of free space there.
func TestLeaderThatCannotFetchHandsOver(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		RepositoryOf: func(dir string) string { return gitserver.New(t, filepath.Dir(dir)).URL + "/" + filepath.Base(dir) },
	})
	c.AwaitSettled(development)
	leader := c.Leader()
	mirror := filepath.Join(leader.Dir, "cluster", "mirror")
	if err := os.RemoveAll(mirror); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(mirror, nil, 0o600); err != nil {
		t.Fatal(err)
	}
	c.AwaitServed(development, c.Repo.AddLayer(development, "lakes"))
	if !strings.Contains(leader.Log(), "hands the leadership over") {
		t.Errorf("%s does not say why it has stopped leading", leader.ID)
	}
}
