package acceptance

import (
	"errors"
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/gitserver"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// These tests check I22. They hold bulk work for as long as they need, so none of them depends on how long it takes.

const (
	// manyCities makes a file of 10 MB, which is bulk work, and whose import runs long enough to be held.
	manyCities = 75_000
	fewCities  = 2
)

// unattended returns a policy under which no commit of these tests needs an approval.
func unattended() harness.Section {
	return harness.Section{"RequiresApproval": false, "MinimumRiskLevelForApproval": "Critical", "AfterRollback": "auto"}
}

// startUnattended starts a cluster in which production serves a small CSV file, which needs a child process like a large one.
// Development serves a small GeoJSON file.
func startUnattended(t *testing.T, options harness.Options) *harness.Cluster {
	t.Helper()
	options.Idle = true
	options.Environments = []string{development, production}
	if options.Policies == nil {
		options.Policies = map[string]harness.Section{development: unattended(), production: unattended()}
	}
	c := harness.Start(t, options)
	c.Repo.Git("config", "core.compression", "1")
	c.Repo.Git("config", "uploadpack.allowFilter", "true")
	c.Repo.WriteCities(development, "Aosta", fewCities)
	first := commitCSV(c, "Bari")
	for _, n := range c.Nodes {
		n.Start()
	}
	await(t, c, development, first, complete)
	await(t, c, production, first, complete)
	return c
}

// startOverHTTP is startUnattended with a Git server that has filters.
func startOverHTTP(t *testing.T, options harness.Options) (c *harness.Cluster, server *gitserver.Server) {
	t.Helper()
	options.RepositoryOf = func(dir string) string {
		if server == nil {
			server = gitserver.New(t, filepath.Dir(dir))
		}
		return server.URL + "/" + filepath.Base(dir)
	}
	c = startUnattended(t, options)
	return c, server
}

// commitCSV commits a small CSV file for production, whose first city has this name.
func commitCSV(c *harness.Cluster, name string) string {
	c.Repo.Write("environments/production/data/cities.csv", "id,name,population,lon,lat\n1,"+name+",7,8,50\n2,Turin,9,9,51\n")
	c.Repo.Write("environments/production/datasources.json", `{"datasources": [{"id": "files", "type": "CSV", "path": "data/cities.csv"}]}`)
	return c.Repo.Commit("Call it " + name)
}

// commitHeld commits a large file for development, and waits until a node's import of it is held.
func commitHeld(t *testing.T, c *harness.Cluster, n *harness.Node, name string) (commit string, hold *harness.ImportHold) {
	t.Helper()
	hold = n.HoldImports(c.Repo.WriteCities(development, name, manyCities))
	commit = c.Repo.Commit("Export with " + name)
	look(t, c, development)
	hold.Await()
	return commit, hold
}

// awaitCity waits until some nodes serve an environment's first city under a name.
func awaitCity(t *testing.T, environment, name string, nodes ...*harness.Node) {
	t.Helper()
	for _, n := range nodes {
		harness.Eventually(t, harness.DeployWithin, func() error {
			r, err := n.Get(t.Context(), "/environments/"+environment+"/ogc/collections/cities/items/1")
			if err != nil {
				return err
			}
			var city struct{ Properties struct{ Name string } }
			if err := r.Decode(&city); err != nil {
				return err
			}
			if city.Properties.Name != name {
				return fmt.Errorf("%s serves %.200s in %s, not %s", n.ID, r.Body, environment, name)
			}
			return nil
		})
	}
}

// awaitStatusLine waits until a line of `honua status` has all of these words.
func awaitStatusLine(t *testing.T, c *harness.Cluster, words ...string) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		out := c.CLI("status").Out
		for line := range strings.Lines(out) {
			if !slices.ContainsFunc(words, func(word string) bool { return !strings.Contains(line, word) }) {
				return nil
			}
		}
		return fmt.Errorf("no line of the status has %q:\n%s", words, out)
	})
}

// awaitListings waits until a Git server has been asked for its branches this many more times.
func awaitListings(t *testing.T, server *gitserver.Server, times int) {
	t.Helper()
	want := server.Requests(gitserver.List) + times
	harness.Eventually(t, harness.DeployWithin, func() error {
		if got := server.Requests(gitserver.List); got < want {
			return fmt.Errorf("%d of %d listings", got, want)
		}
		return nil
	})
}

func awaitExit(t *testing.T, child harness.Child) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		if child.Running() {
			return fmt.Errorf("%s %d is still running", child.Command, child.PID)
		}
		return nil
	})
}

// While the leader imports development's large file, status says so, and production deploys, syncs and rolls back.
func TestImportBlocksNoOtherEnvironment(t *testing.T) {
	t.Parallel()
	c := startUnattended(t, harness.Options{})
	target := await(t, c, production, c.Repo.Commits()[1], complete)
	large, hold := commitHeld(t, c, c.Leader(), "Como")

	t.Run("status shows the commit and the step", func(t *testing.T) {
		awaitStatusLine(t, c, development, "OutOfSync")
		awaitStatusLine(t, c, development, large[:7], "import")
	})
	t.Run("polling goes on", func(t *testing.T) {
		for i := range 5 {
			name := fmt.Sprint("Bari ", i)
			commitCSV(c, name)
			awaitCity(t, production, name, c.Nodes...)
		}
	})
	t.Run("sync returns", func(t *testing.T) {
		c.CLI("environment", "sync", production).Expect(t, 0)
	})
	t.Run("a rollback goes first", func(t *testing.T) {
		c.CLI("deployment", "rollback", "-e", production, "--to", target.GetId(), "--reason", "wrong data").Expect(t, 0)
		awaitCity(t, production, "Bari", c.Nodes...)
	})

	awaitCity(t, development, "Aosta", c.Nodes...)
	hold.Release()
	awaitCity(t, development, "Como", c.Nodes...)
	c.CheckDeployments(development)
}

