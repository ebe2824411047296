//go:build system

package captures

import (
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/view"
	"github.com/honua-io/honua-gitops/test/lib/harness"
)

// wantReason expects a capture to wait for a reason.
func (m *scenario) wantReason(layer, reason string) *view.Capture {
	m.T.Helper()
	c := m.take(layer, "AwaitingApproval")
	if !slices.ContainsFunc(c.Reasons, func(text string) bool { return strings.Contains(text, reason) }) {
		m.T.Errorf("%s waits because of %q, want %q", layer, c.Reasons, reason)
	}
	return c
}

// newScenarioWithReview returns a scenario in which a High risk commit, such as one that raises a limit, needs approval.
func newScenarioWithReview(t *testing.T) *scenario {
	policy := unattended()
	policy["MinimumRiskLevelForApproval"] = "High"
	return newScenario(t, harness.Options{
		Nodes: 1, Environments: []string{production}, Policies: map[string]harness.Section{production: policy},
	})
}

// I29: the configuration that one review prints is enough for a table that keeps shrinking and growing.
func TestPrintedConfigurationLetsATableFluctuate(t *testing.T) {
	t.Parallel()
	m := newScenarioWithReview(t)
	m.SQL("CALL fill('works', 300)")
	m.Define("works", "gis:works", named)
	m.Start()

	m.SQL("DELETE FROM works WHERE id > 100")
	review := m.CLI("capture", "show", m.wantReason("works", "the layer loses 200 of 300 features; the limit is 5 %").ID).Expect(t, 0).Out
	printed := func(key string) string { return regexp.MustCompile(key + `: .*`).FindString(review) }
	m.Define("works", "gis:works", named+", "+printed("changeLimits"))
	commit := m.Repo.Commit("Let the roadworks fluctuate")
	m.Honua(0, "", "environment", "sync", production)
	m.Honua(0, "the change limits rise: removed from 5 % to 75 %", "deployment", "plan", "-e", production)
	m.Honua(0, "", "deployment", "approve", "-e", production, "--commit", commit, "--approver", "ann")
	m.awaitServes("works", 100, "place 100")

	for _, rows := range []int{300, 100, 290, 105} {
		m.SQL(fmt.Sprintf("TRUNCATE works; CALL fill('works', %d)", rows))
		m.take("works", "Published")
	}
	m.SQL("DELETE FROM works WHERE id > 10")
	m.wantReason("works", "the limit is 75 %")
	history := m.CLI("capture", "list", "works", "-e", production).Expect(t, 0).Out
	for _, line := range []string{`limits +75% +220 +20% +20%`, ` 95 \(90.5%\) ! +0 +0 +0`, ` 0 +190 \(190.0%\) +0 +0`} {
		if !regexp.MustCompile(line).MatchString(history) {
			t.Errorf("no line %q in\n%s", line, history)
		}
	}
}

// I29: the default change limits do not suit a feed (a layer whose features are replaced all the time). For such a
// layer, `honua capture list` suggests changeLimits.bounds: a range for the feature count, and a bounding box. The
// suggested bounds must let normal loads through, and hold back a damaged one.
func TestListedBoundsFitAFeed(t *testing.T) {
	t.Parallel()
	m := newScenarioWithReview(t)
	m.SQL("CALL fill('outages', 40)")
	m.Define("outages", "gis:outages", named)
	m.Start()
	list := func() string { return m.CLI("capture", "list", "outages", "-e", production).Expect(t, 0).Out }

	m.SQL("TRUNCATE outages; CALL fill('outages', 130); DELETE FROM outages WHERE id <= 30")
	held := m.wantReason("outages", "the layer loses 30 of 40 features")
	m.Honua(0, "", "capture", "approve", held.ID, "--approver", "ann")
	m.awaitServes("outages", 100, "place 31")
	m.Honua(0, `max: 200`, "capture", "show", held.ID, "-o", "json")
	m.Define("outages", "gis:outages", named+", "+regexp.MustCompile(`changeLimits: .*`).FindString(list()))
	commit := m.Repo.Commit("Let the outages come and go")
	m.Honua(0, "", "environment", "sync", production)
	m.Honua(0, "bounds replace the default limits", "deployment", "plan", "-e", production)
	m.Honua(0, "", "deployment", "approve", "-e", production, "--commit", commit, "--approver", "ann")

	m.SQL("TRUNCATE outages; CALL fill('outages', 20)")
	m.take("outages", "Published")
	m.SQL("UPDATE outages SET geom = NULL WHERE id = 1")
	m.wantReason("outages", "the layer has 19 features with a geometry; bounds.min is 20")
	history := list()
	for _, line := range []string{`limits +any +any +any +any +20 to 200 in \[`, `20 \(19 with a geometry\) ! min`} {
		if !regexp.MustCompile(line).MatchString(history) {
			t.Errorf("no line %q in\n%s", line, history)
		}
	}
}

