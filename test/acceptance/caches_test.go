package acceptance

import (
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"
	"google.golang.org/protobuf/testing/protocmp"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// csvLayer returns the YAML file of a layer with a data source of its own.
func csvLayer(id, title, path string) string {
	return fmt.Sprintf(`datasources:
  - {id: %[1]s, type: CSV, path: %[3]q}
services:
  - id: maps
    layers:
      - {id: %[1]s, title: %[2]q, datasource: %[1]s}
`, id, title, path)
}

func csvRows(name string, rows int) string {
	var text strings.Builder
	text.WriteString("name,lon,lat\n")
	for i := range rows {
		fmt.Fprintf(&text, "%s-%d,7.%03d,47.5\n", name, i, i)
	}
	return text.String()
}

const includingMetadata = `{"include": ["layers/*.yaml"]}`

// randomAuthor makes valid changes to the environment development.
type randomAuthor struct {
	repo   *harness.Repo
	random *rand.Rand
	layers []*authoredLayer
	step   int
}

// authoredLayer has the paths of a layer's YAML file and of one data file, and the path that its data source states.
type authoredLayer struct{ id, file, data, source string }

const (
	ownFolder    = "environments/development/"
	commonFolder = "environments/common/"
)

func (a *randomAuthor) name() string {
	a.step++
	return fmt.Sprint("n", a.step)
}

func (a *randomAuthor) anyLayer() *authoredLayer { return a.layers[a.random.IntN(len(a.layers))] }

func (a *randomAuthor) writeRows(file string) {
	a.repo.Write(file, csvRows(a.name(), 3+a.random.IntN(3)))
}

func (a *randomAuthor) writeLayer(l *authoredLayer) {
	a.repo.Write(l.file, csvLayer(l.id, a.name(), l.source))
}

func (a *randomAuthor) add(l *authoredLayer) {
	a.layers = append(a.layers, l)
	a.writeLayer(l)
	a.writeRows(l.data)
}

func (a *randomAuthor) addLayer(folder string) {
	id := a.name()
	a.add(&authoredLayer{id, folder + "layers/" + id + ".yaml", folder + "data/" + id + ".csv", "data/" + id + ".csv"})
}

func (a *randomAuthor) rename(file string) string {
	renamed := path.Join(path.Dir(file), a.name()+path.Ext(file))
	a.repo.Git("mv", file, renamed)
	return renamed
}

// changes maps each kind of change to a function that edits the repository. A rollback edits nothing, and maps to nil.
func (a *randomAuthor) changes() map[string]func() {
	return map[string]func(){
		"rows":         func() { a.writeRows(a.anyLayer().data) },
		"title":        func() { a.writeLayer(a.anyLayer()) },
		"common layer": func() { a.addLayer(commonFolder) },
		"pattern":      func() { a.writeRows("parts/" + a.name() + ".csv") },
		"no input":     func() { a.repo.Write("README.md", a.name()) },
		"rollback":     nil,
		"override":     func() { a.repo.Write(ownFolder+"layers/override.yaml", csvLayer("parts", a.name(), "/parts/*.csv")) },
		"settings": func() {
			a.repo.Write(ownFolder+"appsettings.json", fmt.Sprintf(`{"Ogc": {"Access": "public", "DefaultLimit": %d}}`, 2+a.random.IntN(5)))
		},
		"include": func() {
			id := a.name()
			a.repo.Write(ownFolder+id+"/layer.yaml", csvLayer("extra", id, "/parts/*.csv"))
			a.repo.Write(ownFolder+"metadata.json", `{"include": ["layers/*.yaml", "`+id+`/*.yaml"]}`)
		},
		"renamed layer file": func() {
			l := a.anyLayer()
			l.file = a.rename(l.file)
		},
		"renamed data file": func() {
			l := a.anyLayer()
			before := path.Base(l.data)
			l.data = a.rename(l.data)
			l.source = strings.Replace(l.source, before, path.Base(l.data), 1)
			a.writeLayer(l)
		},
	}
}

// The cold node restarts before each step. The warm one keeps its caches throughout.
func TestI6WarmAndColdLeadersAgree(t *testing.T) {
	t.Parallel()
	warm := harness.Start(t, harness.Options{Nodes: 1, PollSeconds: 3600})
	cold := harness.Start(t, harness.Options{Nodes: 1, PollSeconds: 3600, RepositoryOf: func(string) string { return "file://" + warm.Repo.Dir }, Idle: true})
	cold.Nodes[0].Start()
	cold.AwaitServed(development, warm.Repo.Commits()[0])

	author := &randomAuthor{repo: warm.Repo, random: rand.New(rand.NewPCG(harness.Seed(t), 0))}
	step := func(name string, change func()) {
		cold.Nodes[0].Stop()
		if change != nil {
			change()
			warm.Repo.Commit(name)
		}
		cold.Nodes[0].Start()
		cold.Leader()
		var outcomes []deployedOutcome
		for _, c := range []*harness.Cluster{cold, warm} {
			if change == nil {
				c.CLI("deployment", "rollback", "-e", development, "--reason", "test", "--approver", "tester").Expect(t, 0)
			} else {
				deployHead(t, c, warm.Repo.Git("rev-parse", "HEAD"))
			}
			outcomes = append(outcomes, outcomeOf(t, c))
		}
		if diff := cmp.Diff(outcomes[0], outcomes[1], protocmp.Transform()); diff != "" {
			t.Fatalf("%s (-cold +warm):\n%s", name, diff)
		}
		t.Logf("%s: %.8s, %d responses", name, outcomes[0].Digest, len(outcomes[0].Responses))
	}
	step("first layers", func() {
		warm.Repo.Write(ownFolder+"metadata.json", includingMetadata)
		author.addLayer(ownFolder)
		author.add(&authoredLayer{"parts", commonFolder + "layers/parts.yaml", "parts/first.csv", "/parts/*.csv"})
	})
	changes := author.changes()
	names := slices.Sorted(maps.Keys(changes))
	for _, i := range author.random.Perm(len(names)) {
		step(names[i], changes[names[i]])
	}
	step("rows", changes["rows"]) // so that the rollback is never last
}

// deployHead polls, approves the deployment if it needs that, and waits for it.
func deployHead(t *testing.T, c *harness.Cluster, head string) {
	t.Helper()
	c.CLI("environment", "sync", development, "--async").Expect(t, 0)
	harness.Eventually(t, harness.DeployWithin, func() error {
		env, err := c.Environment(development)
		if err != nil || env.GetLatestCommit() != head {
			return errors.Join(errors.New("the head is not recorded"), err)
		}
		return nil
	})
	d := c.AwaitSettled(development).GetCurrentDeployment()
	if d.GetState() == pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL {
		c.Accept(d.GetId(), "--approver", "tester").Expect(t, 0)
	}
	if d.GetCommit() == head {
		c.AwaitServed(development, head)
	}
}

// deployedOutcome is what must be equal in two clusters that follow one repository.
type deployedOutcome struct {
	Digest    string
	Plan      *pb.Plan
	Responses map[string]string
}

func outcomeOf(t *testing.T, c *harness.Cluster) deployedOutcome {
	t.Helper()
	d := c.AwaitSettled(development).GetCurrentDeployment()
	planned, err := c.Client().Deployments().PlanDeployment(t.Context(), &pb.PlanDeploymentRequest{Id: d.GetId()})
	if err != nil {
		t.Fatal(err)
	}
	outcome := deployedOutcome{Digest: d.GetDigest(), Plan: planned.GetPlan(), Responses: map[string]string{}}
	outcome.Plan.EstimatedDurationSeconds = 0
	// A hold names a deployment, whose id has the time.
	deploymentID := regexp.MustCompile(development + `-\d{8}-[\d-]+`)
	for _, reason := range outcome.Plan.GetReasons() {
		reason.Message = deploymentID.ReplaceAllString(reason.GetMessage(), "ID")
	}
	for i, reason := range outcome.Plan.GetRiskReasons() {
		outcome.Plan.RiskReasons[i] = deploymentID.ReplaceAllString(reason, "ID")
	}
	node := c.Nodes[0]
	layers, err := node.Collections(t.Context(), development)
	if err != nil {
		t.Fatal(err)
	}
	// Only the host and the times of activations and responses may differ. The key of a file depends on such a time.
	incidental := regexp.MustCompile(regexp.QuoteMeta(node.HTTP) + `|\d{4}-\d\d-\d\dT[\d:.]+Z|/key-\w+/`)
	for _, layer := range layers {
		for _, resource := range []string{"", "/items", "/items?limit=100", "/tiles/WebMercatorQuad/0/0/0"} {
			url := "/environments/development/ogc/collections/" + layer + resource
			response, err := node.Get(t.Context(), url)
			if err != nil || response.Code != http.StatusOK {
				t.Fatalf("%s: status %d, %v", url, response.Code, err)
			}
			outcome.Responses[url] = response.Digest() + incidental.ReplaceAllString(string(response.Body), "")
		}
	}
	return outcome
}
