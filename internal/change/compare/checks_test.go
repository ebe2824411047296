package compare

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func checking(checks ...model.Check) model.Layer {
	for i := range checks {
		checks[i].Pos = model.Position{File: "metadata.yaml", Line: 10 + i, Column: 7}
	}
	return model.Layer{Checks: checks}
}

func atLeast(count int) model.Check { return model.Check{Count: &model.CountRange{Min: &count}} }

// Checks read hidden rows and columns too, and their failures have counts and row numbers, but no value.
func TestChecks(t *testing.T) {
	const stops = "stop_id,name,status,lat,lon\n" +
		"S1,Dam,open,51.9,4.4\nS2,,open,51.9,4.5\nS3,\"Two\nlines\",,51.9,4.6\nS2,Mill,closed,0,0\n,Quay,gone,51.9,4.3\n,Quay,open,,\nS7,Dam,open,51.9,4.3\n"
	for _, test := range []struct {
		check model.Check
		want  string
	}{
		{model.Check{Every: "nme IS NULL"}, `the check "every: nme IS NULL" cannot be evaluated: at character 1: there is no property "nme"`},
		{model.Check{Every: "name IS NOT NULL"}, `the check "every: name IS NOT NULL" fails in 1 of 7 rows: line 3 of data/trees.csv`},
		{model.Check{Every: "status IN ('open', 'closed')", Message: "A known status"}, `the check "A known status" fails in 2 of 7 rows: lines 4, 7 of data/trees.csv`},
		{model.Check{Every: "S_INTERSECTS(geometry, BBOX(4.2, 51.8, 4.7, 52.0))", Message: "m"}, `the check "m" fails in 2 of 7 rows: lines 6, 8 of data/trees.csv`},
		{model.Check{Every: "name = 'x'", Message: "m"}, `the check "m" fails in 7 of 7 rows: lines 2, 3, 4, 6, 7 of data/trees.csv, and 2 more`},
		{model.Check{Every: "status IS NULL OR status <> 'x'"}, ""},
		{model.Check{Every: "name IS", Severity: model.Warning}, `the check "every: name IS" cannot be evaluated: `},
		{model.Check{Unique: []string{"stop_id"}}, `the check "unique: stop_id" fails in 2 of 7 rows: lines 3, 6 of data/trees.csv`},
		{model.Check{Unique: []string{"name", "status"}}, `the check "unique: name, status" fails in 2 of 7 rows: lines 2, 9 of data/trees.csv`},
		{model.Check{Unique: []string{"name", "stop_id"}}, ""},
		{model.Check{Unique: []string{"stopid"}}, `the check "unique: stopid" cannot be evaluated: there is no column "stopid"`},
		{model.Check{Count: &model.CountRange{Min: new(7), Max: new(7)}}, ""},
		{atLeast(8), `the check "count: at least 8" fails with 7 rows in data/trees.csv; expected at least 8`},
		{model.Check{Count: &model.CountRange{Max: new(6)}}, `the check "count: at most 6" fails with 7 rows in data/trees.csv; expected at most 6`},
	} {
		files := store{}
		model := files.csvModel(stops)
		layer := &model.Services[0].Layers[0]
		layer.Checks = checking(test.check).Checks
		layer.Filter = "name = 'Dam'"
		layer.Properties = listing("name").Properties
		_, problems := planOf(t, new(Comparer), files, between(nil, model))
		switch {
		case test.want == "" && len(problems) == 0:
		case test.want == "" || len(problems) != 1:
			t.Errorf("%v: %v", test.check, problems)
		case !strings.HasPrefix(problems[0].Error(), "metadata.yaml:10:7: checks[0]: layer trees: "+test.want) || problems[0].Code != "check_failed":
			t.Errorf("got %s\nwant %s", problems[0], test.want)
		}
	}
}

