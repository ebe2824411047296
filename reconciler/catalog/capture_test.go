package catalog

import (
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
