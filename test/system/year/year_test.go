//go:build system && slow

package year

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/system/internal/team"
)

const (
	goodExport = "a,POINT (10 50)\nb,POINT (10.1 50)\n"
	namesCheck = `checks: [{ every: "name IS NOT NULL" }]`
)

// Each lasting breakage is announced once with its layer, good loads are not, and unrelated deployments pass (I25).
func TestYearOnPostGIS(t *testing.T) {
	m := newScenario(t)
	m.onboard()
	m.loadWell()

	if err := m.overwrite("t3", goodExport+"c,\"LINESTRING (0 0, 1 1)\"\n"); err == nil {
		t.Fatal("the broken export was loaded")
	}
	m.StopReader("the tables of two live layers are broken")
	m.SQL("TRUNCATE t4; ALTER TABLE t5 ADD phone text; UPDATE t6 SET name = NULL WHERE id < 4; ALTER TABLE t7 DROP name")
	m.SQL("ALTER TABLE t10 ADD phone text") // its layer lists its columns
	unlock := m.Database.Begin(t, "postgres", "LOCK t8")
	m.swapTable()
	m.killLeader() // a new leader has not spent its budget, which would take minutes to recover on a busy machine
	m.awaitAnnounced("data-alert", "t3", "t4", "t6")
	m.killLeader()
	m.awaitAnnounced("degraded", "t7", "t8")
	m.deployUnrelated()
	m.checkReports()

	m.Must(m.overwrite("t3", goodExport))
	m.SQL("INSERT INTO t4 TABLE t60; ALTER TABLE t5 DROP phone; UPDATE t6 SET name = 'x'; ALTER TABLE t7 ADD name text")
	unlock()
	m.promoteStandby()
	m.killLeader()
	m.deployUnrelated()
	m.awaitAnnounced("data-cleared", "t3", "t4", "t6")
	m.awaitAnnounced("recovered", "-")

	m.awaitAnnounced("data-alert", "t3", "t4", "t6")
	m.awaitAnnounced("degraded", "t7", "t8")
	m.awaitAnnounced("rolled-back")
	if failed := slices.Concat(m.received(staging, "failed"), m.received(production, "failed")); len(failed) != 1 {
		t.Errorf("only the swap to a bad table should fail: %+v", failed)
	}
	m.CheckJournals(production)
	m.AwaitEqualStates()
}

func (m *scenario) onboard() {
	m.publish("report", "report", "")
	m.publish("t5", "t5", "")
	m.publish("t6", "t6", namesCheck)
	m.publish("t9", "t9", namesCheck)
	m.prints("Added t60", "layer", "add", "--dir", m.Repo.Dir, "--datasource", "gis", "--table", "public.*")
	m.Start()
}

// loadWell reloads two tables, and deploys while one is locked. The view stays slow from now on.
func (m *scenario) loadWell() {
	m.SQL("UPDATE delay SET seconds = 3")
	m.Must(m.overwrite("t1", goodExport))
	commit := m.Database.Begin(m.T, "postgres", "TRUNCATE t2; INSERT INTO t2 TABLE t60")
	m.deployUnrelated()
	m.prints("no drift", "environment", "drift", production, "--exit-code")
	commit()
}

// swapTable points a layer at a table that fails its check, repairs that table, and retries.
func (m *scenario) swapTable() {
	m.SQL("CREATE TABLE next (LIKE t9 INCLUDING ALL); INSERT INTO next SELECT id, nullif(name, 'place 1'), geom FROM t9 WHERE id <= 45")
	m.publish("t9", "next", namesCheck)
	commit := m.Repo.Commit("Swap a table")
	var failed *pb.Deployment
	harness.Eventually(m.T, harness.DeployWithin, func() error {
		env, err := m.Environment(staging)
		failed = env.GetCurrentDeployment()
		if err == nil && !strings.Contains(failed.GetErrorMessage(), "fails in 1 of 45 rows") {
			err = fmt.Errorf("the deployment is %v", failed)
		}
		return err
	})
	const totals = "50 features before, 45 after; counted at"
	m.prints(totals, "deployment", "plan", "-e", staging, "--id", failed.GetId())
	m.SQL("UPDATE next SET name = 'place 1' WHERE id = 1")
	m.prints("", "deployment", "retry", failed.GetId())
	m.AwaitDeployed(commit)
	harness.Eventually(m.T, harness.DeployWithin, func() error {
		completed := m.received(production, "completed")
		if !slices.ContainsFunc(completed, func(one team.Notification) bool { return strings.Contains(one.Data.Features, totals) }) {
			return fmt.Errorf("no notification has the totals: %+v", completed)
		}
		return nil
	})
}

// checkReports reads what an operator sees while everything is broken.
func (m *scenario) checkReports() {
	m.prints("layer t3 had features and has none", "status")
	m.prints("layer t4 had features and has none", "environment", "show", production)
	m.prints("fails in 3 of 50 rows", "environment", "drift", production)
	env, err := m.Environment(production)
	m.Must(err)
	var faults []string
	for _, f := range env.GetFaults() {
		faults = append(faults, fmt.Sprint(f.GetKind(), " ", f.GetSource(), f.GetLayers()))
	}
	slices.Sort(faults)
	if want := []string{"database gis[t7]", "database gis[t8]"}; !slices.Equal(slices.Compact(faults), want) {
		m.T.Errorf("the faults are %q, want %q", faults, want)
	}
	for _, node := range m.Nodes {
		m.Must(node.Ready(m.T.Context()))
		metrics, err := node.Get(m.T.Context(), "/metrics")
		m.Must(err)
		if want := `honua_gitops_row_findings{code="layer_empty",environment="production"} 2`; !strings.Contains(string(metrics.Body), want) {
			m.T.Errorf("%s lacks the metric %s", node.ID, want)
		}
		feature, err := node.Get(m.T.Context(), "/environments/production/ogc/collections/t5/items/1")
		m.Must(err)
		if body := string(feature.Body); !strings.Contains(body, "place 1") || strings.Contains(body, "phone") {
			m.T.Errorf("after its table got a column, %s serves %s", node.ID, body)
		}
	}
}

func (m *scenario) promoteStandby() {
	m.Must(m.Database.Stop())
	m.Database = m.standby
	m.SQL("SELECT pg_promote()")
	for _, node := range m.Nodes {
		harness.Eventually(m.T, harness.DeployWithin, func() error {
			response, err := node.Get(m.T.Context(), "/environments/production/ogc/collections/t4/items/1")
			if err == nil && response.Code != http.StatusOK {
				err = fmt.Errorf("%s answers %d", node.ID, response.Code)
			}
			return err
		})
	}
}