func TestChecksInEveryFormat(t *testing.T) {
	r := rand.New(rand.NewPCG(1, 1))
	v := inventory{newAsset(r, "Polygon", 1), newAsset(r, "Polygon", 2), newAsset(r, "Polygon", 1)}
	v[1].height = 99
	for sourceType, want := range map[string][2]string{
		model.TypeGeoJSON:    {"record 2 of data/assets.geojson", "records 1, 3 of data/assets.geojson"},
		model.TypeCSV:        {"line 3 of data/assets.csv", "lines 2, 4 of data/assets.csv"},
		model.TypeShapefile:  {"record 2 of data/assets.shp", "records 1, 3 of data/assets.shp"},
		model.TypeGeoPackage: {"record 2 of data/assets.gpkg", "records 1, 3 of data/assets.gpkg"},
	} {
		files := store{}
		m := exporter{sourceType: sourceType, geometryType: "Polygon"}.model(t, files, v)
		m.Services[0].Layers[0].Checks = []model.Check{
			{Every: "height < 50"}, {Unique: []string{"code"}}, {Every: "S_INTERSECTS(geometry, BBOX(8, 47, 9, 48))"}, atLeast(3),
		}
		problems := new(Comparer).Check(t.Context(), m, files.open)
		if len(problems) != 2 || !strings.HasSuffix(problems[0].Message, want[0]) || !strings.HasSuffix(problems[1].Message, want[1]) {
			t.Errorf("%s: %v", sourceType, problems)
		}
	}
}

func TestChecksAcrossSeveralFiles(t *testing.T) {
	files := store{}
	m := files.csvModel("ref,lat,lon\na,47,7\nb,47,8\n")
	other := files.csvModel("ref,lat,lon\nc,47,7\nd,47,7\nb,47,8\n")
	source := &m.DataSources[0]
	second := other.DataSources[0].Data
	second.Path = "data/more.csv"
	source.Files = []model.DataFile{source.Data, second}
	m.Services[0].Layers[0].Checks = []model.Check{{Unique: []string{"ref"}}}
	if problems := new(Comparer).Check(t.Context(), m, files.open); !strings.HasSuffix(fmt.Sprint(problems), "line 3 of data/trees.csv; line 4 of data/more.csv]") {
		t.Error(problems)
	}
}

func TestChecksInPlans(t *testing.T) {
	failing := atLeast(21)
	warning := atLeast(21)
	warning.Severity = model.Warning
	twenty := homes(20, nil)
	edited := homes(20, named("house"))
	for name, test := range map[string]struct {
		comparer      *Comparer
		old, next     model.Layer
		before, after string
		reasons       string
		fails         bool
	}{
		"new data fail":             {old: checking(failing), next: checking(failing), before: homes(21, nil), after: twenty, fails: true},
		"a new check fails":         {next: checking(failing), before: twenty, after: twenty, fails: true},
		"a new check holds":         {next: checking(atLeast(1)), before: twenty, after: twenty},
		"a warning":                 {old: checking(warning), next: checking(warning), before: twenty, after: edited, reasons: "check-failed"},
		"a new warning":             {next: checking(warning), before: twenty, after: twenty, reasons: "check-failed"},
		"an approved warning":       {comparer: &Comparer{CheckAll: true}, old: checking(warning), next: checking(warning), before: twenty, after: twenty},
		"a base that fails":         {comparer: &Comparer{CheckAll: true}, old: checking(failing), next: checking(failing), before: twenty, after: twenty, fails: true},
		"a rollback":                {comparer: &Comparer{SkipChecks: true}, old: checking(failing), next: checking(failing), before: twenty, after: edited},
		"a removed check":           {old: checking(atLeast(1)), before: twenty, after: twenty, reasons: "layer-check-removed"},
		"a changed check":           {old: checking(atLeast(2)), next: checking(atLeast(1)), before: twenty, after: twenty, reasons: "layer-check-removed"},
		"a lower severity":          {old: checking(failing), next: checking(warning), before: homes(21, nil), after: homes(21, nil), reasons: "layer-check-removed"},
		"checks in another order":   {old: checking(atLeast(1), atLeast(2)), next: checking(atLeast(2), atLeast(1)), before: twenty, after: twenty},
		"no row in an empty export": {next: checking(model.Check{Every: "name IS NOT NULL"}, model.Check{Unique: []string{"name"}}), before: collection(), after: collection()},
	} {
		files := store{}
		plan, problems := planOf(t, cmp.Or(test.comparer, new(Comparer)), files, between(files.model(test.old, test.before), files.model(test.next, test.after)))
		if got := strings.Join(codesOf(plan), " "); got != test.reasons || (len(problems) > 0) != test.fails {
			t.Errorf("%s: the reasons are %q, and the problems %v", name, got, problems)
		}
	}
}

// Trouble of this machine does not let data pass unchecked.
func TestCheckOfAFileThatCannotBeRead(t *testing.T) {
	check := atLeast(1)
	files := store{}
	check.Severity = model.Warning
	model := files.model(checking(check), homes(1, nil))
	clear(files)
	if _, problems := planOf(t, new(Comparer), files, between(nil, model)); len(problems) != 1 || !strings.Contains(problems[0].Message, "cannot be evaluated") {
		t.Error(problems)
	}
}
