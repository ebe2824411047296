package acceptance

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// Stale files deploy, and raise a finding until newer rows arrive.
func TestStaleFilesRaiseAFinding(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{Nodes: 1, Idle: true, Adjust: func(_ *harness.Node, settings harness.Section) {
		settings["Registry"].(harness.Section)["DataCheckInterval"] = "00:00:01"
	}})
	commit := func(day string) string {
		c.Repo.Write("environments/development/wells.csv", "id,measured,lon,lat\n1,2001-01-01,7,47\n2,"+day+",8,47\n")
		c.Repo.Write("environments/development/gauges.csv", "id,lon,lat\n1,9,47\n")
		c.Repo.Write("environments/development/datasources.json",
			`{"datasources": [{"id": "wells", "type": "CSV", "path": "wells.csv"}, {"id": "gauges", "type": "CSV", "path": "gauges.csv"}]}`)
		c.Repo.Write("environments/development/metadata.json", `{"services": [{"id": "water", "title": "Water", "layers": [
			{"id": "wells", "title": "Wells", "datasource": "wells", "filter": "id = 1", "properties": [{"name": "id", "type": "integer"}],
			 "checks": [{"fresh": {"within": "36h", "column": "measured"}}]},
			{"id": "daily", "title": "Daily", "datasource": "gauges", "checks": [{"fresh": {"within": "24h"}}]},
			{"id": "live", "title": "Live", "datasource": "gauges", "checks": [{"fresh": {"within": "1s"}}]}]}]}`)
		return c.Repo.Commit("Update the wells")
	}
	awaitFindings := func(want ...string) {
		t.Helper()
		harness.Eventually(t, harness.DeployWithin, func() error {
			e, err := c.Environment("development")
			var got []string
			for _, f := range e.GetRowFindings() {
				got = append(got, f.GetLayer()+" "+f.GetCode())
			}
			if err == nil && !slices.Equal(got, want) {
				err = fmt.Errorf("the findings are %v, want %q", e.GetRowFindings(), want)
			}
			return err
		})
	}
	first := commit("2002-02-02")
	c.Nodes[0].Start()
	c.AwaitServed("development", first)
	awaitFindings("live stale", "wells stale")
	c.AwaitServed("development", commit(time.Now().UTC().Format(time.DateOnly)))
	awaitFindings("live stale")
}
