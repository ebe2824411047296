package recovery

import (
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/scaffold"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

func startReplica(c *harness.Cluster, slot int) *harness.Node {
	n := c.NewReplica(slot)
	n.Start()
	n.AwaitReady()
	return n
}

// blockDownload keeps a node from receiving the file that commitCity commits for a name, like a link that is too slow.
func blockDownload(t *testing.T, n *harness.Node, name string) (unblock func()) {
	t.Helper()
	_, hash := cityFile(name)
	obstacle := filepath.Join(n.Dir, "cluster", "data-partial", hash)
	if err := os.MkdirAll(filepath.Join(obstacle, "obstacle"), 0o700); err != nil {
		t.Fatal(err)
	}
	return func() {
		if err := os.RemoveAll(obstacle); err != nil {
			t.Fatal(err)
		}
	}
}

func awaitPhase(t *testing.T, c *harness.Cluster, phase pb.DeploymentPhase) {
	t.Helper()
	harness.Eventually(t, harness.DeployWithin, func() error {
		e, err := c.Environment(development)
		if got := e.GetCurrentDeployment().GetPhase(); err == nil && got != phase {
			return fmt.Errorf("the phase is %v", got)
		}
		return err
	})
}

// notReadyBecause checks that a node answers 503 on /health/ready with a reason.
func notReadyBecause(t *testing.T, n *harness.Node, code string) error {
	r, err := n.Get(t.Context(), "/health/ready")
	if err == nil && (r.Code != http.StatusServiceUnavailable || !strings.Contains(string(r.Body), `"code":"`+code+`"`)) {
		return fmt.Errorf("I23: %s answers %d: %s", n.ID, r.Code, r.Body)
	}
	return err
}

func mustSucceed(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

func TestDocumentedReplica(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{})
	replica := startReplica(c, 0)
	harness.Eventually(t, harness.StartWithin, func() error {
		status := c.CLI("cluster", "status")
		if healthy := strings.Count(status.Out, " yes "); status.Code != 0 || healthy != len(c.Nodes)+1 {
			return fmt.Errorf("not all members are healthy:\n%s", status.Out)
		}
		return nil
	})
	shell, _ := machine(t, c, replica)
	typeAll(t, shell, "replica")
}

// One replica stages with the voters. The other one cannot get the file, delays the deployment only for a while, and then takes
// itself out of service.
func TestI23ReplicaThatLagsIsNotReady(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	old := deployCity(c, "Aosta")
	quick := startReplica(c, 0)
	slow := startReplica(c, 1)
	unblock := blockDownload(t, slow, "Bari")
	commit, _ := commitCity(c.Repo, "Bari")
	awaitPhase(t, c, pb.DeploymentPhase_DEPLOYMENT_PHASE_ACTIVATING)
	harness.Eventually(t, harness.DeployWithin, func() error {
		if !strings.Contains(quick.Log(), commit) {
			return errors.New("the replica does not stage")
		}
		return nil
	})
	mustSucceed(t, showsCity(t, c.Nodes[0], "Aosta"), showsCity(t, quick, "Aosta"))

	c.CLI("environment", "wait", development, "--commit", commit).Expect(t, 0)
	mustSucceed(t, showsCity(t, quick, "Bari"), quick.Ready(t.Context()), c.Nodes[0].Ready(t.Context()))
	mustSucceed(t, notReadyBecause(t, slow, "replica-behind"), showsCity(t, slow, "Aosta"))

	unblock()
	slow.AwaitReady()
	mustSucceed(t, showsCity(t, slow, "Bari"))
	old.rollBackTo(t, c)
	harness.Eventually(t, harness.DeployWithin, func() error {
		return errors.Join(showsCity(t, quick, "Aosta"), showsCity(t, slow, "Aosta"))
	})
}

func TestI23ReplicaThatLacksALayerIsNotReady(t *testing.T) {
	t.Parallel()
	probeOften := func(settings harness.Section) { settings["Registry"].(harness.Section)["ProbeInterval"] = "00:00:01" }
	c := harness.Start(t, harness.Options{Nodes: 1, Adjust: func(_ *harness.Node, settings harness.Section) { probeOften(settings) }})
	empty := t.TempDir()
	replica := c.NewReplica(0, probeOften, func(settings harness.Section) { settings["Registry"].(harness.Section)["DataDirectory"] = empty })
	replica.Start()
	lacksLayer := func() error { return notReadyBecause(t, replica, "replica-layers") }
	harness.Eventually(t, harness.StartWithin, func() error {
		if replica.Ready(t.Context()) == nil {
			t.Fatal("I23: the replica was ready without its layer")
		}
		return lacksLayer()
	})

	commit := c.Repo.SetTitle(development, "Deployed although the replica rejects it")
	c.CLI("environment", "wait", development, "--commit", commit).Expect(t, 0)
	mustSucceed(t, lacksLayer())

	c.StopReader("the nodes lose a layer's file")
	mustSucceed(t, os.RemoveAll(c.DataDirectory()))
	replica.AwaitReady() // the voter is no better off
	mustSucceed(t, c.Nodes[0].Ready(t.Context()), scaffold.WriteCities(c.DataDirectory()))
	harness.Eventually(t, harness.DeployWithin, lacksLayer)
	mustSucceed(t, scaffold.WriteCities(empty))
	replica.AwaitReady()
}

func TestEphemeralReplica(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	versions := []cityVersion{deployCity(c, "Aosta"), deployCity(c, "Bari"), deployCity(c, "Como")}
	replica := startReplica(c, 0)
	awaitFiles := func(want ...cityVersion) {
		t.Helper()
		harness.Eventually(t, harness.DeployWithin, func() error {
			for _, v := range versions {
				if _, err := os.Stat(v.on(replica)); (err == nil) != slices.Contains(want, v) {
					return fmt.Errorf("the replica has %s: %t", v.name, err == nil)
				}
			}
			return nil
		})
	}
	awaitFiles(versions[1], versions[2])
	versions = append(versions, deployCity(c, "Enna"))
	awaitFiles(versions[2], versions[3])
	versions[0].rollBackTo(t, c)
	harness.Eventually(t, harness.DeployWithin, func() error { return showsCity(t, replica, "Aosta") })

	refused := replica.CLI("cluster", "snapshot", "save", filepath.Join(t.TempDir(), "backup")).Expect(t, 1)
	if !strings.Contains(refused.Err, "connect to a voter") {
		t.Errorf("the refusal of a backup: %s", refused.Err)
	}

	replica.Stop()
	if status := c.CLI("cluster", "status").Expect(t, 0).Out; strings.Contains(status, replica.ID) {
		t.Errorf("the replica has stopped, and is still a member:\n%s", status)
	}
	refused = harness.CLI(t, nil, "cluster", "recover", "--config", replica.SettingsFile(), "--yes", "--force").Expect(t, 1)
	if !strings.Contains(refused.Err, "cannot become a voter") {
		t.Errorf("the refusal of a recovery: %s", refused.Err)
	}
}

// A killed replica blocks no restart and no wait. It may still serve removed data, so that command says so.
func TestSilentReplica(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1})
	first := deployCity(c, "Aosta")
	replica := startReplica(c, 0)
	replica.Kill()
	commit, _ := commitCity(c.Repo, "Bari")
	c.CLI("environment", "wait", development, "--commit", commit).Expect(t, 0)

	restart := c.CLI("cluster", "rolling-restart", "--command", `echo "restarting $HONUA_NODE"; false`).Expect(t, 1)
	if !strings.Contains(restart.Out, replica.ID+" is skipped") || !strings.Contains(restart.Out, "restarting node1") {
		t.Errorf("the rolling restart: %s%s", restart.Out, restart.Err)
	}

	removal := c.CLI("data", "remove", first.hash, "--reason", "a drill", "--timeout", "3s").Expect(t, 3)
	if !strings.Contains(removal.Out+removal.Err, replica.ID) {
		t.Errorf("the removal does not name the replica: %s%s", removal.Out, removal.Err)
	}
}
