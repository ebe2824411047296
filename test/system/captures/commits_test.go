//go:build system

package captures

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// A rollback keeps capturing on, so the next commit without the key is the one that ends it.
func TestCommitAfterARollbackThatEndsCapturingIsHigh(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('homes', 50)")
	m.sources(`"gis"`, "null")
	m.Define("homes", "gis:homes", named)
	m.Start()
	m.sources(`"gis"`, `{}`)
	m.Deploy("Capture the homes")

	rollback := []string{"deployment", "rollback", "-e", production, "--reason", "a drill"}
	plan := m.CLI(append(rollback, "--dry-run")...).Expect(t, 0).Out
	if !strings.Contains(plan, "capture and its approvals stay on") || strings.Contains(plan, "without review") {
		t.Errorf("the plan of the rollback is\n%s", plan)
	}
	m.Honua(0, "", rollback...)

	m.sources(`"gis"`, "null")
	m.Define("homes", "gis:homes", named+", description: Homes")
	m.DeployApproved(production, "Describe the homes")
	id := m.AwaitSettled(production).GetActiveDeploymentId()
	m.Honua(0, "\n  - gis: changes of its tables reach readers without review", "deployment", "plan", "-e", production, "--id", id)
}

func TestFilterOnANewColumnTakesItsOwnCapture(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('homes', 100)")
	m.Define("homes", "gis:homes", "idColumn: id")
	m.Start()
	m.SQL("ALTER TABLE homes ADD hidden boolean DEFAULT false; UPDATE homes SET hidden = true WHERE id <= 3")
	m.Define("homes", "gis:homes", `idColumn: id, filter: "hidden = false"`)
	commit := m.Repo.Commit("Hide three homes")
	m.Honua(0, "", "environment", "sync", production, "--async")
	c := m.awaitTable("gis:homes", awaitsApproval).Waiting // the layer publishes the new column
	m.Honua(0, "", "capture", "approve", c.ID, "--approver", "ann")
	m.AwaitDeployed(commit)
	m.serves("homes", 97, "place 4")
}

// Without a key, the rows are sorted by all columns, which doubles the expressions of the statement.
func TestWideViewIsCaptured(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	var columns strings.Builder
	for n := range 900 {
		fmt.Fprintf(&columns, ", (id + %d)::numeric AS c%[1]d", n)
	}
	m.SQL("CALL fill('places', 5); CREATE VIEW census AS SELECT id, geom" + columns.String() + " FROM places")
	m.Define("census", "gis:census", "idColumn: id")
	m.Start()
	m.serves("census", 5, `"c899":904`)
	m.take("census", "Unchanged")
}
