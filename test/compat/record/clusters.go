//go:build linux

package main

import (
	"crypto/sha256"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

const (
	development = "development"
	staging     = "staging"
	qa          = "qa"
	production  = "production"
	// late is the longest time that an approval may take.
	late = "365.00:00:00"
	// With hourly polls, the log only has what the recording does. Each commit is requested with a sync.
	hourly = 3600
)

// recorded is a cluster, and the release that runs it.
type recorded struct {
	release string
	run     func(testing.TB) *harness.Cluster
}

func clusters() map[string]recorded {
	return map[string]recorded{
		data.Single:   {released.First, single},
		data.Three:    {released.First, three},
		data.Informed: {released.Second, informed},
		data.Gated:    {released.Third, gated},
		data.Tagged:   {released.Fourth, tagged},
		data.Checked:  {released.Fifth, checked},
		data.Watched:  {released.Sixth, watched},
		data.Captured: {released.Seventh, captured},
		data.Limited:  {released.Eighth, limited},
		data.Guarded:  {released.Ninth, guarded},
		data.Incident: {released.Tenth, incident},
		data.Team:     {released.Eleventh, team},
		data.Refused:  {released.Twelfth, refused},
		data.Held:     {released.Thirteenth, held},

		data.Extended:  {released.Third, extended},
		data.Lenient:   {released.Fourth, lenient},
		data.Narrowed:  {released.Fourth, narrowed},
		data.Projected: {released.Seventh, projected},
		data.Pacific:   {released.Tenth, pacific},
		data.Tails:     {released.Eleventh, tails},
		data.Waiting:   {released.Twelfth, waiting},
	}
}

// recordingOptions returns the options of a cluster in which production's deployments need an approval. If it has
// staging, the rollbacks there need one too.
func recordingOptions(name string) harness.Options {
	options := data.Options(name)
	options.Idle = false
	options.Unready = true
	options.PollSeconds = hourly
	options.Policies = map[string]harness.Section{
		production: {"RequiresApproval": true, "ApprovalTimeout": late, "MinimumApprovers": 1},
	}
	if slices.Contains(options.Environments, staging) {
		options.Policies[staging] = harness.Section{
			"RequiresApproval": false, "RollbackRequiresApproval": true, "ApprovalTimeout": late,
		}
	}
	return options
}

// single starts a cluster of one node with a deployment in every state that lasts. Its data directory has a snapshot,
// and a log after it.
func single(t testing.TB) *harness.Cluster {
	c := harness.Start(t, harness.Options{
		Nodes: 1, Host: data.Host(data.Single), Environments: []string{development, production}, PollSeconds: hourly, Unready: true,
		Policies: map[string]harness.Section{production: {"RequiresApproval": true, "ApprovalTimeout": late, "MinimumApprovers": 1}},
	})
	c.AwaitServed(development, c.Repo.Commits()[0])
	approve(t, c, c.Repo.Commits()[0])
	approve(t, c, commit(t, c, production, "rivers"))
	d := awaiting(t, c, commit(t, c, production, "roads"))
	c.CLI("deployment", "reject", d.GetId(), "--approver", "grace", "--reason", "the roads are wrong").Expect(t, 0)
	c.CLI("token", "create", "--identity", "ci", "--role", "deployer@development", "--role", "viewer", "--description", "of the pipeline").Expect(t, 0)

	// A recovery writes a snapshot. The following entries stay in the log.
	node := c.Nodes[0]
	node.Stop()
	harness.CLI(t, nil, "cluster", "recover", "--config", node.SettingsFile(), "--yes").Expect(t, 0)
	node.Start()
	node.AwaitReady()

	c.CLI("deployment", "rollback", "-e", production, "--approver", "grace", "--reason", "the rivers are wrong").Expect(t, 0)
	broken := harness.BrokenCommits(t)[0]
	broken.Write(c.Repo, development)
	failed := c.Repo.Commit("Break it")
	c.CLI("environment", "sync", development)
	await(t, c, development, failed, pb.DeploymentState_DEPLOYMENT_STATE_FAILED)
	c.Repo.Mend(development)
	c.AwaitServed(development, commit(t, c, development, "lakes"))
	awaiting(t, c, commit(t, c, production, "parks"))
	awaiting(t, c, commit(t, c, production, "trails")) // the one before is superseded
	kept := filepath.Join(c.Dir, "kept.json")
	must(t, write(kept, harness.KeptState))
	c.CLI("environment", "import", kept).Expect(t, 0)
	c.CLI("environment", "pause", development, "--reason", "a change of the network").Expect(t, 0)
	return c
}

// three starts a cluster of three nodes, deploys some commits, and pauses all changes.
func three(t testing.TB) *harness.Cluster {
	c := harness.Start(t, harness.Options{
		Host: data.Host(data.Three), Environments: []string{development, staging}, PollSeconds: hourly,
	})
	for _, layer := range []string{"rivers", "lakes"} {
		c.AwaitServed(development, commit(t, c, development, layer))
	}
	c.AwaitServed(staging, commit(t, c, staging, "roads"))
	c.CLI("deployment", "rollback", "-e", development, "--reason", "the lakes are wrong").Expect(t, 0)
	c.CLI("environment", "pause", "--all", "--reason", "a holiday").Expect(t, 0)
	c.AwaitEqualStates()
	return c
}

// informed starts a cluster of one node that uses what format 2 brought: targets of notifications, YAML files, and
// metadata as Honua.Server writes it.
func informed(t testing.TB) *harness.Cluster {
	c := harness.Start(t, harness.Options{
		Nodes: 1, Host: data.Host(data.Informed), Environments: []string{development, production}, PollSeconds: hourly, Unready: true,
		Policies: map[string]harness.Section{production: {"RequiresApproval": true, "ApprovalTimeout": late, "MinimumApprovers": 1}},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Notifications"] = harness.Section{
				"hook": harness.Section{"Type": "webhook", "Url": "${HOOK}"}, "chat": harness.Section{"Type": "slack", "Url": "${CHAT}", "OnUnknown": "skip"},
			}
		},
	})
	c.AwaitServed(development, c.Repo.Commits()[0])
	approve(t, c, c.Repo.Commits()[0])
	c.Repo.Write("environments/common/shared-config.yaml", "ResponseCaching:\n  MaxAgeSeconds: 30\n")
	c.Repo.Write("environments/development/metadata.json", serverMetadata)
	changed := c.Repo.Commit("Take the metadata of Honua.Server")
	c.CLI("environment", "sync", development).Expect(t, 0)
	c.AwaitServed(development, changed)
	approve(t, c, changed)
	awaiting(t, c, commit(t, c, production, "roads"))
	c.CLI("deployment", "rollback", "-e", development, "--reason", "the cities are wrong").Expect(t, 0)
	c.CLI("environment", "pause", development, "--reason", "a change of the network").Expect(t, 0)
	return c
}

