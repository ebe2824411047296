//go:build system

package captures

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/cmd/honua/view"
	"github.com/honua-io/honua-gitops/test/harness"
)

// spoil deletes 40 % of a table, and moves half of the rest to 0,0.
func spoil(table string) string {
	return "DELETE FROM " + table + " WHERE id % 5 < 2; UPDATE " + table + " SET geom = ST_Point(0, 0, 4326) WHERE id % 2 = 0"
}

// I27: a broken load waits for a person, and a good one does not.
func TestLoadsArePublishedHeldRejectedAndRolledBack(t *testing.T) {
	t.Parallel()
	m := newTeam(t, harness.Options{})
	m.sql("CALL fill('places', 100)")
	m.define("places", "gis:places", named+", checks: [{every: 'name IS NOT NULL'}]")
	m.start()
	m.serves("places", 100, "place 100")
	first := m.take("places", "Unchanged")

	m.sql("UPDATE places SET name = 'renamed' WHERE id = 1")
	m.serves("places", 100, `"place 1"`)
	good := m.take("places", "Published")
	m.serves("places", 100, "renamed")

	m.sql(spoil("places"))
	held := m.take("places", "AwaitingApproval")
	m.serves("places", 100, "renamed")
	m.honua(0, "deleted rows that are still served: 40", "status")
	m.honua(0, "shrinks by 40%", "capture", "show", held.ID)
	if value, err := m.Nodes[1].Metric(t.Context(), `honua_gitops_capture_removed_features{environment="production",table="gis:places"}`); err != nil || value != 40 {
		t.Errorf("the metric counts %v deleted rows (%v)", value, err)
	}
	m.honua(0, "Rejected", "capture", "reject", held.ID, "--reason", "half of the load is missing", "--approver", "ann")
	m.honua(1, "Rejected", "capture", "approve", held.ID, "--approver", "bob")

	again := m.take("places", "AwaitingApproval")
	m.honua(0, "is published", "capture", "approve", again.ID, "--approver", "bob")
	m.serves("places", 60, "[0,0]")

	m.must(m.server.Stop())
	m.honua(0, "paused", "environment", "pause", production, "--reason", "an incident")
	m.honua(1, "nothing was rolled back", "capture", "rollback", "places", "-e", production, "--from", good.ID, "--reason", "wrong")
	m.honua(0, "is published", "capture", "rollback", "places", "-e", production, "--from", again.ID, "--reason", "wrong")
	m.serves("places", 100, "renamed")
	m.honua(0, "is published", "capture", "rollback", "places", "-e", production, "--reason", "still wrong")
	m.serves("places", 100, `"place 1"`)
	m.honua(1, "has the rows that are served", "capture", "rollback", "places", "-e", production, "--to", first.ID, "--reason", "again")
	m.take("places", "Failed")
	m.honua(0, "", "environment", "resume", production)

	m.must(m.server.Start(t.Context()))
	m.sql("TRUNCATE places; CALL fill('places', 101)")
	harmless := m.take("places", "AwaitingApproval")
	if strings.Join(harmless.ApprovalReasons, " ") != "after_rollback" {
		t.Errorf("the first capture after a rollback waits because of %q", harmless.ApprovalReasons)
	}
	m.honua(0, "is published", "capture", "approve", harmless.ID, "--approver", "bob")
	m.sql("UPDATE places SET name = NULL WHERE id = 7")
	m.take("places", "Failed")
	m.honua(2, "name IS NOT NULL", "status", "--exit-code")
	m.sql("UPDATE places SET name = 'place 7' WHERE id = 7")
	m.take("places", "Unchanged")
	m.honua(0, "", "status", "--exit-code")
	m.AwaitEqualStates()
}

// I14, I27: a node serves its captures without a leader and without the database, and never falls back on the table.
func TestNodeRestartsWithoutLeaderAndDatabase(t *testing.T) {
	t.Parallel()
	m := newTeam(t, harness.Options{})
	m.sql("CALL fill('places', 100)")
	m.define("places", "gis:places", named)
	m.start()
	m.sql("CALL fill('places', 103)")
	m.take("places", "Published")
	m.sql("CALL fill('places', 500)")
	for _, n := range m.Nodes {
		n.Kill()
	}

	n := m.Nodes[0]
	record := filepath.Join(n.Dir, "cluster", "captures.json")
	m.must(os.Rename(record, record+".lost"))
	n.Start()
	harness.Eventually(t, harness.StartWithin, func() error {
		_, err := n.Get(t.Context(), "/health/live")
		return err
	})
	if _, count, err := items(t.Context(), n, "places"); err == nil {
		t.Errorf("without its record of captures, the node serves %d features", count)
	}
	n.Kill()
	m.must(os.Rename(record+".lost", record))
	m.must(m.server.Stop())
	n.Start()
	m.awaitServes("places", 103, "place 103")
}

