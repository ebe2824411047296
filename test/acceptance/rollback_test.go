package acceptance

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/api/client"
	"github.com/honua-io/honua-gitops/internal/network/connection"
	"github.com/honua-io/honua-gitops/internal/scaffold"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// startApart starts a cluster whose nodes have separate data files.
func startApart(t *testing.T) *harness.Cluster {
	t.Helper()
	c := harness.Start(t, harness.Options{
		Environments: []string{production}, Unready: true,
		Adjust: func(n *harness.Node, settings harness.Section) {
			data := dataOf(n)
			if err := scaffold.WriteCities(data); err != nil {
				t.Fatal(err)
			}
			settings["Registry"] = harness.Section{"DataDirectory": data, "ProbeInterval": "1s"}
			settings["Auth"] = harness.Section{"ReadersOnly": true}
		},
	})
	first := await(t, c, production, c.Repo.Commits()[0], awaiting)
	c.CLI("deployment", "approve", first.GetId(), "--approver", "grace").Expect(t, 0)
	return c
}

func dataOf(n *harness.Node) string { return filepath.Join(n.Dir, "data") }

// copyCities gives a node a second data file with the same content.
func copyCities(t *testing.T, n *harness.Node, name string) string {
	t.Helper()
	content, err := os.ReadFile(filepath.Join(dataOf(n), scaffold.CitiesFile))
	if err != nil {
		t.Fatal(err)
	}
	path := filepath.Join(dataOf(n), name)
	if err := os.WriteFile(path, content, 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

// A version whose verification fails on one node is rolled back automatically, once, and stays held after restarts.
// Data that break later are drift, and cause no rollback.
func TestFailedVerificationRollsBackOnce(t *testing.T) {
	t.Parallel()
	c := startApart(t)
	for _, n := range c.Nodes {
		copyCities(t, n, "extra.geojson")
	}
	c.Repo.WriteSources(production, "extra.geojson")
	commit := c.Repo.Commit("Read another file")
	failVerification(t, c, commit)

	d := await(t, c, production, commit, rolled)
	if d.GetReasonCode() != "verification_failed" || !strings.Contains(d.GetErrorMessage(), "layer cities") {
		t.Errorf("%s: %s, %q", d.GetId(), d.GetReasonCode(), d.GetErrorMessage())
	}
	once := []string{"deploy", "deploy", "rollback"}
	checkKinds(t, c, d, once)
	for _, n := range c.Nodes {
		harness.Eventually(t, harness.DeployWithin, func() error {
			begun := strings.Count(n.Log(), "Deployment failed, initiating automatic rollback")
			if ended := strings.Count(n.Log(), "Rollback completed successfully"); begun != 1 || ended != 1 {
				return fmt.Errorf("%s says in its log %d times that it rolls back and %d times that it did", n.ID, begun, ended)
			}
			return nil
		})
		copyCities(t, n, "extra.geojson") // the failed version would work now
	}
	for _, n := range c.Nodes {
		n.Kill()
	}
	for _, n := range c.Nodes {
		n.Start()
	}
	c.AwaitReady()
	harness.Eventually(t, harness.StartWithin, func() error {
		if r := c.CLI("environment", "sync", production); r.Code != 1 || (!strings.Contains(r.Err, "rolled back") && !strings.Contains(r.Err, "held")) {
			return fmt.Errorf("exit code %d: %s%s", r.Code, r.Out, r.Err)
		}
		return nil
	})
	c.Repo.Write("README.md", "An unrelated change.\n")
	c.Repo.Commit("Change what is not deployed")
	c.CLI("environment", "sync", production).Expect(t, 1)
	checkKinds(t, c, d, once)
	driftAndBack(t, c, d, once)
	c.CheckJournals(production)
}

// failVerification approves a deployment, and deletes its data file on one node between staging and verification there.
// Another node is suspended meanwhile, which keeps the deployment in the phase Staging.
func failVerification(t *testing.T, c *harness.Cluster, commit string) *pb.Deployment {
	t.Helper()
	d := await(t, c, production, commit, awaiting)
	leader := c.Leader()
	others := c.Others(leader)
	broken := others[0]
	stopped := others[1]
	// A call to the frozen node would have to time out, and by then the deployment would no longer wait for that node.
	direct, err := client.New(client.Config{Addresses: []string{leader.GRPC}})
	if err != nil {
		t.Fatal(err)
	}
	defer direct.Close()
	resume := c.Freeze(stopped)
	answer, err := direct.Deployments().ApproveDeployment(t.Context(), &pb.ApproveDeploymentRequest{Id: d.GetId(), Approver: "grace"})
	if err != nil {
		t.Fatal(err)
	}
	conn, err := broken.Conn()
	if err != nil {
		t.Fatal(err)
	}
	staged := false
	err = connection.Each(direct.WatchDeployments(t.Context(), &pb.WatchDeploymentsRequest{Id: d.GetId(), AfterIndex: answer.GetAppliedIndex() - 1}), func(m *pb.WatchDeploymentsResponse) error {
		if m.GetEvent().GetAction() != "deployment.applying" {
			return nil
		}
		// Staging is only done once, so this request gets the answer that the leader gets.
		index := m.GetEvent().GetIndex()
		r, err := pb.NewNodeServiceClient(conn).Stage(t.Context(), &pb.StageRequest{
			Environment: production, DeploymentId: d.GetId(), Digest: d.GetDigest(), Operation: index, Index: index,
		})
		staged = r.GetAccepted()
		if err == nil {
			err = errStaged
		}
		return err
	})
	if !errors.Is(err, errStaged) || !staged {
		t.Fatalf("%s did not stage: %v", broken.ID, err)
	}
	c.StopReader("a node loses a layer's file")
	if err := os.Remove(filepath.Join(dataOf(broken), "extra.geojson")); err != nil {
		t.Fatal(err)
	}
	resume()
	return d
}

var errStaged = errors.New("staged")

// checkKinds checks the kinds of an environment's activations, the oldest first.
func checkKinds(t *testing.T, c *harness.Cluster, d *pb.Deployment, want []string) {
	t.Helper()
	if _, kinds := activated(t, c, d); !slices.Equal(kinds, want) {
		t.Errorf("activations %v, not %v", kinds, want)
	}
}

// driftAndBack deletes the data file of a layer on one node, and restores it.
func driftAndBack(t *testing.T, c *harness.Cluster, d *pb.Deployment, kinds []string) {
	t.Helper()
	n := c.Nodes[0]
	path := filepath.Join(dataOf(n), scaffold.CitiesFile)
	content, err := os.ReadFile(path)
	if err != nil {
		t.Fatal(err)
	}
	c.StopReader("a node loses a layer's file")
	if err := os.Remove(path); err != nil {
		t.Fatal(err)
	}
	awaitHealth(t, c, pb.Health_HEALTH_DEGRADED, "node "+n.ID+": layer cities")
	checkKinds(t, c, d, kinds)
	if err := os.WriteFile(path, content, 0o644); err != nil {
		t.Fatal(err)
	}
	awaitHealth(t, c, pb.Health_HEALTH_HEALTHY, "")
	checkKinds(t, c, d, kinds)
}

func awaitHealth(t *testing.T, c *harness.Cluster, health pb.Health, says string) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment(production)
		if err == nil && (e.GetHealth() != health || !strings.Contains(e.GetHealthMessage(), says)) {
			err = fmt.Errorf("health %v %q, not %v %q", e.GetHealth(), e.GetHealthMessage(), health, says)
		}
		return err
	})
}
