//go:build oldreleases

package recovery

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/test/compat/released"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// fleet commits the positions of vehicles, which all move by 55 m between two commits.
type fleet struct {
	*harness.Cluster
	step int
}

func (f *fleet) configure(layerMembers string) {
	f.Repo.Write("environments/staging/datasources.json", `{"datasources":[{"id":"gps","type":"CSV","path":"data/buses.csv"}]}`)
	f.Repo.Write("environments/staging/metadata.json", `{"services":[{"id":"gis-service","title":"GIS Service","layers":[
		{"id":"buses","title":"Buses","datasource":"gps"`+layerMembers+`}]}]}`)
}

func (f *fleet) drive() (commit string) {
	f.step++
	rows := "bus,lat,lon\n"
	for n := range 20 {
		rows += fmt.Sprintf("B%d,%.4f,%.2f\n", n, 47+0.0005*float64(f.step), 7+0.01*float64(n))
	}
	f.Repo.Write("environments/staging/data/buses.csv", rows)
	return f.Repo.Commit("Report the positions")
}

// An unattended feed keeps running through an upgrade. Status, plans and finish-upgrade all say that it will stop, and what
// to do about it, before it does.
func TestUpgradeAnnouncesWhatStopsAFeed(t *testing.T) {
	t.Parallel()
	c := harness.Start(t, harness.Options{
		Nodes: 1, Program: released.Binary(t, released.Fourth), Environments: []string{"staging"},
		Policies: map[string]harness.Section{"staging": {"RequiresApproval": false, "MinimumRiskLevelForApproval": "High"}},
	})
	f := &fleet{Cluster: c}
	approve := func(commit, reason string) {
		t.Helper()
		harness.Eventually(t, harness.DeployWithin, func() error {
			if plan := c.CLI("deployment", "plan", "-e", "staging"); !strings.Contains(plan.Out, commit[:7]) || !strings.Contains(plan.Out, reason) {
				return fmt.Errorf("no plan waits because of %q: %s%s", reason, plan.Out, plan.Err)
			}
			return nil
		})
		c.CLI("deployment", "approve", "-e", "staging", "--commit", commit).Expect(t, 0)
		c.AwaitServed("staging", commit)
	}
	f.configure("")
	approve(f.drive(), "the layer is removed")
	c.AwaitServed("staging", f.drive())

	node := c.Nodes[0]
	node.Stop()
	node.Use(harness.Binary(t))
	node.Start()
	c.Leader()
	c.AwaitSettled("staging")
	const notice = "buses (most-moved)"
	if out := c.CLI("status").Out; !strings.Contains(out, "does not finish automatically") || !strings.Contains(out, notice) {
		t.Errorf("status does not name the feed that the earlier release deployed:\n%s", out)
	}
	id := c.AwaitServed("staging", f.drive()).GetActiveDeploymentId()
	if out := c.CLI("deployment", "plan", "-e", "staging", "--id", id).Expect(t, 0).Out; !contains(out, "Risk Level: Low", "most-moved in expectedChanges") {
		t.Errorf("the plan does not warn:\n%s", out)
	}
	if r := c.CLI("cluster", "finish-upgrade").Expect(t, 0); !contains(r.Err, notice, "expectedChanges") {
		t.Errorf("finish-upgrade does not name the feed: %s", r.Err)
	}

	approve(f.drive(), "20 of 20 features move, by a median of 56 m (most-moved)")
	f.configure(`,"expectedChanges":["most-moved"]`)
	approve(f.Repo.Commit("Buses move"), "expectedChanges gains most-moved")
	c.AwaitServed("staging", f.drive())
	if r := c.CLI("cluster", "finish-upgrade").Expect(t, 0); strings.Contains(r.Err, notice) {
		t.Errorf("a sign that is expected is still named: %s", r.Err)
	}
}