// gated starts a cluster of one node that uses what format 3 brought: data files in the repository, and a gate.
func gated(t testing.TB) *harness.Cluster {
	c := harness.Start(t, harness.Options{
		Nodes: 1, Host: data.Host(data.Gated), Environments: []string{development, production}, PollSeconds: hourly, Unready: true,
		Policies: map[string]harness.Section{production: {
			"RequiresApproval": true, "ApprovalTimeout": late, "MinimumApprovers": 1, "After": harness.Section{"Environment": development, "HealthyFor": "00:00:01"},
		}},
	})
	c.AwaitServed(development, c.Repo.Commits()[0])
	approve(t, c, c.Repo.Commits()[0])
	town := func(name string) string {
		return `{"type":"FeatureCollection","features":[{"type":"Feature","id":1,"properties":{"name":"` + name +
			`","population":7},"geometry":{"type":"Point","coordinates":[1,2]}}]}`
	}
	publishTown := func(name string) string {
		c.Repo.Write("environments/common/data/towns.geojson", town(name))
		for _, environment := range c.Environments {
			c.Repo.Write("environments/"+environment+"/datasources.json", `{"datasources":[{"id":"files","type":"GeoJSON","path":"data/towns.geojson"}]}`)
		}
		changed := c.Repo.Commit("Publish " + name)
		c.CLI("environment", "sync", development).Expect(t, 0)
		c.AwaitServed(development, changed)
		return changed
	}
	for _, name := range []string{"Aosta", "Biella", "Cuneo"} {
		approve(t, c, publishTown(name))
	}
	c.CLI("data", "remove", fmt.Sprintf("%x", sha256.Sum256([]byte(town("Aosta")))), "--reason", "personal data").Expect(t, 0)
	awaiting(t, c, publishTown("Domodossola")) // the removal wrote a snapshot, and this file is in the log after it
	return c
}

// tagged starts a cluster of one node that uses what format 4 brought: data files beside the log, a pattern that joins
// CSV files, a filter on a column that is not published, and an environment that follows tags.
func tagged(t testing.TB) *harness.Cluster {
	c := harness.Start(t, harness.Options{
		Nodes: 1, Host: data.Host(data.Tagged), Environments: []string{development, production}, PollSeconds: hourly, Unready: true,
		Policies: map[string]harness.Section{production: {"RequiresApproval": true, "ApprovalTimeout": late, "MinimumApprovers": 1}},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			environments := settings["GitOps"].(harness.Section)["Environments"].(harness.Section)
			environments[production] = harness.Section{"Tag": ">=1.0.0"}
		},
	})
	c.AwaitServed(development, c.Repo.Commits()[0])
	c.Repo.Write("environments/production/layers/wells.yaml", wellsLayer)
	c.Repo.Write("environments/production/metadata.json", `{"include":["layers/*.yaml"],"services":[]}`)
	release := func(tag, district string) string {
		c.Repo.Write("data/wells/"+district+".csv", "name,status,lon,lat\n"+district+" 1,open,7.3,45.7\n"+district+" 2,closed,7.4,45.8\n")
		changed := c.Repo.Commit("Publish the wells of " + district)
		c.Repo.Git("tag", tag)
		c.CLI("environment", "sync", production).Expect(t, 0)
		return changed
	}
	approve(t, c, release("v1.0.0", "Aosta"))
	approve(t, c, release("v1.1.0", "Biella"))
	c.CLI("deployment", "rollback", "-e", production, "--approver", "grace", "--reason", "the wells are wrong").Expect(t, 0)
	awaiting(t, c, release("v1.2.0", "Cuneo"))
	return c
}

