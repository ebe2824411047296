//go:build system

package captures

import (
	"path/filepath"
	"strings"
	"testing"

	"github.com/jackc/pgx/v5"

	"github.com/honua-io/honua-gitops/test/lib/harness"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// I30.
func TestErasureFollowsTheRowsIntoViews(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`CALL fill('owners', 100); CALL fill('shops', 90); UPDATE owners SET name = '` + forgotten + `' WHERE id = 17;
		CREATE VIEW inner_view AS SELECT * FROM owners; CREATE VIEW citymap AS SELECT * FROM inner_view;
		CREATE MATERIALIZED VIEW stored AS SELECT * FROM inner_view;
		CREATE MATERIALIZED VIEW few AS SELECT * FROM owners WHERE id < 10`)
	for _, name := range []string{"owners", "shops", "citymap", "stored", "few"} {
		m.Define(name, "gis:"+name, named+", idColumn: id")
	}
	m.Start()
	old := filepath.Join(t.TempDir(), "backup")
	m.Honua(0, "", "cluster", "snapshot", "save", old)
	m.Define("owners", "gis:owners", named+", idColumn: id, enabled: false")
	m.Deploy("Take the owners offline")

	m.SQL("DELETE FROM owners WHERE id = 17")
	erase := []string{"capture", "erase", "owners", "-e", production, "--reason", "a request", "--approver", "ann"}
	out := m.CLI(erase...).Expect(t, 3).Out
	for _, want := range []string{"--all-tables.\n  production: gis:shops", "table gis:stored has the rows of a materialized view"} {
		if !strings.Contains(out, want) {
			t.Errorf("the output lacks %q:\n%s", want, out)
		}
	}
	m.serves("citymap", 99, "place 18")
	m.SQL("REFRESH MATERIALIZED VIEW stored; REFRESH MATERIALIZED VIEW few")
	m.Honua(0, "Earlier captures are deleted", erase...)
	m.Honua(3, "--confirm-refreshed", erase...)
	m.Honua(0, "gis:shops: unchanged", append(erase, "--confirm-refreshed", "--all-tables")...)
	if left := m.copies(); len(left) > 0 {
		t.Errorf("the name is still in %q", left)
	}

	m.Honua(0, "", "environment", "pause", "--all", "--reason", "or the newest commit would disable the layer again")
	m.StopReader("the restored version has no capture")
	m.Honua(0, "gis:owners has no capture", "cluster", "snapshot", "restore", old, "--without-captures", "--republish", "--yes", "--reason", "a drill")
	read := m.awaitTable("gis:owners", awaitsApproval).Waiting
	m.Honua(0, "", "capture", "approve", read.ID, "--approver", "ann", "--override", "--reason", "a drill")
	m.serves("owners", 99, "place 18")
}

// A capture must wait for approval if a change to database roles lets Honua see more rows, even though the views and
// the row-level security policies are unchanged. Each change in this test reveals only five rows, which is within the
// change limits, so the limits cannot be why the capture waits.
func TestChangedRolesAwaitApproval(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	for _, name := range []string{"below", "direct"} {
		m.SQL(strings.ReplaceAll(`CALL fill('NAME', 100); ALTER TABLE NAME ENABLE ROW LEVEL SECURITY;
			CREATE POLICY most ON NAME USING (id <= 95)`, "NAME", name))
	}
	m.SQL(`CREATE ROLE publisher; GRANT SELECT ON below TO publisher; CREATE VIEW shown AS SELECT * FROM below;
		ALTER VIEW shown OWNER TO publisher; CREATE ROLE staff; CREATE POLICY staff ON direct TO staff USING (true);
		CREATE ROLE unrelated`)
	m.Define("shown", "gis:shown", named+", idColumn: id")
	m.Define("direct", "gis:direct", named)
	m.Start()

	m.SQL("GRANT unrelated TO honua; ALTER ROLE publisher CREATEDB")
	m.take("shown", "Unchanged")
	m.take("direct", "Unchanged")
	m.SQL("ALTER ROLE publisher BYPASSRLS; GRANT staff TO honua")
	for _, name := range []string{"shown", "direct"} {
		m.wantReason(name, "row-level security")
		m.serves(name, 95, "place 95")
	}
}

