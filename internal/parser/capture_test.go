package parser

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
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
	if parsed.Model == nil || parsed.Dialect != dialects.Captures {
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

func TestDurationsInDaysNeedTheirDialect(t *testing.T) {
	for name, parse := range map[string]func(model.Dialect) Parsed{
		"capture": func(d model.Dialect) Parsed { return ParseIn(d, "production", capturedFiles(`{"every": "2d"}`)) },
		"fresh":   func(d model.Dialect) Parsed { return stopsWith(d, "csv", "checks: [{fresh: {within: 2d}}]") },
	} {
		if parsed := parse(model.NewestDialect); parsed.Model == nil || parsed.Dialect != dialects.DayUnit {
			t.Errorf("%s: dialect %d: %v", name, parsed.Dialect, parsed.Problems)
		}
		if parse(dialects.DayUnit-1).Model != nil {
			t.Errorf("%s: an earlier dialect accepts days", name)
		}
	}
}
