package compare

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/parser"
)

// I5: a deployment stores a hash of each entry of Plan.Risks, so the entries must keep their wording.
func TestRisksKeepTheirReleasedWording(t *testing.T) {
	var got []string
	for _, plan := range slices.Concat(configurationPlans(t), exportPlans(t), summaryPlans()) {
		got = append(got, plan.Risks...)
	}
	slices.Sort(got)
	got = slices.Compact(got)

	golden, err := os.ReadFile("testdata/risks.golden")
	if err != nil {
		t.Fatal(err)
	}
	explanation, want, _ := strings.Cut(strings.TrimSpace(string(golden)), "\n\n")
	if diff := cmp.Diff(strings.Split(want, "\n"), got); diff != "" {
		t.Errorf("%s\n(-want +got):\n%s", explanation, diff)
	}
}

const pinnedMetadata = `
datasources:
  - {id: db, type: PostgreSQL, connectionString: "${A}"}
  - {id: other, type: PostgreSQL, connectionString: "${B}"}
  - {id: file, type: CSV, path: /a.csv, delimiter: ";"}
services:
  - id: city
    title: City
    layers:
      - {id: stops, title: T, datasource: file}
      - {id: roads, title: T, datasource: db, table: roads, GEOMETRY, filter: "open = 1", properties: [{name: name, type: string}]}
      # city
  - id: staff
    title: Staff
    layers:
      - {id: homes, title: T, datasource: db, table: homes, GEOMETRY, access: private}
`

// configurationPlans returns the plans for edits of pinnedMetadata, and for their reverts.
func configurationPlans(t *testing.T) (all []plans.Plan) {
	parse := func(metadata, settings string) *model.Model {
		metadata = strings.ReplaceAll(metadata, "GEOMETRY", "geometryColumn: geom, geometryType: Point, srid: 4326")
		parsed := parser.ParseWith(model.NewestDialect, "production", []parser.File{
			{Path: "environments/production/metadata.yaml", Content: []byte(metadata)},
			{Path: "environments/production/appsettings.json", Content: []byte(settings)},
		}, []model.DataFile{{Path: "a.csv", SHA256: "1", Size: 1}})
		if parsed.Model == nil {
			t.Fatal(parsed.Problems)
		}
		return parsed.Model
	}
	const copied = "- {id: copy, title: T, datasource: db, GEOMETRY, "
	const listed = "properties: [{name: name, type: string}]"
	base := parse(pinnedMetadata, `{"Ogc": {"MaxLimit": 500}}`)
	versions := []*model.Model{
		parse("services: []", "{}"),
		parse(pinnedMetadata, `{"Ogc": {"MaxLimit": 600}}`),
	}
	for _, replacements := range [][]string{
		{"services:", "custom: 1\nservices:"},
		{"id: city", "id: City"},
		{"id: staff", "id: office"},
		{"title: City", "title: City\n    license: CC0-1.0\n    access: private\n    custom: 1"},
		{`\$\{A\}"`, `$${C}", custom: 1`},
		{`PostgreSQL, connectionString: "\$\{B\}"`, "GeoPackage, connectionString: b.gpkg"},
		{`";"`, `"|"`},
		{"id: roads", "id: Roads, license: CC0-1.0, custom: 1"},
		{"db, table: roads, GEOMETRY", "other, table: ways, geometryColumn: shape, geometryType: Polygon, srid: 3857, idColumn: name"},
		{`filter: "open = 1", `, ""},
		{"open = 1", "open = 1 AND owner = 2"},
		{"type: string", "type: integer"},
		{"name: name", "name: label"},
		{`, properties: .*\]`, ""},
		{"id: stops", "id: stops, " + listed},
		{"id: stops", `id: stops, expectedChanges: [outliers], checks: [{unique: [a]}, {count: {min: 1}}, {every: "a > 1"}]`},
		{"id: homes", "id: houses", ", access: private", ""},
		{"# city", copied + "table: roads}"},
		{"# city", copied + `table: roads, filter: "open = 1"}`},
		{"# city", copied + "table: homes}"},
		{"# city", copied + "table: homes, " + listed + "}"},
		{"# city", copied + "table: homes, access: private}"},
	} {
		versions = append(versions, parse(edit(pinnedMetadata, replacements...), `{"Ogc": {"MaxLimit": 500}}`))
	}
	var removed *model.Model // only its restrictions remain
	for _, version := range versions {
		all = append(all, plans.Diff(base, version), plans.Diff(version, base))
		for _, dialect := range []model.Dialect{model.Dialect(4), model.Dialect(5)} {
			all = append(all, plans.Diff(removed.Restricted(base.RestrictionsIn(dialect)), version))
		}
	}
	return all
}

