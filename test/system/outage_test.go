//go:build system

package system

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

// blockingSchema has a view that can be read only while nobody holds the advisory lock 42: reading it waits for a share
// of that lock. Looking the view up in the database's catalog does not wait.
const blockingSchema = citySchema + `
CREATE FUNCTION public.gate() RETURNS boolean LANGUAGE plpgsql VOLATILE SET lock_timeout = 0 AS $$ BEGIN PERFORM pg_advisory_xact_lock_shared(42); RETURN true; END $$;
CREATE VIEW public.gated AS SELECT * FROM public.cities WHERE public.gate(); GRANT SELECT ON public.gated TO honua;`

// The view is one more layer beside the cities of the harness. Such a change needs no approval.
const (
	blockingMetadata = `{"services": [{"id": "gis-service", "title": "GIS Service", "layers": [
 {"id": "cities", "title": "World Cities", "datasource": "files", "table": "cities", "geometryColumn": "geometry", "geometryType": "Point",
  "srid": 4326, "properties": [{"name": "name", "type": "string"}, {"name": "population", "type": "integer"}]},
 {"id": "gated", "title": "Cities", "datasource": "main-db", "table": "public.gated", "geometryColumn": "geom", "idColumn": "id",
  "geometryType": "Point", "srid": 4326, "properties": [{"name": "name", "type": "string"}]}]}]}`
	blockingSources = `{"datasources": [{"id": "files", "type": "GeoJSON", "connectionString": "cities.geojson"},
 {"id": "main-db", "type": "PostgreSQL", "connectionString": "${DB_CONNECTION_STRING}"}]}`
)

// blockingView is a database in which reads of the view can be made to wait.
type blockingView struct {
	t      *testing.T
	server *postgres.Server
}

func newBlockingView(t *testing.T) *blockingView {
	t.Helper()
	server := postgres.ForTest(t)
	must(t, server.Run(t.Context(), "postgres", blockingSchema))
	t.Setenv("DB_CONNECTION_STRING", server.Net("honua", readerPassword, "postgres"))
	return &blockingView{t, server}
}

func (g *blockingView) connect() *pgx.Conn {
	g.t.Helper()
	conn, err := pgx.Connect(g.t.Context(), g.server.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
	must(g.t, err)
	g.t.Cleanup(func() { _ = conn.Close(context.WithoutCancel(g.t.Context())) })
	return conn
}

// close makes every later read of the view wait.
func (g *blockingView) close() *pgx.Conn {
	g.t.Helper()
	conn := g.connect()
	_, err := conn.Exec(g.t.Context(), "SELECT pg_advisory_lock(42)")
	must(g.t, err)
	return conn
}

// closeBehind waits for the lock behind the reads that already wait. So the view blocks again after those.
func (g *blockingView) closeBehind() *pgx.Conn {
	g.t.Helper()
	conn := g.connect()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		_, _ = conn.Exec(g.t.Context(), "SELECT pg_advisory_lock(42)") // fails when the test ends
	}()
	g.t.Cleanup(func() { wait.Receive(g.t, ended) }) // the connection ends with the server at the latest
	return conn
}

// awaitWaiting waits until this many connections wait for the lock.
func (g *blockingView) awaitWaiting(n int) {
	g.t.Helper()
	watch := g.connect()
	harness.Eventually(g.t, harness.DeployWithin, func() error {
		var waiting int
		err := watch.QueryRow(g.t.Context(), "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND NOT granted").Scan(&waiting)
		if err == nil && waiting != n {
			err = fmt.Errorf("%d wait, not %d", waiting, n)
		}
		return err
	})
}

// awaitPhase waits until a commit's deployment is in a phase.
func awaitPhase(t *testing.T, c *harness.Cluster, commit string, phase pb.DeploymentPhase) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment(development)
		if d := e.GetCurrentDeployment(); err == nil && (d.GetCommit() != commit || d.GetPhase() != phase) {
			err = fmt.Errorf("%.8s is %v, %v", d.GetCommit(), d.GetState(), d.GetPhase())
		}
		return err
	})
}

// awaitEnd waits until a commit's deployment has ended, and returns it.
func awaitEnd(t *testing.T, c *harness.Cluster, commit string) *pb.Deployment {
	t.Helper()
	var found *pb.Deployment
	harness.Eventually(t, harness.DeployWithin, func() error {
		answer, err := c.Client().Deployments().ListDeployments(t.Context(), &pb.ListDeploymentsRequest{Environment: development})
		if err != nil {
			return err
		}
		for _, d := range answer.GetDeployments() {
			if d.GetCommit() == commit && d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_APPLYING && d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_PENDING {
				found = d
				return nil
			}
		}
		return errors.New("it is under way")
	})
	return found
}

func deployBlockingView(c *harness.Cluster) string {
	c.StopReader("its queries would wait for the view, and the database stops")
	c.Repo.Write("environments/development/metadata.json", blockingMetadata)
	c.Repo.Write("environments/development/datasources.json", blockingSources)
	return c.Repo.Commit("cities in a view that blocks")
}

