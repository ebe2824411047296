package catalog

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/format"
	"github.com/honua-io/honua-gitops/internal/model"
)

// capturedFiles returns an environment whose database has the given capture settings.
func capturedFiles(capture string) []File {
	return []File{
		{Path: MetadataPath("production"), Content: []byte(`{"services": [{"id": "s", "title": "S", "layers": [{"id": "roads", "title": "Roads",
"datasource": "gis", "table": "roads", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326}]}]}`)},
		{Path: DataSourcesPath("production"), Content: []byte(
			`{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": "Host=db;Database=gis", "capture": ` + capture + `}]}`)},
	}
}

func TestCaptureIsObeyedOrRefused(t *testing.T) {
	files := capturedFiles(`{"every": "90m", "approval": "always"}`)
	parsed := ParseIn(model.NewestDialect, "production", files)
	if parsed.Model == nil || parsed.Dialect != format.DialectCaptures {
		t.Fatalf("dialect %d: %v", parsed.Dialect, parsed.Problems)
	}
	if source, _ := parsed.Model.DataSource("gis"); *source.Capture != (model.Capture{Every: 90 * time.Minute, ApproveAlways: true}) {
		t.Errorf("the settings are %+v", source.Capture)
	}
	if !parsed.Must {
		t.Error("a cluster with an earlier format would ignore the key")
	}
	for capture, want := range map[string]string{
		`{"every": "59s"}`:        "at least one minute",
		`{"every": "hourly"}`:     "at least one minute",
		`{"evry": "1h"}`:          `"every"`,
		`{"approval": "always "}`: "always",
		`true`:                    "must be an object",
	} {
		if model, problems := Parse("production", capturedFiles(capture)); model != nil || !strings.Contains(problems[0].Message, want) {
			t.Errorf("%s: %v", capture, problems)
		}
	}
	if model, _ := Parse("production", dataSourceFiles(`"connectionString": "a.geojson", "capture": {}`)); model != nil {
		t.Error("a file can be captured")
	}
}

func TestRiskOfCaptureSettings(t *testing.T) {
	const off, hourly, always = `null`, `{"every": "1h"}`, `{"every": "1h", "approval": "always"}`
	for _, test := range []struct {
		before, after string
		want          model.Risk
	}{
		{off, hourly, model.RiskMedium}, {hourly, off, model.RiskHigh}, {always, hourly, model.RiskHigh}, {hourly, always, model.RiskLow}, {hourly, `{}`, model.RiskLow},
	} {
		before, _ := Parse("production", capturedFiles(test.before))
		after, _ := Parse("production", capturedFiles(test.after))
		if plan := Diff(before, after); plan.Risk != test.want {
			t.Errorf("from %s to %s is %v, want %v", test.before, test.after, plan.Risk, test.want)
		}
	}
}

func TestLayerThatMovesToALaxerSourceIsHigh(t *testing.T) {
	const off, hourly, always = `null`, `{"every": "1h"}`, `{"approval": "always"}`
	for _, test := range []struct {
		before, after string
		want          model.Risk
	}{{hourly, off, model.RiskHigh}, {always, hourly, model.RiskHigh}, {hourly, always, model.RiskLow}, {always, always, model.RiskLow}} {
		renamed := capturedFiles(test.after)
		for i := range renamed {
			renamed[i].Content = []byte(strings.ReplaceAll(string(renamed[i].Content), `"gis"`, `"other"`))
		}
		old, _ := Parse("production", capturedFiles(test.before))
		next, _ := Parse("production", renamed)
		if plan := Diff(old, next); plan.Risk != test.want {
			t.Errorf("%s to %s: %s, because of %+v", test.before, test.after, plan.Risk, plan.Reasons)
		}
	}
}

func TestRiskOfANewLayer(t *testing.T) {
	const sameDatabase = "Host=standby;Database=gis;Username=other"
	for name, test := range map[string]struct {
		connection, table string
		private, captured bool
		want              model.Risk
	}{
		"public":                     {connection: sameDatabase, table: "railroads", want: model.RiskMedium},
		"private":                    {connection: sameDatabase, table: "railroads", private: true, want: model.RiskLow},
		"live on the captured table": {connection: sameDatabase, table: "roads", want: model.RiskHigh},
		"and private":                {connection: sameDatabase, table: "roads", private: true, want: model.RiskHigh},
		"in another spelling":        {connection: sameDatabase, table: `public."roads"`, want: model.RiskHigh},
		"through a placeholder":      {connection: "${DB}", table: "roads", want: model.RiskHigh},
		"of another database":        {connection: "Host=db;Database=archive", table: "roads", want: model.RiskMedium},
		"captured too":               {connection: sameDatabase, table: "roads", captured: true, want: model.RiskMedium},
	} {
		before, _ := Parse("production", capturedFiles(`{}`))
		after, _ := Parse("production", capturedFiles(`{}`))
		source := model.DataSource{ID: "second", Type: model.TypePostgreSQL, ConnectionString: test.connection}
		if test.captured {
			source.Capture = &model.Capture{}
		}
		after.DataSources = append(after.DataSources, source)
		layer := after.Services[0].Layers[0]
		layer.ID = "new"
		layer.DataSource = source.ID
		layer.Table = test.table
		layer.Private = test.private
		after.Services[0].Layers = append(after.Services[0].Layers, layer)
		if plan := Diff(before, after); plan.Risk != test.want {
			t.Errorf("%s: %s, because of %+v", name, plan.Risk, plan.Reasons)
		}
		if plan := Diff(nil, after); plan.Risk != model.RiskLow && !test.private {
			t.Errorf("%s: a first deployment has the reasons %+v", name, plan.Reasons)
		}
	}
}

// Clusters have stored digests that cover these fields, although nothing else reads them.
func TestCapturedLayerKeepsTheDigestedFieldsOfItsDialect(t *testing.T) {
	for dialect, want := range map[model.Dialect]string{
		7:                   "false false 0 no limits",
		8:                   "false false 0 0",
		9:                   "false false 0 9",
		10:                  "true false 0 9",
		11:                  "true true 0 9",
		12:                  "true true 12 9",
		model.NewestDialect: "true true 12 9",
	} {
		layer := ParseWith(dialect, "production", capturedFiles(`{}`), nil).Model.Services[0].Layers[0]
		limits := "no limits"
		if layer.ChangeLimits != nil {
			limits = fmt.Sprint(layer.ChangeLimits.Dialect)
		}
		if got := fmt.Sprintf("%t %t %d %s", layer.RefinedSigns, layer.BarePhones, layer.SignDialect, limits); got != want {
			t.Errorf("dialect %d: got %s, want %s", dialect, got, want)
		}
	}
}
