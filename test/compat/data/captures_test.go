//go:build linux

package data_test

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// The captures of 0.7.0 keep their effect without the database (I27). The numbers follow from test/compat/record/captured.go.
func TestCapturesOfTheReleasedBuildKeepTheirEffect(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Captured)
	c.Nodes[0].Start()
	c.AwaitReady()
	c.Leader()
	for layer, features := range map[string]int{"trees": 39, "wells": 40, "benches": 40, "kiosks": 40, "homes": 39} {
		wantFeatures(t, c, layer, features)
	}

	waiting := capturesOf(t, c, "wells")[0]
	c.CLI("capture", "approve", waiting.ID, "--approver", "operator").Expect(t, 0)
	wantFeatures(t, c, "wells", 20)

	rejected := capturesOf(t, c, "benches")[0]
	if refusal := c.CLI("capture", "approve", rejected.ID, "--approver", "operator").Expect(t, 1).Err; !strings.Contains(refusal, "Rejected") {
		t.Errorf("the approval of a rejected capture is refused with %q", refusal)
	}
	for _, erased := range capturesOf(t, c, "homes")[1:] {
		c.CLI("capture", "rollback", "homes", "-e", "production", "--to", erased.ID, "--reason", "a test").Expect(t, 1)
	}
	wantFeatures(t, c, "homes", 39)

	c.CLI("capture", "rollback", "trees", "-e", "production", "--reason", "a test").Expect(t, 0)
	wantFeatures(t, c, "trees", 40)
}

// This build opens a data directory that 0.8.0 wrote, without access to the PostGIS database. It must serve the
// published captures, report which change limit holds back an unapproved capture, and refuse to roll back to a capture
// whose data was erased (I27, I29, I30). The expected counts come from test/compat/record/captured.go.
func TestLimitsAndErasureOfTheReleasedBuildKeepTheirEffect(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Limited)
	c.Nodes[0].Start()
	c.AwaitReady()
	c.Leader()
	wantFeatures(t, c, "owners", 39)
	wantFeatures(t, c, "parcels", 4949)

	for _, erased := range capturesOf(t, c, "owners")[1:] {
		c.CLI("capture", "rollback", "owners", "-e", "production", "--to", erased.ID, "--reason", "a test").Expect(t, 1)
	}
	wantFeatures(t, c, "owners", 39)

	// The upgrade turns the recorded removal into a guard. That new reason voids any approval that comes before it.
	var parcels []view.Capture
	harness.Eventually(t, harness.StartWithin, func() error {
		parcels = capturesOf(t, c, "parcels")
		if reasons := parcels[0].ApprovalReasons; !slices.Contains(reasons, "after_removal") {
			return fmt.Errorf("the capture waits for the reasons %q, want after_removal among them", reasons)
		}
		return nil
	})
	if len(parcels) != 6 {
		t.Fatalf("parcels has %d captures, want 6", len(parcels))
	}
	waiting := parcels[0]
	rejected := parcels[1]
	earlier := parcels[3]
	removed := parcels[4]
	if reasons := strings.Join(waiting.Reasons, "; "); !strings.Contains(reasons, "the limit is 2 %") {
		t.Errorf("the waiting capture does not name the layer's limit: %s", reasons)
	}
	for _, reason := range []string{"risk", "after_rejection"} {
		if !slices.Contains(waiting.ApprovalReasons, reason) {
			t.Errorf("the capture waits for the reasons %q, want %s among them", waiting.ApprovalReasons, reason)
		}
	}
	c.CLI("capture", "approve", rejected.ID, "--approver", "operator").Expect(t, 1)
	c.CLI("capture", "rollback", "parcels", "-e", "production", "--to", removed.ID, "--reason", "a test").Expect(t, 1)
	wantFeatures(t, c, "parcels", 4949)

	c.CLI("capture", "approve", waiting.ID, "--approver", "operator").Expect(t, 0)
	wantFeatures(t, c, "parcels", 4799)
	c.CLI("capture", "rollback", "parcels", "-e", "production", "--to", earlier.ID, "--reason", "a test").Expect(t, 0)
	wantFeatures(t, c, "parcels", 4999)
}

// The bounds and guards of 0.9.0 keep their effect without the database (I27, I29). The expected counts come from
// test/compat/record/captured.go.
func TestBoundsAndGuardsOfTheReleasedBuildKeepTheirEffect(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Guarded)
	c.Nodes[0].Start()
	c.AwaitReady()
	c.Leader()
	wantFeatures(t, c, "kiosks", 40)
	wantFeatures(t, c, "outages", 15)

	guards := map[string]bool{}
	for table := range c.ReplicatedState().CapturedTables("production") {
		guards[strings.Join(table.Layers, ",")] = table.AfterRollback || table.Rejected != ""
	}
	if !guards["kiosks"] || !guards["benches"] || guards["outages"] {
		t.Errorf("guards by layer: %v; want those of kiosks and of the removed layer benches", guards)
	}

	waiting := capturesOf(t, c, "outages")[0]
	if reasons := strings.Join(waiting.Reasons, "; "); !strings.Contains(reasons, "10") {
		t.Errorf("the waiting capture does not name the lower bound: %s", reasons)
	}
	c.CLI("capture", "approve", waiting.ID, "--approver", "operator").Expect(t, 0)
	wantFeatures(t, c, "outages", 3)
}

// The recent commits of 0.9.0 answer without Git, and its audit archive can be continued (I16).
func TestCommitsAndAuditArchiveOfTheReleasedBuildContinue(t *testing.T) {
	t.Parallel()
	c := data.Open(t, data.Guarded)
	commits := strings.Fields(c.Repo.Git("rev-list", "HEAD"))
	c.Repo.Hide()
	c.Nodes[0].Start()
	c.AwaitReady()
	c.Leader()
	for _, commit := range commits {
		c.CLI("environment", "wait", "production", "--commit", commit).Expect(t, 0)
	}

	archive := filepath.Join(c.Dir, data.AuditArchive)
	before := c.CLI("audit", "verify", archive).Expect(t, 0).Out
	c.CLI("environment", "pause", "production", "--reason", "a test").Expect(t, 0)
	c.CLI("audit", "export", "--append", archive).Expect(t, 0)
	if after := c.CLI("audit", "verify", archive).Expect(t, 0).Out; after == before {
		t.Errorf("the archive has no new record: %s", after)
	}
}

// capturesOf returns the captures of a layer, the newest first. Each recorded table has at least two.
func capturesOf(t *testing.T, c *harness.Cluster, layer string) []view.Capture {
	t.Helper()
	var answer struct{ Captures []view.Capture }
	c.CLI("capture", "list", layer, "-e", "production", "-o", "json").Expect(t, 0).Decode(t, &answer)
	if len(answer.Captures) < 2 {
		t.Fatalf("%s has the captures %+v", layer, answer.Captures)
	}
	return answer.Captures
}

func wantFeatures(t *testing.T, c *harness.Cluster, layer string, want int) {
	t.Helper()
	response, err := c.Nodes[0].Get(t.Context(), "/environments/production/ogc/collections/"+layer+"/items")
	if err != nil {
		t.Fatal(err)
	}
	var page struct{ NumberMatched int }
	if err := response.Decode(&page); err != nil || page.NumberMatched != want {
		t.Errorf("%s has %d features, want %d: %v %.200s", layer, page.NumberMatched, want, err, response.Body)
	}
}