// I27, I28: deployments wait for the captures that they need, and for no others.
func TestDeploymentsAndRollbacksUseOnlyCapturesThatServeThem(t *testing.T) {
	t.Parallel()
	m := newTeam(t, harness.Options{})
	m.sql("CALL fill('places', 100); UPDATE places SET status = 'secret', name = 'hideout' WHERE id > 90; CALL fill('others', 50)")
	m.sources(`"gis"`, `null`)
	m.define("places", "gis:places", named+`, filter: "status = 'open'"`)
	m.start()

	m.sources(`"gis"`, `{"every": "1h"}`)
	m.deploy("Turn capture on")
	m.honua(0, "What differs", "deployment", "plan", "--id", m.AwaitSettled(production).GetActiveDeploymentId())
	m.sql("UPDATE places SET name = 'not captured yet' WHERE id = 1")
	m.serves("places", 90, `"place 1"`)

	m.honua(0, "", "deployment", "rollback", "-e", production, "--reason", "a manual rollback keeps capture on")
	m.serves("places", 90, `"place 1"`)

	// The published capture still has the secret rows, so it must not serve a version without the filter.
	m.sql("DELETE FROM places WHERE status = 'secret'")
	m.define("places", "gis:places", named)
	m.deploy("Remove the filter")
	m.serves("places", 90, "not captured yet")
	m.honua(1, "roll the environment back instead", "capture", "rollback", "places", "-e", production, "--reason", "x",
		"--to", m.awaitTable("gis:places", func(view.CapturedTable) bool { return true }).Published.BaseID)

	// A commit that the capture serves needs no database. One whose new check the capture fails gets its own.
	m.must(m.server.Stop())
	m.define("places", "gis:places", named+`, filter: "name <> 'place 2'"`)
	m.deploy("Hide a place")
	m.serves("places", 89, "place 3")
	m.define("places", "gis:places", named+`, filter: "name <> 'place 2'", checks: [{count: {max: 5}}]`)
	m.Repo.Commit("Add a check that fails")
	m.honua(2, "cannot be captured", "environment", "sync", production, "--exit-code") // the table may have moved on
	m.must(m.server.Start(t.Context()))
	m.honua(1, "fails with 90 rows", "capture", "take", "places", "-e", production)
	m.must(m.server.Stop())
	m.honua(0, "minutes old", "deployment", "rollback", "-e", production, "--to", m.earlierDeployment(), "--dry-run")

	m.define("places", "gis:others", named)
	swap := m.Repo.Commit("Swap the table")
	m.honua(2, "cannot be captured", "environment", "sync", production, "--exit-code")
	m.must(m.server.Start(t.Context()))
	swapped := m.awaitTable("gis:others", awaitsApproval).Waiting
	m.honua(2, swapped.ID, "environment", "sync", production, "--exit-code")
	m.sql("UPDATE places SET geom = ST_Point(10.0125, 50, 4326) WHERE id = 3")
	m.take("places", "Published")
	m.serves("places", 89, "10.0125")
	m.awaitTable("gis:others", func(t view.CapturedTable) bool { return awaitsApproval(t) && t.Waiting.Revision > 1 })
	m.honua(1, "look again", "capture", "approve", swapped.ID, "--revision", "1", "--approver", "bob")
	m.honua(0, "is published", "capture", "approve", swapped.ID, "--approver", "bob")
	m.awaitDeployed(swap)
	m.serves("places", 50, "place 50")

	m.must(m.server.Stop())
	m.honua(0, "", "deployment", "rollback", "-e", production, "--reason", "the wrong table")
	m.serves("places", 89, "10.0125")
	m.must(m.server.Start(t.Context()))
	m.define("places", "gis:places", "properties: [{name: missing, type: string}]")
	m.Repo.Commit("Name a column that does not exist")
	m.honua(1, `found no column "missing"`, "environment", "sync", production)
	m.AwaitEqualStates()
	m.CheckJournals(production)
}

// earlierDeployment returns the completed deployment before the active one.
func (m *team) earlierDeployment() string {
	m.t.Helper()
	activations, err := m.Activations(production)
	m.must(err)
	active := m.AwaitSettled(production).GetActivationIndex()
	for _, a := range activations {
		if a.GetIndex() == active-1 {
			return a.GetDeploymentId()
		}
	}
	m.t.Fatal("there is no earlier activation")
	return ""
}

func TestBackupsRestoreAndEraseCaptures(t *testing.T) {
	t.Parallel()
	m := newTeam(t, harness.Options{Nodes: 1})
	m.sql("CALL fill('places', 100)")
	m.define("places", "gis:places", named)
	m.start()
	first := m.take("places", "Unchanged")
	m.sql("CALL fill('places', 101)")
	second := m.take("places", "Published")
	backup := filepath.Join(t.TempDir(), "backup")
	m.honua(0, "", "cluster", "snapshot", "save", backup)
	m.sql("CALL fill('places', 102)")
	third := m.take("places", "Published")
	m.sql(spoil("places"))
	held := m.take("places", "AwaitingApproval")
	m.must(m.server.Stop())

	m.honua(0, "is served from capture "+third.ID, "cluster", "snapshot", "restore", backup, "--yes", "--reason", "a drill")
	m.AwaitSettled(production)
	m.serves("places", 102, "place 102")
	m.honua(0, "Superseded", "capture", "show", held.ID)

	m.honua(1, "in use", "data", "remove", third.SHA256, "--reason", "personal data")
	m.honua(0, "", "data", "remove", second.SHA256, "--reason", "personal data")
	for _, gone := range []*view.Capture{first, second} {
		if _, err := os.Stat(filepath.Join(m.Nodes[0].Dir, "cluster", "data", gone.SHA256)); !os.IsNotExist(err) {
			t.Errorf("the file of capture %s is still there (%v)", gone.ID, err)
		}
	}
	m.honua(1, "no earlier capture", "capture", "rollback", "places", "-e", production, "--reason", "x")

	// A new cluster gets the rows from the backup alone.
	m.Nodes[0].Stop()
	m.must(os.RemoveAll(filepath.Join(m.Nodes[0].Dir, "cluster")))
	m.Nodes[0].Start()
	m.awaitTable("gis:places", func(t view.CapturedTable) bool { return t.Failure != "" })
	m.honua(0, "is served from capture "+second.ID, "cluster", "snapshot", "restore", backup, "--yes", "--reason", "the disk is lost")
	m.awaitServes("places", 101, "place 101")
	m.honua(0, "is published", "capture", "rollback", "places", "-e", production, "--reason", "its history is back too")
	m.serves("places", 100, "place 100")
}
