package recovery

import (
	"cmp"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A cluster of a released build is upgraded one node after another while it takes writes, and then taken back in
// the same way. No acknowledged write is lost (I3), and the states stay equal (I11).
func TestRollingUpgradeFromTheReleasedBuildAndBack(t *testing.T) {
	t.Parallel()
	before := released.Binary(t, released.Newest)
	c := harness.Start(t, harness.Options{PollSeconds: 3600, Program: before})
	c.AwaitServed("development", c.Repo.Commits()[0])
	l := startLoad(t, c)
	for _, program := range []string{harness.Binary(t), before} {
		for _, n := range c.Nodes {
			n.Use(program)
		}
		c.RollingRestart(l.restart)
		l.betweenWrites(c.AwaitEqualStates)
	}
	l.stop()
	for _, err := range l.failures {
		t.Error(err)
	}
	if n := len(audited(t, c, "environment.pause")); n != l.pauses || n == 0 {
		t.Errorf("I3: %d of %d pauses are on record", n, l.pauses)
	}
	c.CheckJournals("development")
}

// A node continues with the program with which it was started when the file is replaced, also for its child
// processes. So the upgrade of a package restarts no node.
func TestReplacedProgramIsNotUsedBeforeARestart(t *testing.T) {
	t.Parallel()
	program, err := os.ReadFile(harness.Binary(t))
	if err != nil {
		t.Fatal(err)
	}
	installed := filepath.Join(t.TempDir(), "honua")
	if err := os.WriteFile(installed, program, 0o700); err != nil {
		t.Fatal(err)
	}
	c := harness.Start(t, harness.Options{Nodes: 1, Program: installed})
	if err := os.WriteFile(installed+".new", []byte("#!/bin/sh\nexit 1\n"), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.Rename(installed+".new", installed); err != nil {
		t.Fatal(err)
	}
	c.AwaitServed("development", c.Repo.AddLayer("development", "rivers"))
}

func clusterStatus(t *testing.T, c *harness.Cluster) (status view.ClusterStatus) {
	t.Helper()
	c.CLI("cluster", "status", "-o", "json").Expect(t, 0).Decode(t, &status)
	return status
}

func serverNamed(status view.ClusterStatus, id string) *view.Server {
	for i := range status.Servers {
		if status.Servers[i].ID == id {
			return &status.Servers[i]
		}
	}
	return nil
}

// mainJob makes a commit, waits until it is served, and pauses and resumes at every node.
func mainJob(t *testing.T, c *harness.Cluster, layer string) {
	t.Helper()
	commit := c.Repo.AddLayer("development", layer)
	c.CLI("environment", "sync", "development").Expect(t, 0)
	c.AwaitServed("development", commit)
	for _, n := range c.Nodes {
		n.CLI("environment", "pause", "development", "--reason", "at "+n.ID).Expect(t, 0)
		n.CLI("environment", "resume", "development").Expect(t, 0)
	}
	c.AwaitEqualStates()
}

type auditRecord struct {
	Sequence       uint64
	Action, Detail string
}

// commandLine is a cluster, or one of its nodes.
type commandLine interface {
	CLI(args ...string) harness.Result
}

// audited returns the audit records of an action, the oldest first.
func audited(t *testing.T, c commandLine, action string) []auditRecord {
	t.Helper()
	var list struct{ Records []auditRecord }
	c.CLI("audit", "list", "-o", "json", "--limit", "0").Expect(t, 0).Decode(t, &list)
	var found []auditRecord
	for _, r := range list.Records {
		if r.Action == action {
			found = append(found, r)
		}
	}
	slices.SortFunc(found, func(a, b auditRecord) int { return cmp.Compare(a.Sequence, b.Sequence) })
	return found
}

func pauses(t *testing.T, c *harness.Cluster) []string {
	t.Helper()
	var details []string
	for _, r := range audited(t, c, "environment.pause") {
		details = append(details, r.Detail)
	}
	if len(details) == 0 {
		t.Fatal("nothing was paused")
	}
	return details
}
