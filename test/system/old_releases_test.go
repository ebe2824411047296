//go:build system && oldreleases

package system

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// Findings that 0.6.0 has raised stay open, and are not announced again, under leaders of both builds, in the new format,
// and across changes of the pool size.
func TestFindingsSurviveAnUpgradeAndANewPoolSize(t *testing.T) {
	w := &watchedTown{t: t, server: postgres.ForTest(t)}
	w.sql(townSchema)
	t.Setenv("DB_PASSWORD", readerPassword)
	w.Cluster = harness.Start(t, harness.Options{
		Idle: true, Program: released.Binary(t, released.Sixth),
		Policies: map[string]harness.Section{development: {"MinimumRiskLevelForApproval": "Critical"}},
		Adjust: func(_ *harness.Node, settings harness.Section) {
			settings["Registry"].(harness.Section)["DataCheckInterval"] = "00:00:01"
		},
	})
	first := w.commitPoolSize(4)
	for _, n := range w.Nodes {
		n.Start()
	}
	w.awaitDeployed(first)
	w.wantFindingsKept("the baselines")
	w.sql("TRUNCATE hydrants; ALTER TABLE homes ADD phone text")
	w.findings = append(w.findings, "hydrants layer_empty", "homes column_appeared")
	w.awaitFindings("0.6.0")
	w.awaitColumn("phone")
	before := w.CLI("audit", "list", "--limit", "0").Expect(t, 0).Out

	w.upgrade(w.Nodes[0])
	w.TransferLeader(w.Nodes[0])
	w.wantFindingsKept("an upgraded leader")
	w.awaitDeployed(w.commitPoolSize(5))
	w.wantFindingsKept("a new pool size in format 6")
	w.TransferLeader(w.Nodes[1])
	w.wantFindingsKept("a leader of 0.6.0 again")

	w.upgrade(w.Nodes[1])
	w.upgrade(w.Nodes[2])
	w.AwaitHealthy()
	w.CLI("cluster", "finish-upgrade").Expect(t, 0)
	w.wantFindingsKept("format 7")
	w.awaitDeployed(w.commitPoolSize(6))
	w.TransferLeader(w.Others(w.Leader())[0])
	w.wantFindingsKept("a new pool size and a new leader in format 7")

	// Each notification about findings has an audit record.
	after := w.CLI("audit", "list", "--limit", "0").Expect(t, 0).Out
	for action, want := range map[string]int{"environment.data_cleared": 0, "environment.data_alert": 5} {
		if got := strings.Count(after, action) - strings.Count(before, action); got != want {
			t.Errorf("%d new records of %s, want %d:\n%s", got, action, want, after)
		}
	}
	w.AwaitEqualStates()
}

// awaitColumn waits until every node serves a column of homes. A node of 0.6.0 caches the columns of a table for up to 30
// seconds, so as a new leader it might otherwise know fewer than its predecessor.
func (w *watchedTown) awaitColumn(name string) {
	w.t.Helper()
	for _, n := range w.Nodes {
		harness.Eventually(w.t, harness.DeployWithin, func() error {
			r, err := n.Get(w.t.Context(), "/ogc/collections/homes/items")
			if err == nil && !strings.Contains(string(r.Body), name) {
				err = fmt.Errorf("%s does not serve the column %s: %s", n.ID, name, r.Body)
			}
			return err
		})
	}
}

func (w *watchedTown) upgrade(n *harness.Node) {
	n.Stop()
	n.Use(harness.Binary(w.t))
	n.Start()
	n.AwaitReady()
}
