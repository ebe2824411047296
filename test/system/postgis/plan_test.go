//go:build system

package postgis

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/change/compare"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/serving/postgis"
	"github.com/honua-io/honua-gitops/internal/serving/registry"
	"github.com/honua-io/honua-gitops/test/lib/postgres"
)

// homesSchema has 1,000 homes in UTM, of which every second one is confidential.
const homesSchema = `
ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO ` + reader + `;
CREATE TABLE homes (id integer PRIMARY KEY, name text, status text, phone text, geom geometry(Point, 25832), door geometry(Point, 25832));
INSERT INTO homes SELECT i, 'home ' || i, CASE i % 2 WHEN 0 THEN 'open' ELSE 'confidential' END, nullif(i, 4) || '-555', p, p
  FROM generate_series(1, 1000) i, ST_SetSRID(ST_Point(500000 + i % 50 * 100, 5600000 + i), 25832) p;
CREATE INDEX ON homes USING gist (geom);
ANALYZE homes`

const listsName = `"properties": [{"name": "name", "type": "string"}]`

// homesLayer returns the definition of a layer with further keys.
func homesLayer(id, table string, keys ...string) string {
	const format = `{"id": %q, "title": "Homes", "datasource": "db", "table": %q, "geometryColumn": "geom", "geometryType": "Point", "srid": 25832`
	return strings.Join(append([]string{fmt.Sprintf(format, id, table)}, keys...), ", ") + "}"
}

func parseLayers(t testing.TB, connection string, layers ...string) *model.Model {
	t.Helper()
	parsed := parser.ParseWith(model.NewestDialect, "production", []parser.File{
		{Path: parser.MetadataPath("production"), Content: []byte(`{"services": [{"id": "s", "title": "S", "layers": [` + strings.Join(layers, ",") + `]}]}`)},
		{Path: parser.DataSourcesPath("production"), Content: []byte(`{"datasources": [{"id": "db", "type": "PostgreSQL", "connectionString": "` + connection + `"}]}`)},
	}, nil)

	if parsed.Model == nil {
		t.Fatal(parsed.Problems)
	}
	return parsed.Model
}

// planner makes plans as a leader does that serves some layers.
type planner struct {
	compare.Comparer

	t       *testing.T
	served  *registry.Catalog
	signs   planning.SignRules
	earlier plans.Plan
}

func newPlanner(t *testing.T, connection string, layers ...string) *planner {
	t.Helper()
	quiet := slog.New(slog.DiscardHandler)
	driver, err := postgis.New(postgis.Config{Logger: quiet})
	if err != nil {
		t.Fatal(err)
	}
	p := &planner{t: t}
	p.Registry, err = registry.New(registry.Config{
		Drivers: map[string]registry.Driver{model.TypePostgreSQL: driver}, ReadFile: os.ReadFile, Logger: quiet,
		LookupEnv: func(name string) (string, bool) {
			if name != "DB" {
				t.Errorf("the connection %s is opened, although it is not in use", name)
			}
			return connection, true
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = p.Registry.Close(context.WithoutCancel(t.Context())) })
	var problems []model.Problem
	p.served, problems = p.Registry.Build(t.Context(), registry.BuildInput{
		Environment: "production", Model: parseLayers(t, "${DB}", layers...), Checks: registry.Strict,
	})
	if p.served == nil {
		t.Fatal(problems)
	}
	p.Registry.Swap("production", p.served)
	return p
}

func (p *planner) plan(layers ...string) plans.Plan {
	return p.planFor(parseLayers(p.t, "${DB}", layers...))
}

func (p *planner) planFor(next *model.Model) plans.Plan {
	plan, problems := planning.Make(planning.Request{
		Environment: "production", Signs: p.signs,
		Before: planning.Version{Model: p.served.Model()}, After: planning.Version{Model: next},
		Compare: func(before, after *model.Model) []plans.LayerData {
			data := p.Models(p.t.Context(), before, after, nil)
			p.earlier.KeepTableSigns(data)
			return data
		},
	})
	if len(problems) > 0 {
		p.t.Fatalf("rows must not fail a commit: %v", problems)
	}
	return plan
}

// planText returns all that a plan says, without times.
func planText(t *testing.T, plan plans.Plan) string {
	t.Helper()
	encoded, err := json.Marshal(plan)
	if err != nil {
		t.Fatal(err)
	}
	text := strings.ReplaceAll(string(encoded), `\"`, `"`)
	for _, line := range plan.Modified {
		text += "\n" + line.Summary()
	}
	return regexp.MustCompile(`\d{4}-\d\d-\d\d[T ][\d:]+`).ReplaceAllString(text, "TIME")
}

func expectInPlan(t *testing.T, plan plans.Plan, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if text := planText(t, plan); !strings.Contains(text, part) {
			t.Errorf("no %q in %s", part, text)
		}
	}
}