// wellsLayer hides rows by a column that it does not publish.
const wellsLayer = `datasources:
  - { id: wells, type: CSV, path: "/data/wells/*.csv" }
services:
  - id: data
    layers:
      - { id: wells, title: Wells, datasource: wells, filter: "status = 'open'", properties: [{ name: name, type: string }] }
`

// checked starts a cluster of one node that uses the features of format 5: checks, a .csvt file, a dropped commit,
// and the signs of a broken export.
func checked(t testing.TB) *harness.Cluster {
	c := harness.Start(t, harness.Options{
		Nodes: 1, Host: data.Host(data.Checked), Environments: []string{development, production},
		PollSeconds: hourly, Unready: true,
		Policies: map[string]harness.Section{
			production: {"RequiresApproval": true, "ApprovalTimeout": late, "MinimumApprovers": 1},
		},
	})
	c.AwaitServed(development, c.Repo.Commits()[0])
	c.Repo.Write("environments/production/layers/stops.yaml", stopsLayer)
	c.Repo.Write("environments/production/metadata.json", `{"include":["layers/*.yaml"],"services":[]}`)
	c.Repo.Write("data/stops.csvt", "String,String,Real,Real\n")
	export := func(rows int) string {
		var table strings.Builder
		table.WriteString("code,name,lon,lat\n")
		for i := range rows {
			fmt.Fprintf(&table, "%03d,Stop %[1]d,7.%03[1]d,45.7\n", i)
		}
		c.Repo.Write("data/stops.csv", table.String())
		changed := c.Repo.Commit(fmt.Sprintf("Export %d stops", rows))
		c.CLI("environment", "sync", production) // exits with 1 if a check fails
		return changed
	}
	approve(t, c, export(100))
	approve(t, c, export(101))
	c.CLI("deployment", "rollback", "-e", production, "--approver", "operator", "--reason", "a wrong stop").Expect(t, 0)
	await(t, c, production, export(5), pb.DeploymentState_DEPLOYMENT_STATE_FAILED)

	dropped := export(102)
	awaiting(t, c, dropped)
	c.Repo.Git("reset", "--hard", "HEAD~")
	awaiting(t, c, export(20))
	await(t, c, production, dropped, pb.DeploymentState_DEPLOYMENT_STATE_SUPERSEDED)
	return c
}

// stopsLayer has checks that fail with fewer than ten rows.
const stopsLayer = `datasources:
  - { id: stops, type: CSV, path: /data/stops.csv }
services:
  - id: data
    layers:
      - { id: stops, title: Stops, datasource: stops, idColumn: code, checks: [{ unique: [name] }, { count: { min: 10 } }] }
`

// commit adds a layer, and requests a sync.
func commit(t testing.TB, c *harness.Cluster, environment, layer string) string {
	t.Helper()
	added := c.Repo.AddLayer(environment, layer)
	c.CLI("environment", "sync", environment).Expect(t, 0)
	return added
}

func approve(t testing.TB, c *harness.Cluster, commit string) {
	t.Helper()
	d := awaiting(t, c, commit)
	c.CLI("deployment", "approve", d.GetId(), "--approver", "grace", "--comment", "looks good").Expect(t, 0)
	c.AwaitServed(production, commit)
}

func awaiting(t testing.TB, c *harness.Cluster, commit string) *pb.Deployment {
	t.Helper()
	return await(t, c, production, commit, pb.DeploymentState_DEPLOYMENT_STATE_AWAITING_APPROVAL)
}

func await(t testing.TB, c *harness.Cluster, environment, commit string, state pb.DeploymentState) (found *pb.Deployment) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		deployments, err := c.Deployments(environment)
		for _, d := range deployments {
			if d.GetCommit() == commit && d.GetState() == state {
				found = d
				return nil
			}
		}
		return fmt.Errorf("%s of %s is not in state %v (%v)", commit, environment, state, err)
	})
	return found
}

// serverMetadata is a metadata.json in Honua.Server's own format, with a filter that hides small cities.
const serverMetadata = `{
  "services": [{ "id": "gis-service", "title": "GIS Service", "dataSourceId": "files" }],
  "layers": [{
    "id": "cities", "serviceId": "gis-service", "title": "World Cities", "geometryType": "Point", "geometryField": "geometry",
    "storage": { "table": "cities", "srid": 4326 },
    "fields": [{ "name": "name", "dataType": "string" }, { "name": "population", "dataType": "integer" }],
    "query": { "autoFilter": { "cql": "population > 1000000" } }
  }]
}
`