// One row is hidden, so that no limit notices when it appears.
func TestChangedDefinitionWaits(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	const setUp = `DROP TABLE IF EXISTS NAME_rows CASCADE; CALL fill('NAME_rows', 100); UPDATE NAME_rows SET status = 'secret' WHERE id = 1;
		ALTER TABLE NAME_rows ENABLE ROW LEVEL SECURITY; CREATE POLICY %s ON NAME_rows TO honua USING (status = 'open');
		CREATE VIEW NAME_inner WITH (security_invoker) AS SELECT * FROM NAME_rows WHERE id > 0;
		CREATE VIEW NAME WITH (security_invoker = %s) AS SELECT * FROM NAME_inner`
	changes := map[string]string{
		"outer_view":  "CREATE OR REPLACE VIEW NAME WITH (security_invoker) AS SELECT * FROM NAME_inner WHERE id <> 7",
		"inner_view":  "CREATE OR REPLACE VIEW NAME_inner WITH (security_invoker) AS SELECT * FROM NAME_rows",
		"no_security": "ALTER TABLE NAME_rows DISABLE ROW LEVEL SECURITY",
		"wider":       "ALTER POLICY first ON NAME_rows USING (true)",
		"second":      "CREATE POLICY everything ON NAME_rows USING (true)",
		"as_owner":    "ALTER VIEW NAME_inner RESET (security_invoker)",
		"expected":    "ALTER TABLE NAME_rows DISABLE ROW LEVEL SECURITY",
		"recreated":   fmt.Sprintf(setUp, "renamed", "on") + "; CREATE POLICY writes ON NAME_rows FOR INSERT WITH CHECK (true)",
	}
	for name := range changes {
		m.SQL(strings.ReplaceAll(fmt.Sprintf(setUp, "first", "true"), "NAME", name))
		m.Define(name, "gis:"+name, named+", idColumn: id")
	}
	m.Define("expected", "gis:expected", named+", idColumn: id, expectedChanges: [definition-changed]")
	m.Start()
	for name, change := range changes {
		m.SQL(strings.ReplaceAll(change, "NAME", name))
		switch name {
		case "expected":
			m.take(name, "Published")
		case "recreated":
			m.take(name, "Unchanged")
		default:
			m.wantReason(name, "the views or the row-level security that select the rows have changed")
			m.serves(name, 99, "place 2")
		}
	}
}

// The capture that a commit needs hides nothing from the review that the commit did not ask for.
func TestUnlistedNewColumnIsNeverTheCommitsOwnChange(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('homes', 50)")
	m.Define("homes", "gis:homes", `filter: "id > 25"`)
	m.Start()
	m.SQL("ALTER TABLE homes ADD phone text DEFAULT 'private'")
	m.Define("homes", "gis:homes", "idColumn: id")
	m.Repo.Commit("Show all homes")
	m.Honua(0, "", "environment", "sync", production, "--async")
	if got := m.awaitTable("gis:homes", awaitsApproval).Waiting.Reasons; !slices.Equal(got, []string{"homes: publishes the column phone"}) {
		t.Errorf("the capture waits because of %q", got)
	}
}

func TestLayerAddPrefersAStableColumnToARowNumber(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`DO $$ DECLARE name text; BEGIN FOREACH name IN ARRAY '{wells, pumps, taps, springs}'::text[] LOOP CALL fill(name, 1200); END LOOP; END $$;
		ALTER TABLE wells RENAME id TO ogc_fid; ALTER TABLE wells ADD well_id text; UPDATE wells SET well_id = 'W' || ogc_fid * 7;
		ALTER TABLE pumps RENAME id TO gid; ALTER TABLE pumps ADD pump_id text; UPDATE pumps SET pump_id = 'P' || least(gid, 1199);
		DELETE FROM taps WHERE id % 3 = 0;
		ALTER TABLE springs RENAME id TO ogc_fid; ALTER TABLE springs ADD spring_id text; UPDATE springs SET spring_id = 'S' || ogc_fid`)
	for _, test := range []struct {
		table, want string
		flags       []string
	}{
		{table: "wells", want: "well_id"},
		{table: "pumps", want: "gid"}, // the last value of pump_id repeats
		{table: "taps", want: "id"},
		{table: "springs", want: "ogc_fid", flags: []string{"--column", "name"}}, // ids are public
	} {
		args := append([]string{"layer", "add", "--dir", m.Repo.Dir, "-e", production, "--datasource", "gis", "--table", test.table}, test.flags...)
		r := m.CLI(args...).Expect(t, 0)
		layer, err := os.ReadFile(filepath.Join(m.Repo.Dir, "environments/production/layers", test.table+".yaml"))
		m.Must(err)
		if !regexp.MustCompile(`idColumn: "?` + test.want + `\b`).Match(layer) {
			t.Errorf("%s: %s%s%s", test.table, r.Out, r.Err, layer)
		}
	}
}