func raisedSigns(plan plans.Plan) string {
	var codes []string
	for _, reason := range plan.Reasons {
		if slices.Contains(model.SignCodes(), reason.Code) {
			codes = append(codes, reason.Code)
		}
	}
	return strings.Join(codes, " ")
}

const copyHomes = "DROP TABLE IF EXISTS next; CREATE TABLE next (LIKE homes INCLUDING ALL); INSERT INTO next TABLE homes; "

func TestPlanTellsGoodTablesFromBrokenOnes(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "plans", homesSchema)
	for _, connection := range []string{d.connection(), startPooler(t, d, "transaction", "")} {
		p := newPlanner(t, connection, homesLayer("homes", "homes"))
		for _, test := range []struct{ damage, signs, says string }{
			{"", "", "1,000 features before, 1,000 after; counted at TIME UTC"},
			{"DELETE FROM next WHERE id > 950", "", "with the column geom (exists already)"},
			{"DELETE FROM next WHERE id > 400", "count-dropped", "from 1,000 features to 400"},
			{"TRUNCATE next", "count-dropped", "0 after"},
			{"UPDATE next SET geom = ST_Translate(geom, 0, 430000)", "outliers", "the extent moves by 430 km"},
			{"UPDATE next SET geom = ST_Translate(geom, 0, 140000) WHERE id = 1000", "outliers", "up to 140 km outside"},
			{"UPDATE next SET geom = ST_SetSRID(ST_Transform(geom, 4326), 25832)", "outliers", "ST_SetSRID declares"},
			{"UPDATE next SET geom = NULL, name = NULL WHERE id % 3 > 0", "column-emptied", "lost in the geometry, name"},
			{"ALTER TABLE next ADD owner text", "", "publishes the column owner"},
			{"DROP INDEX next_geom_idx", "", `CREATE INDEX ON "public"."next" USING gist ("geom")`},
			{"DROP TABLE next", "", `with the column geom"]`},
		} {
			d.run(copyHomes + test.damage)
			plan := p.plan(homesLayer("homes", "next"))
			expectInPlan(t, plan, test.says)
			if got := raisedSigns(plan); got != test.signs {
				t.Errorf("%s: the signs are %q, want %q", test.damage, got, test.signs)
			}
			if position := regexp.MustCompile(`50\.5|56\d{5}|5\.6\d*e`).FindString(planText(t, plan)); position != "" {
				t.Errorf("%s: the plan has the position %s", test.damage, position)
			}
		}
		expectInPlan(t, p.planFor(parseLayers(t, "${OTHER}", homesLayer("homes", "homes"))), "not compared: its connection is not in use")

		d.run(copyHomes + "TRUNCATE next; ALTER TABLE next DROP id, ADD PRIMARY KEY (phone)")
		added := p.plan(homesLayer("homes", "homes"), homesLayer("new", "next"))
		expectInPlan(t, added, "ids from phone", "the layer is empty")
	}
}

