//go:build system

package captures

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// spoil deletes 40 % of a table, and moves half of the rest to 0,0.
func spoil(table string) string {
	return "DELETE FROM " + table + " WHERE id % 5 < 2; UPDATE " + table + " SET geom = ST_Point(0, 0, 4326) WHERE id % 2 = 0"
}

// I27: a broken load waits for a person, and a good one does not.
func TestLoadsArePublishedHeldRejectedAndRolledBack(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{})
	m.SQL("CALL fill('places', 100)")
	m.Define("places", "gis:places", named+", checks: [{every: 'name IS NOT NULL'}]")
	m.Start()
	m.serves("places", 100, "place 100")
	first := m.take("places", "Unchanged")

	m.SQL("UPDATE places SET name = 'renamed' WHERE id = 1")
	m.serves("places", 100, `"place 1"`)
	good := m.take("places", "Published")
	m.serves("places", 100, "renamed")

	m.SQL(spoil("places"))
	held := m.take("places", "AwaitingApproval")
	m.serves("places", 100, "renamed")
	m.Honua(0, "deleted rows that are still served: 40", "status")
	m.Honua(0, "shrinks by 40%", "capture", "show", held.ID)
	if value, err := m.Nodes[1].Metric(t.Context(), `honua_gitops_capture_removed_features{environment="production",table="gis:places"}`); err != nil || value != 40 {
		t.Errorf("the metric counts %v deleted rows (%v)", value, err)
	}
	m.Honua(0, "Rejected", "capture", "reject", held.ID, "--reason", "half of the load is missing", "--approver", "ann")
	m.Honua(1, "Rejected", "capture", "approve", held.ID, "--approver", "bob")

	again := m.take("places", "AwaitingApproval")
	m.Honua(0, "is published", "capture", "approve", again.ID, "--approver", "bob")
	m.serves("places", 60, "[0,0]")

	m.Must(m.Database.Stop())
	m.Honua(0, "paused", "environment", "pause", production, "--reason", "an incident")
	m.Honua(1, "nothing was rolled back", "capture", "rollback", "places", "-e", production, "--from", good.ID, "--reason", "wrong")
	m.Honua(0, "is published", "capture", "rollback", "places", "-e", production, "--from", again.ID, "--reason", "wrong")
	m.serves("places", 100, "renamed")
	m.Honua(0, "is published", "capture", "rollback", "places", "-e", production, "--reason", "still wrong")
	m.serves("places", 100, `"place 1"`)
	m.Honua(1, "has the rows that are served", "capture", "rollback", "places", "-e", production, "--to", first.ID, "--reason", "again")
	m.take("places", "Failed")
	m.Honua(0, "", "environment", "resume", production)

	m.Must(m.Database.Start(t.Context()))
	m.SQL("TRUNCATE places; CALL fill('places', 101)")
	harmless := m.take("places", "AwaitingApproval")
	if strings.Join(harmless.ApprovalReasons, " ") != "after_rollback" {
		t.Errorf("the first capture after a rollback waits because of %q", harmless.ApprovalReasons)
	}
	m.Honua(0, "is published", "capture", "approve", harmless.ID, "--approver", "bob")
	m.SQL("UPDATE places SET name = NULL WHERE id = 7")
	m.take("places", "Failed")
	m.Honua(2, "name IS NOT NULL", "status", "--exit-code")
	m.SQL("UPDATE places SET name = 'place 7' WHERE id = 7")
	m.take("places", "Unchanged")
	m.Honua(0, "", "status", "--exit-code")
	m.AwaitEqualStates()
}

// I14, I27: a node serves its captures without a leader and without the database, and never falls back on the table.
func TestNodeRestartsWithoutLeaderAndDatabase(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{})
	m.SQL("CALL fill('places', 100)")
	m.Define("places", "gis:places", named)
	m.Start()
	m.SQL("CALL fill('places', 103)")
	m.take("places", "Published")
	m.SQL("CALL fill('places', 500)")
	for _, n := range m.Nodes {
		n.Kill()
	}

	n := m.Nodes[0]
	record := filepath.Join(n.Dir, "cluster", "captures.json")
	m.Must(os.Rename(record, record+".lost"))
	n.Start()
	harness.Eventually(t, harness.StartWithin, func() error {
		_, err := n.Get(t.Context(), "/health/live")
		return err
	})
	if _, count, err := items(t.Context(), n, "places"); err == nil {
		t.Errorf("without its record of captures, the node serves %d features", count)
	}
	n.Kill()
	m.Must(os.Rename(record+".lost", record))
	m.Must(m.Database.Stop())
	n.Start()
	m.awaitServes("places", 103, "place 103")
}