// If the database stops during staging, the deployment fails with the error that the runbook explains. Nothing is
// activated, and the nodes continue to serve the same version.
func TestDatabaseStopsDuringStaging(t *testing.T) {
	g := newBlockingView(t)
	c := harness.Start(t, harness.Options{})
	before, err := c.Environment(development)
	must(t, err)
	g.close()
	commit := deployBlockingView(c)
	awaitPhase(t, c, commit, pb.DeploymentPhase_DEPLOYMENT_PHASE_STAGING)
	g.awaitWaiting(len(c.Nodes))
	must(t, g.server.Kill())
	d := awaitEnd(t, c, commit)
	if text := d.GetErrorMessage(); d.GetState() != pb.DeploymentState_DEPLOYMENT_STATE_FAILED ||
		!strings.Contains(text, "Database connection failure") || strings.Contains(text, readerPassword) {
		t.Errorf("%v: %s", d.GetState(), text)
	}
	after, err := c.Environment(development)
	if err != nil || after.GetActiveDigest() != before.GetActiveDigest() || after.GetActivationIndex() != before.GetActivationIndex() {
		t.Errorf("%v: %v is active, before %v", err, after, before)
	}
	for _, node := range c.Nodes {
		if err := node.Serves(development, before.GetActiveDigest()); err != nil {
			t.Error(err)
		}
	}
}

// A database that is down stops no rollback, even if the rollback also changes how a live layer is read.
func TestRollbackWhileTheDatabaseIsDown(t *testing.T) {
	g := newBlockingView(t)
	c := harness.Start(t, harness.Options{})
	good := deployBlockingView(c)
	c.AwaitServed(development, good)
	before := c.AwaitSettled(development)
	mistakes := strings.NewReplacer("World Cities", "A mistake", `"idColumn": "id",`, `"idColumn": "id", "filter": "name <> 'Paris'",`)
	c.Repo.Write("environments/development/metadata.json", mistakes.Replace(blockingMetadata))
	c.AwaitServed(development, c.Repo.Commit("a mistake"))
	c.AwaitSettled(development)
	must(t, g.server.Kill())
	c.CLI("deployment", "rollback", "-e", development, "--reason", "a mistake").Expect(t, 0)
	for _, node := range c.Nodes {
		harness.Eventually(t, harness.DeployWithin, func() error { return node.Serves(development, before.GetActiveDigest()) })
		if r, err := node.Get(t.Context(), "/ogc/collections/cities"); err != nil || !strings.Contains(string(r.Body), "World Cities") {
			t.Errorf("%s: %s, %v", node.ID, r.Body, err)
		}
	}
}

// If the database stops during verification, layers fail that had passed at staging. The deployment is rolled back if
// the policy says so. Otherwise it has failed, and its version stays active.
func TestDatabaseStopsDuringVerification(t *testing.T) {
	for name, test := range map[string]struct {
		rollback bool
		state    pb.DeploymentState
	}{
		"rolled back": {true, pb.DeploymentState_DEPLOYMENT_STATE_ROLLED_BACK},
		"kept":        {false, pb.DeploymentState_DEPLOYMENT_STATE_FAILED},
	} {
		t.Run(name, func(t *testing.T) {
			g := newBlockingView(t)
			c := harness.Start(t, harness.Options{
				Policies: map[string]harness.Section{development: {"AutoRollback": test.rollback}},
				Adjust: func(_ *harness.Node, settings harness.Section) { // so that only probes wait for the view
					settings["Registry"].(harness.Section)["DataCheckInterval"] = "0"
				},
			})
			before, err := c.Environment(development)
			must(t, err)
			holder := g.close()
			commit := deployBlockingView(c)
			for range 3 { // staging reads the table three times, and the view blocks again behind each read
				g.awaitWaiting(len(c.Nodes))
				next := g.closeBehind()
				g.awaitWaiting(len(c.Nodes) + 1)
				must(t, holder.Close(t.Context()))
				holder = next
			}
			awaitPhase(t, c, commit, pb.DeploymentPhase_DEPLOYMENT_PHASE_VERIFYING)
			g.awaitWaiting(len(c.Nodes))
			must(t, g.server.Kill())
			d := awaitEnd(t, c, commit)
			if text := d.GetErrorMessage(); d.GetState() != test.state || !strings.Contains(text, "Database connection failure") {
				t.Errorf("%v: %s", d.GetState(), text)
			}
			after := c.AwaitSettled(development)
			if same := after.GetActiveDigest() == before.GetActiveDigest(); same != test.rollback {
				t.Errorf("active is %.8s, before it was %.8s", after.GetActiveDigest(), before.GetActiveDigest())
			}
			for _, node := range c.Nodes {
				harness.Eventually(t, harness.DeployWithin, func() error { return node.Serves(development, after.GetActiveDigest()) })
			}
			c.CheckJournals(development)
		})
	}
}