// Approvals are reset if a later plan has an entry in Risks that the earlier one lacked.
func TestCountsLocksAndTimeoutsChangeNoRisk(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "replans", homesSchema)
	const check = `"checks": [{"count": {"min": 900}, "severity": "warning"}]`
	p := newPlanner(t, d.connection(), homesLayer("homes", "homes", check))
	d.run(copyHomes + "DELETE FROM next WHERE id > 400; UPDATE next SET name = NULL; ALTER TABLE next ADD owner text")
	approved := p.plan(homesLayer("homes", "next", check))
	expectInPlan(t, approved, "count-dropped", "column-emptied", "check-failed")
	p.earlier = approved
	replan := func(says string) {
		t.Helper()
		p.earlier = p.plan(homesLayer("homes", "next", check))
		expectInPlan(t, p.earlier, says)
		if !slices.Equal(p.earlier.Risks, approved.Risks) {
			t.Errorf("%s: the risks are %q, and were %q", says, p.earlier.Risks, approved.Risks)
		}
	}
	d.run("DELETE FROM next WHERE id > 300; ANALYZE next")
	replan("300 after; counted")
	commit := d.server.Begin(t, d.name, "LOCK next")
	replan("not compared: the table is locked")
	commit()
	p.MaxScanTime = time.Nanosecond
	replan("1,000 features before, 300 after; estimated")

	d.run("CREATE VIEW report AS TABLE homes") // a view has no statistics
	expectInPlan(t, p.plan(homesLayer("homes", "report", `"idColumn": "id"`)),
		"not compared: the table is too slow to read")
}

// Two databases differ only in what the public cannot see, so no commit may get different plans from them.
func TestUnapprovedCommitLearnsNothingHidden(t *testing.T) {
	server := postgres.ForTest(t)
	one := newDatabase(t, server, "one", homesSchema)
	other := newDatabase(t, server, "other", homesSchema+`;
UPDATE homes h SET phone = o.phone, door = o.door FROM homes o WHERE o.id = 1001 - h.id;
UPDATE homes SET phone = '2-555' WHERE id IN (10, 12, 13);
UPDATE homes SET name = 'shelter', status = 'secret' WHERE status <> 'open'`)
	filter := func(text string) string { return `"filter": "` + text + `"` }
	every := func(text string) string { return `"checks": [{"every": "` + text + `", "severity": "warning"}]` }
	open := filter("status = 'open'")
	const listsPhone = `"properties": [{"name": "phone", "type": "string"}]`
	attempts := [][]string{
		{listsName, filter("status = 'open' AND phone = '2-555'")},
		{listsPhone, filter("status = 'open' AND phone = '2-555'")},
		{filter("status = 'open' AND phone = '2-555'")},
		{listsPhone, filter("status = 'open' AND name = 'home 4'")},
		{listsName, filter("status = 'open' OR name = 'shelter'")},
		{listsName, filter("name = 'shelter'")},
		{listsName, filter("status = 'secret'"), `"access": "private"`},
		{listsName, open, every("phone <> '2-555'")},
		{listsPhone, every("phone <> '2-555'")},
		{listsName, open, every("name <> 'shelter'")},
		{listsName, open, `"checks": [{"unique": "phone"}]`},
		{listsPhone, open, `"idColumn": "phone"`},
	}
	for _, active := range []string{homesLayer("homes", "homes", listsName, open), homesLayer("homes", "homes", `"access": "private"`)} {
		a := newPlanner(t, one.connection(), active)
		b := newPlanner(t, other.connection(), active)
		for _, keys := range attempts {
			for _, commit := range [][]string{
				{homesLayer("homes", "homes", keys...)},
				{homesLayer("homes", "public.homes", keys...)},
				{strings.Replace(homesLayer("homes", "homes", keys...), `"geom"`, `"door"`, 1)},
				{active, homesLayer("probe", "homes", keys...)},
			} {
				first := planText(t, a.plan(commit...))
				second := planText(t, b.plan(commit...))
				if first != second {
					t.Errorf("%s tells the databases apart:\n%s\n%s", commit, first, second)
				}
			}
		}
	}

	filtered := newPlanner(t, one.connection(), homesLayer("homes", "homes", listsName, open))
	expectInPlan(t, filtered.plan(homesLayer("homes", "homes", attempts[0]...)), "1,000 rows before, 1,000 after; counted in the whole table")
	expectInPlan(t, filtered.plan(homesLayer("homes", "homes", listsName, filter("status = 'open' AND name = 'home 4'"))), "500 features before, 1 after")
	whole := newPlanner(t, one.connection(), homesLayer("homes", "homes", listsName))
	expectInPlan(t, whole.plan(homesLayer("homes", "homes", listsName, every("name <> 'home 4'"))), "fails in 1 of 1,000 rows")
	hidden := whole.plan(homesLayer("homes", "homes", listsName, every("phone <> '2-555'")))
	expectInPlan(t, hidden, `"code":"layer-check-on-hidden-data","risk":"High"`)
	if text := planText(t, hidden); strings.Contains(text, "fails") {
		t.Errorf("a check on a hidden column has run: %s", text)
	}
}

