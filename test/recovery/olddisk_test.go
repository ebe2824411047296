package recovery

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/logtext"
)

// A node refuses a data directory that was put back from a copy, also after all other nodes were restarted. With an
// empty directory the node joins as a learner, and votes again later.
func TestOldDiskIsRefused(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{PollSeconds: 3600})
	c.AwaitServed("development", c.Repo.Commits()[0])
	n := c.Others(c.Leader())[0]
	disk := filepath.Join(n.Dir, "cluster")
	saved := filepath.Join(c.Dir, "copy")
	n.Stop()
	replaceDirectory(t, disk, saved)
	n.Start()
	n.AwaitReady()
	for i := range 3 {
		mainJob(t, c, fmt.Sprint("later", i))
	}
	n.Stop()
	refused := func(when string) {
		replaceDirectory(t, saved, disk)
		before := len(n.Log())
		n.Start()
		harness.Eventually(t, harness.StartWithin, func() error {
			if n.Running() {
				return errors.New("it runs")
			}
			return nil
		})
		if said := n.Log()[before:]; !contains(said, "this data directory is an older copy", "empty Cluster.DataDirectory") || strings.Contains(said, logtext.LeadershipWon) {
			t.Errorf("%s it says\n%s", when, said)
		}
	}
	refused("while the others run")
	for _, other := range c.Others(n) {
		other.Stop()
	}
	for _, other := range c.Others(n) {
		other.Start()
	}
	for _, other := range c.Others(n) {
		other.AwaitReady()
	}
	refused("after the others were restarted")
	if err := os.RemoveAll(disk); err != nil {
		t.Fatal(err)
	}
	n.Start()
	n.AwaitReady()
	if s := serverNamed(clusterStatus(t, c), n.ID); s == nil || s.Voter {
		t.Errorf("it comes back as %+v, not as a learner", s)
	}
	harness.Eventually(t, harness.StartWithin, func() error {
		if s := serverNamed(clusterStatus(t, c), n.ID); s == nil || !s.Voter || !s.Healthy {
			return fmt.Errorf("it does not vote: %+v", s)
		}
		return nil
	})
	mainJob(t, c, "after")
}

// replaceDirectory makes one folder a copy of another.
func replaceDirectory(t *testing.T, from, to string) {
	t.Helper()
	if err := os.RemoveAll(to); err != nil {
		t.Fatal(err)
	}
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
}

// I3. A voter's whole disk is reverted while the only node that knows better is down, so the cluster loses a rollback. That
// node then returns.
func TestLostRollbackIsReported(t *testing.T) {
	t.Parallel()
	const environment = "development"
	c := harness.Start(t, harness.Options{PollSeconds: 3600})
	c.StopReader("the cluster goes back to a version that it has withdrawn")
	c.AwaitServed(environment, c.Repo.Commits()[0])
	wrong := c.Repo.AddLayer(environment, "wrong")
	c.CLI("environment", "sync", environment).Expect(t, 0)
	c.AwaitServed(environment, wrong)
	c.AwaitSettled(environment)
	witness := c.Leader()
	reverted := c.Others(witness)[0]
	away := c.Others(witness)[1]
	disk := filepath.Join(reverted.Dir, "cluster")
	saved := filepath.Join(c.Dir, "copy")
	away.Stop()
	reverted.Stop()
	replaceDirectory(t, disk, saved)
	reverted.Start()
	reverted.AwaitReady()
	witness.CLI("deployment", "rollback", "-e", environment, "--reason", "wrong").Expect(t, 0)
	witness.Kill()
	reverted.Kill()

	replaceDirectory(t, saved, disk)
	if err := os.Remove(filepath.Join(disk, "origin")); err != nil { // nothing on a reverted disk shows that
		t.Fatal(err)
	}
	reverted.Start()
	away.Start()
	c.Leader()
	witness.Start()
	harness.Eventually(t, harness.StartWithin, func() error {
		if status := away.CLI("status", "--exit-code"); !strings.Contains(status.Out, "the cluster has lost activation 3") || status.Code == 0 {
			return fmt.Errorf("status exits with %d, and says:\n%s", status.Code, status.Out)
		}
		return nil
	})
	c.AwaitServed(environment, wrong)
	// The reverted disk may have let the others use a term of the witness again, whose own log has then diverged.
	if records := audited(t, away, "environment.decision_lost"); len(records) != 1 || records[0].Detail != "reported by "+witness.ID {
		t.Errorf("the audit log has %+v", records)
	}
	c.CLI("environment", "resume", environment).Expect(t, 0)
	if status := c.CLI("status", "-o", "json"); strings.Contains(status.Out, "decision_lost") {
		t.Errorf("after a resume, status says:\n%s", status.Out)
	}
}
