//go:build linux

package data_test

import (
	"bytes"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/compat/surface"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Clusters of the released build continue with the current one. They serve the same version, show all records as
// before, keep the identities of their nodes, and deploy the next commit.
func TestClustersGoOn(t *testing.T) {
	for _, name := range data.Clusters() {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			c := data.Open(t, name)
			before := keptFiles(t, c)
			for _, n := range c.Nodes {
				n.Start()
			}
			c.AwaitReady()
			c.Leader()
			compareAnswers(t, c, name)
			c.CLI("audit", "verify").Expect(t, 0)
			c.CLI("environment", "resume", "--all", "--force")
			c.CLI("environment", "resume", "development", "--force")
			next := c.Repo.AddLayer("development", "next")
			c.CLI("environment", "sync", "development").Expect(t, 0)
			if len(rolledBackLayers(name)["development"]) > 0 { // the commit still has the change that is on hold
				c.CLI("deployment", "approve", "-e", "development", "--commit", next, "--approver", "reviewer").Expect(t, 0)
			}
			c.AwaitServed("development", next)
			c.AwaitEqualStates()
			for file, recorded := range before {
				compareFile(t, file, recorded)
			}
			c.CheckJournals("development")
		})
	}
}

// compareAnswers checks that the command line still shows everything that the released one showed. It ignores
// deployments that waited for an approval, because they may have expired.
func compareAnswers(t *testing.T, c *harness.Cluster, name string) {
	t.Helper()
	answers, _ := decode(t, data.File(t, name, "answers.json")).(map[string]any)
	histories := []string{"audit list", "deployment list", "deployment history", "environment history", "capture list"}
	compared := 0
	for question, recorded := range answers {
		if !slices.ContainsFunc(histories, func(kept string) bool { return strings.HasPrefix(question, kept) }) {
			continue // the other commands show the present state
		}
		now := decode(t, []byte(c.CLI(append(strings.Fields(question), "-o", "json")...).Expect(t, 0).Out))
		if fields, _ := recorded.(map[string]any); fields["deployments"] != nil {
			fields["deployments"] = settled(fields["deployments"])
		}
		forgetOpenVerdicts(recorded)
		forgetTrialProgress(recorded)
		for _, lost := range surface.Missing("", recorded, now) {
			if !strings.HasPrefix(lost, ".appliedIndex") {
				t.Errorf("honua %s: %s", question, lost)
			}
		}
		compared++
	}
	if compared < 2+2*len(c.Environments) {
		t.Errorf("only %d answers were compared", compared)
	}
}

// forgetOpenVerdicts deletes the verdicts on waiting captures from an answer, because a new format judges them again.
func forgetOpenVerdicts(answer any) {
	fields, _ := answer.(map[string]any)
	captures, _ := fields["captures"].([]any)
	for _, c := range captures {
		if capture, _ := c.(map[string]any); capture["state"] == "AwaitingApproval" {
			delete(capture, "approvalReasons")
			delete(capture, "revision")
		}
	}
}

// forgetTrialProgress deletes from an answer what the deployments at a gate wait for, because a trial starts again
// after the cluster was down.
func forgetTrialProgress(answer any) {
	fields, _ := answer.(map[string]any)
	deployments, _ := fields["deployments"].([]any)
	for _, d := range deployments {
		deployment, _ := d.(map[string]any)
		if gate, ok := deployment["gate"].(map[string]any); ok {
			delete(gate, "waitingFor")
			delete(deployment, "waitingFor")
		}
	}
}

// settled returns a list of deployments without those that can change with time.
func settled(deployments any) any {
	list, _ := deployments.([]any)
	return slices.DeleteFunc(list, func(d any) bool {
		deployment, _ := d.(map[string]any)
		return deployment["state"] == "AwaitingApproval"
	})
}

// keptFiles returns the files of all nodes that an upgrade of the program must keep, with their content.
func keptFiles(t *testing.T, c *harness.Cluster) map[string][]byte {
	t.Helper()
	files := map[string][]byte{}
	for _, n := range c.Nodes {
		for _, pattern := range []string{"cluster/incarnation", "cluster/journal.jsonl", "approvals/*.json", "state/*.json"} {
			found, err := filepath.Glob(filepath.Join(n.Dir, pattern))
			if err != nil {
				t.Fatal(err)
			}
			for _, file := range found {
				files[file], err = os.ReadFile(file)
				if err != nil {
					t.Fatal(err)
				}
			}
		}
	}
	return files
}

func compareFile(t *testing.T, file string, recorded []byte) {
	t.Helper()
	now, err := os.ReadFile(file)
	if err != nil {
		t.Error(err)
		return
	}
	if strings.HasSuffix(file, ".jsonl") {
		if !bytes.HasPrefix(now, recorded) {
			t.Errorf("%s does not begin with what was recorded", file)
		}
		return
	}
	before, _ := decode(t, recorded).(map[string]any)
	switch filepath.Base(filepath.Dir(file)) {
	case "approvals":
		if before["state"] == "Pending" {
			return // it may have expired
		}
	case "cluster":
		before = map[string]any{"incarnation": before["incarnation"], "clusterId": before["clusterId"]}
	case "state":
		before = map[string]any{"environment": before["environment"], "history": settled(before["history"])}
	}
	for _, lost := range surface.Missing("", before, decode(t, now)) {
		t.Errorf("%s: %s", file, lost)
	}
}