func TestChecksReadAllRowsAndColumns(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "checks", homesSchema+`;
UPDATE homes SET phone = NULL WHERE id = 6; UPDATE homes SET phone = '1-555' WHERE id = 3; UPDATE homes SET geom = NULL WHERE id = 5;
UPDATE homes SET geom = ST_Translate(geom, 0, 200000) WHERE id = 7`)
	for check, want := range map[string]string{
		`"count": {"min": 1000}`:                                "",
		`"count": {"max": 999}`:                                 "fails with 1,000 rows",
		`"every": "phone <> '1-555'"`:                           "fails in 4 of 1,000 rows",
		`"every": "NOT (phone = '1-555')"`:                      "fails in 4 of 1,000 rows",
		`"every": "name <> 'x''); DROP TABLE homes; --'"`:       "",
		`"every": "geometry IS NOT NULL"`:                       "fails in 1 of",
		`"every": "S_INTERSECTS(geom, BBOX(8.9, 50, 9.1, 51))"`: "fails in 2 of",
		`"every": "fone IS NULL"`:                               "cannot be evaluated",
		`"unique": "phone"`:                                     "fails in 2 of 1,000 rows",
		`"unique": ["phone", "name"]`:                           "",
		`"unique": "fone"`:                                      `there is no column "fone"`,
	} {
		p := newPlanner(t, d.connection(), homesLayer("homes", "homes", listsName, `"filter": "status = 'open'"`, `"checks": [{`+check+`}]`))
		problems := compare.ValidateTables(t.Context(), p.served)
		if (len(problems) == 0) != (want == "") || !strings.Contains(fmt.Sprint(problems), want) {
			t.Errorf("%s: got %v, want %q", check, problems, want)
		}
	}
}

func TestCheckOnGeometryOrPrimaryKeyRunsInThePlan(t *testing.T) {
	d := newDatabase(t, postgres.ForTest(t), "aliases", homesSchema+"; UPDATE homes SET geom = NULL WHERE id <= 3")
	p := newPlanner(t, d.connection(), homesLayer("homes", "homes", listsName))
	planWith := func(condition string) plans.Plan {
		return p.plan(homesLayer("homes", "homes", listsName, `"checks": [{"every": "`+condition+`"}]`))
	}
	for _, condition := range []string{"geometry IS NOT NULL AND name <> ''", "geom IS NOT NULL", "id > 3"} {
		plan := planWith(condition)
		expectInPlan(t, plan, "fails in 3 of 1,000 rows")
		if plan.Risk != model.RiskLow {
			t.Errorf("%s: the risk is %v, for %q", condition, plan.Risk, plan.Risks)
		}
	}

	d.run("ALTER TABLE homes RENAME phone TO geometry")
	p = newPlanner(t, d.connection(), homesLayer("homes", "homes", listsName))
	hidden := planWith("geometry IS NOT NULL")
	expectInPlan(t, hidden, `"code":"layer-check-on-hidden-data","risk":"High"`)
	if text := planText(t, hidden); strings.Contains(text, "fails") {
		t.Errorf("a check on the hidden column geometry has run: %s", text)
	}
}
