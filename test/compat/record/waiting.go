//go:build linux

package main

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/data"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// waiting starts a one-node cluster in the state that data.Waiting describes.
func waiting(t testing.TB) *harness.Cluster {
	options := recordingOptions(data.Waiting)
	policy := harness.Section{"RequiresApproval": false, "MinimumRiskLevelForApproval": "High", "ApprovalTimeout": late}
	options.Policies = map[string]harness.Section{staging: policy, production: policy}
	c := harness.Start(t, options)
	c.AwaitServed(development, c.Repo.Commits()[0])

	for _, layer := range []string{"reverted", "repeated", "harmless"} {
		export(c, layer, "Aosta")
	}
	writeLayers(c, staging, csvLayers("reverted", "harmless"))
	writeLayers(c, production, csvLayers("reverted", "repeated", "harmless"))
	publish(t, c, "Publish the town")

	export(c, "reverted", "Wrong")
	publish(t, c, "Export the layer reverted")
	rollBack(t, c, staging)
	rollBack(t, c, production)
	c.Repo.Git("revert", "--no-commit", "HEAD")
	propose(t, c, "Revert the export")
	export(c, "harmless", "Aoste")
	publish(t, c, "Export the layer harmless")

	export(c, "repeated", "Wrong")
	publish(t, c, "Export the layer repeated")
	rollBack(t, c, production)
	export(c, "repeated", "Wrong again")
	d := awaiting(t, c, propose(t, c, "Export the layer repeated again"))
	if reasons := d.GetApprovalReasons(); !slices.Equal(reasons, []string{"after_rollback"}) {
		t.Fatalf("the deployment awaits approval for %q, and not only because of the rollback", reasons)
	}
	return c
}

// csvLayers defines a layer for each of the files that export writes.
func csvLayers(ids ...string) string {
	sources := "datasources:\n"
	layers := "services:\n  - id: data\n    layers:\n"
	for _, id := range ids {
		sources += fmt.Sprintf("  - { id: %s, type: CSV, path: /data/%[1]s.csv }\n", id)
		layers += fmt.Sprintf("      - { id: %s, title: %[1]s, datasource: %[1]s, idColumn: id }\n", id)
	}
	return sources + layers
}

// export writes the file of a layer, without committing. Its first row gets the name. The others never change, so that
// the risk of a new name is Low.
func export(c *harness.Cluster, layer, name string) {
	rows := fmt.Sprintf("id,name,lon,lat\n1,%s,7.301,45.7\n", name)
	for id := 2; id <= 30; id++ {
		rows += fmt.Sprintf("%d,Place %[1]d of %s,7.3%02[1]d,45.7\n", id, layer)
	}
	c.Repo.Write("data/"+layer+".csv", rows)
}

func rollBack(t testing.TB, c *harness.Cluster, environment string) {
	t.Helper()
	c.CLI("deployment", "rollback", "-e", environment, "--approver", "operator", "--reason", "a wrong name").Expect(t, 0)
	c.AwaitSettled(environment)
}