// While development's large file does not arrive from Git, production deploys and syncs, even from the same commit.
func TestDownloadBlocksNoOtherEnvironment(t *testing.T) {
	t.Parallel()
	c, server := startOverHTTP(t, harness.Options{Nodes: 1})
	c.Repo.WriteCities(development, "Como", manyCities)
	var requested atomic.Bool
	release := make(chan struct{})
	blob := c.Repo.Git("hash-object", harness.CitiesPath(development))
	server.Behave(gitserver.Fetch, gitserver.HoldObject(blob, func() { requested.Store(true) }, release))

	both := commitCSV(c, "Enna")
	harness.Eventually(t, harness.DeployWithin, func() error {
		if !requested.Load() {
			return errors.New("the large file was not requested")
		}
		return nil
	})
	awaitCity(t, production, "Enna", c.Nodes...)
	awaitStatusLine(t, c, development, "OutOfSync")
	awaitStatusLine(t, c, development, both[:7], "fetch")

	commitCSV(c, "Fano")
	c.CLI("environment", "sync", production).Expect(t, 0)
	awaitCity(t, production, "Fano", c.Nodes...)

	awaitCity(t, development, "Aosta", c.Nodes...)
	close(release)
	awaitCity(t, development, "Como", c.Nodes...)
}

// A commit that replaces a large file cancels its import, and does not wait for it.
func TestCorrectionCancelsTheImport(t *testing.T) {
	t.Parallel()
	c := startUnattended(t, harness.Options{Nodes: 1})
	mistake, hold := commitHeld(t, c, c.Nodes[0], "Mistake")
	child := hold.Await()

	c.Repo.WriteCities(development, "Corrected", fewCities)
	await(t, c, development, c.Repo.Commit("Correct the export"), complete)
	awaitCity(t, development, "Corrected", c.Nodes...)
	awaitExit(t, child)
	if found := of(deployments(t, c, development), mistake); len(found) > 0 {
		t.Errorf("the mistake has a deployment: %+v", found)
	}
}

// An import that is killed on a follower is retried twice, within the same attempt of the deployment.
func TestKilledImportIsRetried(t *testing.T) {
	t.Parallel()
	c := startUnattended(t, harness.Options{})
	commit, hold := commitHeld(t, c, c.Others(c.Leader())[0], "Como")
	for range 2 {
		child := hold.Await()
		if !child.Signal(syscall.SIGKILL) {
			t.Fatal("the held import has exited")
		}
		awaitExit(t, child)
	}
	hold.Await()
	hold.Release()
	if d := await(t, c, development, commit, complete, failed); d.GetState() != complete || d.GetAttempts() != 1 {
		t.Fatalf("after two killed imports: %v", d)
	}
	awaitCity(t, development, "Como", c.Nodes...)
	c.CheckJournals(development)
}

// Imports that are killed on the leader fail no check, and the commit is deployed once they succeed.
func TestKilledImportFailsNoCheck(t *testing.T) {
	t.Parallel()
	c := startUnattended(t, harness.Options{Nodes: 1})
	c.Repo.Write("environments/development/metadata.json", `{"services": [{"id": "gis-service", "title": "GIS Service", "layers": [
		{"id": "cities", "title": "Cities", "datasource": "files", "geometryType": "Point", "srid": 4326, "checks": [{"count": {"min": 1}}]}]}]}`)
	commit, hold := commitHeld(t, c, c.Nodes[0], "Como")
	for range 3 {
		child := hold.Await()
		child.Signal(syscall.SIGKILL)
		awaitExit(t, child)
	}
	awaitStatusLine(t, c, "cannot import", "memory")
	hold.Release()
	if d := await(t, c, development, commit, complete, failed); d.GetState() != complete {
		t.Fatalf("after three killed imports: %v", d)
	}
}

// A branch gets a new commit during every import. After three cancellations the environment finishes one, and an environment
// behind a gate finishes the same commit.
func TestFastBranchStillDeploys(t *testing.T) {
	t.Parallel()
	gated := unattended()
	gated["After"] = harness.Section{"Environment": development, "HealthyFor": "00:00:01"}
	for _, test := range []struct {
		name       string
		production harness.Section
		changed    []string
	}{
		{"alone", unattended(), []string{development}},
		{"through a gate", gated, []string{development, production}},
	} {
		t.Run(test.name, func(t *testing.T) {
			t.Parallel()
			c, server := startOverHTTP(t, harness.Options{
				Nodes: 1, Policies: map[string]harness.Section{development: unattended(), production: test.production},
			})
			export := func(name string) (commit string, hold *harness.ImportHold) {
				var sha256 string
				for _, environment := range test.changed {
					sha256 = c.Repo.WriteCities(environment, name, manyCities)
				}
				hold = c.Nodes[0].HoldImports(sha256)
				return c.Repo.Commit("Export with " + name), hold
			}

			commit, hold := export("Export 0")
			for cancelled := 1; cancelled <= 3; cancelled++ {
				replaced := hold
				child := hold.Await()
				commit, hold = export(fmt.Sprint("Export ", cancelled))
				awaitExit(t, child)
				replaced.Release()
			}
			hold.Await()
			export("Never imported")
			awaitListings(t, server, 3)
			hold.Release()

			for _, environment := range test.changed {
				await(t, c, environment, commit, complete)
				awaitCity(t, environment, "Export 3", c.Nodes...)
			}
		})
	}
}