// exportPlans returns the plans for broken exports.
func exportPlans(t *testing.T) (all []plans.Plan) {
	add := func(c *Comparer, layer model.Layer, before, after string) {
		files := store{}
		plan, _ := planOf(t, c, files, between(files.model(layer, before), files.model(layer, after)))
		all = append(all, plan)
	}
	const name = `"name":"home %[1]d"`
	twenty := homes(20, nil)
	for _, after := range []string{
		homes(5, nil),
		homes(20, first(1, toOrigin)),
		homes(20, first(2, north(200_000))),
		homes(20, first(20, north(50))),
		homes(40, repeating(20, name)),
		homes(20, named("MÃ¼ller")),
		homes(20, func(n int, r *row) { r.properties = fmt.Sprintf(name, 19-n) }),
		edit(twenty, `home \d+`, "home"),
		edit(twenty, `"home \d+"`, "null"),
		edit(twenty, `"name"`, `"label"`),
		edit(twenty, `"name"`, `"owner":1,"name"`),
	} {
		add(&Comparer{}, model.Layer{}, twenty, after)
	}
	add(&Comparer{}, model.Layer{}, homes(21, repeating(20, name)), homes(40, repeating(20, name)))
	add(&Comparer{MaxFeatures: 5}, model.Layer{}, twenty, homes(21, nil))
	add(&Comparer{}, model.Layer{Filter: "name NOT LIKE 'home 1%'"}, twenty, edit(twenty, "home 1", "Home 1"))
	for _, check := range []model.Check{atLeast(21), {Unique: []string{"name"}}, {Every: "name <> 'home 1'"}} {
		check.Severity = model.Warning
		add(&Comparer{}, checking(check), twenty, homes(20, named("home 1")))
	}
	return all
}

// summaryPlans returns the plans for a changed policy, and for comparisons of which only the totals are known.
func summaryPlans() (all []plans.Plan) {
	before := 2000
	after := 500
	for _, data := range []plans.LayerData{
		{Failure: "out of memory", Replaced: true, Change: datachange.Summary{Risk: model.RiskHigh}},
		{Change: datachange.Summary{Before: &before, Compared: true, LostGeometry: 1500, Risk: model.RiskHigh}},
		{Change: datachange.Summary{Before: &before, Displaced: 1500, Distance: 900, Replaced: 1500, Incomplete: true}},
		{Change: datachange.Summary{
			Before: &before, After: &after, Risk: model.RiskHigh,
			Columns: &datachange.ColumnChanges{}, ExtentBefore: []float64{1, 2, 3, 4},
		}},
	} {
		data.Layer = &model.Layer{ID: "wells"}
		var plan plans.Plan
		plan.AddData([]plans.LayerData{data})
		all = append(all, plan)
	}
	var policy plans.Plan
	policy.AddPolicy("production", "", nil)
	policy.AddPolicy("production", "", []plans.FieldChange{{Field: "source", Before: "settings", After: "repository"}})
	policy.AddPolicyValues("production", "", []plans.FieldChange{{Field: "minimumApprovers", Before: "2", After: "1"}})
	return append(all, policy)
}