// I27, I28: deployments wait for the captures that they need, and for no others.
func TestDeploymentsAndRollbacksUseOnlyCapturesThatServeThem(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{})
	m.SQL("CALL fill('places', 100); UPDATE places SET status = 'secret', name = 'hideout' WHERE id > 90; CALL fill('others', 50)")
	m.sources(`"gis"`, `null`)
	m.Define("places", "gis:places", named+`, filter: "status = 'open'"`)
	m.Start()

	m.sources(`"gis"`, `{"every": "1h"}`)
	m.Deploy("Turn capture on")
	m.Honua(0, "What differs", "deployment", "plan", "--id", m.AwaitSettled(production).GetActiveDeploymentId())
	m.SQL("UPDATE places SET name = 'not captured yet' WHERE id = 1")
	m.serves("places", 90, `"place 1"`)

	m.Honua(0, "", "deployment", "rollback", "-e", production, "--reason", "a manual rollback keeps capture on")
	m.serves("places", 90, `"place 1"`)

	// The published capture still has the secret rows, so it must not serve a version without the filter.
	m.SQL("DELETE FROM places WHERE status = 'secret'")
	m.Define("places", "gis:places", named)
	m.DeployApproved(production, "Remove the filter") // the rollback has put the layer on hold
	m.serves("places", 90, "not captured yet")
	m.Honua(1, "roll the environment back instead", "capture", "rollback", "places", "-e", production, "--reason", "x",
		"--to", m.awaitTable("gis:places", func(view.CapturedTable) bool { return true }).Published.BaseID)

	// A commit that the capture serves needs no database. One whose new check the capture fails gets its own.
	m.Must(m.Database.Stop())
	m.Define("places", "gis:places", named+`, filter: "name <> 'place 2'"`)
	m.Deploy("Hide a place")
	m.serves("places", 89, "place 3")
	m.Define("places", "gis:places", named+`, filter: "name <> 'place 2'", checks: [{count: {max: 5}}]`)
	m.Repo.Commit("Add a check that fails")
	m.Honua(2, "cannot be captured", "environment", "sync", production, "--exit-code") // the table may have moved on
	m.Must(m.Database.Start(t.Context()))
	m.Honua(1, "fails with 90 rows", "capture", "take", "places", "-e", production)
	m.Must(m.Database.Stop())
	m.Honua(0, "minutes old", "deployment", "rollback", "-e", production, "--to", m.earlierDeployment(), "--dry-run")

	m.Define("places", "gis:others", named)
	swap := m.Repo.Commit("Swap the table")
	m.Honua(2, "cannot be captured", "environment", "sync", production, "--exit-code")
	m.Must(m.Database.Start(t.Context()))
	swapped := m.awaitTable("gis:others", awaitsApproval).Waiting
	m.Honua(2, swapped.ID, "environment", "sync", production, "--exit-code")
	m.SQL("UPDATE places SET geom = ST_Point(10.0125, 50, 4326) WHERE id = 3")
	m.take("places", "Published")
	m.serves("places", 89, "10.0125")
	m.awaitTable("gis:others", func(t view.CapturedTable) bool { return awaitsApproval(t) && t.Waiting.Revision > 1 })
	m.Honua(1, "look again", "capture", "approve", swapped.ID, "--revision", "1", "--approver", "bob")
	m.Honua(0, "is published", "capture", "approve", swapped.ID, "--approver", "bob")
	m.AwaitDeployed(swap)
	m.serves("places", 50, "place 50")

	m.Must(m.Database.Stop())
	m.Honua(0, "", "deployment", "rollback", "-e", production, "--reason", "the wrong table")
	m.serves("places", 89, "10.0125")
	m.Must(m.Database.Start(t.Context()))
	m.Define("places", "gis:places", "properties: [{name: missing, type: string}]")
	broken := m.Repo.Commit("Name a column that does not exist")
	m.Honua(0, "is on hold", "environment", "sync", production)
	held := m.Accepting(m.AwaitSettled(production).GetCurrentDeployment().GetId(), "--commit", broken, "--approver", "ann")
	m.Honua(1, `found no column "missing"`, append([]string{"deployment", "approve"}, held...)...)
	m.AwaitEqualStates()
	m.CheckJournals(production)
}

// earlierDeployment returns the completed deployment before the active one.
func (m *scenario) earlierDeployment() string {
	m.T.Helper()
	activations, err := m.Activations(production)
	m.Must(err)
	active := m.AwaitSettled(production).GetActivationIndex()
	for _, a := range activations {
		if a.GetIndex() == active-1 {
			return a.GetDeploymentId()
		}
	}
	m.T.Fatal("there is no earlier activation")
	return ""
}

func TestBackupsRestoreAndEraseCaptures(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('places', 100)")
	m.Define("places", "gis:places", named)
	m.Start()
	first := m.take("places", "Unchanged")
	m.SQL("CALL fill('places', 101)")
	second := m.take("places", "Published")
	backup := filepath.Join(t.TempDir(), "backup")
	m.Honua(0, "", "cluster", "snapshot", "save", backup)
	m.SQL("CALL fill('places', 102)")
	third := m.take("places", "Published")
	m.SQL(spoil("places"))
	held := m.take("places", "AwaitingApproval")
	m.Must(m.Database.Stop())

	m.Honua(0, "is served from capture "+third.ID, "cluster", "snapshot", "restore", backup, "--yes", "--reason", "a drill")
	m.AwaitSettled(production)
	m.serves("places", 102, "place 102")
	m.Honua(0, "Superseded", "capture", "show", held.ID)

	m.Honua(1, "in use", "data", "remove", third.SHA256, "--reason", "personal data")
	m.Honua(0, "", "data", "remove", second.SHA256, "--reason", "personal data")
	for _, gone := range []*view.Capture{first, second} {
		if _, err := os.Stat(filepath.Join(m.Nodes[0].Dir, "cluster", "data", gone.SHA256)); !os.IsNotExist(err) {
			t.Errorf("the file of capture %s is still there (%v)", gone.ID, err)
		}
	}
	m.Honua(1, "no earlier capture", "capture", "rollback", "places", "-e", production, "--reason", "x")

	// A new cluster gets the rows from the backup alone.
	m.Nodes[0].Stop()
	m.Must(os.RemoveAll(filepath.Join(m.Nodes[0].Dir, "cluster")))
	m.Nodes[0].Start()
	m.awaitTable("gis:places", func(t view.CapturedTable) bool { return t.Failure != "" })
	m.Honua(0, "is served from capture "+second.ID, "cluster", "snapshot", "restore", backup, "--yes", "--reason", "the disk is lost")
	m.awaitServes("places", 101, "place 101")
	m.Honua(0, "is published", "capture", "rollback", "places", "-e", production, "--reason", "its history is back too")
	m.serves("places", 100, "place 100")
}
