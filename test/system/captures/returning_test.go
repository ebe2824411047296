//go:build system

package captures

import (
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// I29: a filter also hides the rows in which its column is null.
func TestRollbackComparesTheRowsThatAFilterHid(t *testing.T) {
	t.Parallel()
	const columns = "properties: [{name: name, type: string}, {name: status, type: string}]"
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('places', 100); UPDATE places SET status = NULL WHERE id <= 40")
	m.Define("places", "gis:places", columns)
	m.Start()
	m.Define("places", "gis:places", columns+`, filter: "status = 'open'"`)
	m.Deploy("Hide the places without a status")
	m.SQL("UPDATE places SET name = 'wrong ' || id WHERE id <= 40")
	m.take("places", "Published")

	m.Honua(0, "", "deployment", "rollback", "-e", production, "--reason", "they are needed", "--republish")
	waiting := m.take("places", "AwaitingApproval")
	m.Honua(0, "name changes in 40 of 100 features", "capture", "show", waiting.ID)
	m.serves("places", 100, `"place 1"`)
}