func TestLoadBelowAMaterializedViewHoldsNoCapture(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('staging', 100); CREATE MATERIALIZED VIEW shown AS SELECT * FROM staging")
	m.Define("shown", "gis:shown", named+", idColumn: id")
	m.Start()
	whileLoading := func(do func()) {
		loader, err := pgx.Connect(t.Context(), m.Database.URL(postgres.Admin, postgres.AdminPassword, "postgres"))
		m.Must(err)
		defer loader.Close(t.Context())
		_, err = loader.Exec(t.Context(), "BEGIN; TRUNCATE staging")
		m.Must(err)
		do()
	}
	const recreate = "DROP MATERIALIZED VIEW shown; CREATE MATERIALIZED VIEW shown AS SELECT * FROM staging"

	m.SQL(recreate)
	whileLoading(func() { m.take("shown", "Unchanged") })
	m.take("shown", "Unchanged")
	m.SQL("CALL fill('staging', 101); REFRESH MATERIALIZED VIEW shown")
	whileLoading(func() { m.take("shown", "Published") })
	m.SQL(recreate + " WHERE id > 1")
	whileLoading(func() { m.wantReason("shown", "the views or the row-level security") })
}

func TestPlanThatTurnsCaptureOnWarnsOfForeignKeys(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL(`CALL fill('parcels', 10); CALL fill('addresses', 10); CALL fill('trees', 10); CREATE TABLE species (id integer PRIMARY KEY);
		ALTER TABLE addresses ADD parcel integer REFERENCES parcels; CREATE VIEW open_parcels AS SELECT * FROM parcels;
		ALTER TABLE trees ADD species integer REFERENCES species, ADD parent integer REFERENCES trees`)
	m.sources(`"gis"`, `null`)
	for layer, table := range map[string]string{"lots": "open_parcels", "addresses": "addresses", "trees": "trees"} {
		m.Define(layer, "gis:"+table, named+", idColumn: id")
	}
	m.Start()
	m.sources(`"gis"`, `{}`)
	m.Deploy("Capture the tables")
	id := m.AwaitSettled(production).GetActiveDeploymentId()
	plan := m.CLI("deployment", "plan", "-e", production, "--id", id).Expect(t, 0).Out
	if strings.Count(plan, "foreign key") != 1 || !strings.Contains(plan, "its table has a foreign key to that of lots") {
		t.Errorf("the plan is:\n%s", plan)
	}
}

// I30.
func TestPlanOfARollbackCountsTheRowsThatReturn(t *testing.T) {
	t.Parallel()
	m := newScenario(t, harness.Options{Nodes: 1})
	m.SQL("CALL fill('places', 100); CALL fill('shops', 40)")
	const open = `, filter: "status = 'open'"`
	m.Define("places", "gis:places", "properties: [{name: name, type: string}, {name: owner, type: string}]"+open)
	m.Define("shops", "gis:shops", named)
	m.Start()
	m.Define("places", "gis:places", named+open)
	m.Define("shops", "gis:shops", named+", enabled: false")
	m.Deploy("Hide the owners and the shops")
	m.SQL("UPDATE places SET status = 'confidential' WHERE id < 3; DELETE FROM shops WHERE id = 1")
	m.take("places", "Published")

	rollback := []string{"deployment", "rollback", "-e", production, "--reason", "a mistake"}
	m.Honua(0, "layer places gets back 2 features", append(rollback, "--dry-run")...)
	m.Honua(0, "layer shops gets back 40 features", append(rollback, "--dry-run")...)
	m.Honua(0, "", append(rollback, "--republish")...)
	m.awaitServes("places", 98, "owner-")
	m.awaitServes("shops", 39, "place 2")
}
