package plans

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
)

// capturedFiles returns an environment whose database has the given capture settings.
func capturedFiles(capture string) []parser.File {
	return []parser.File{
		{Path: parser.MetadataPath("production"), Content: []byte(`{"services": [{"id": "s", "title": "S", "layers": [{"id": "roads", "title": "Roads",
"datasource": "gis", "table": "roads", "geometryColumn": "geom", "geometryType": "Point", "srid": 4326}]}]}`)},
		{Path: parser.DataSourcesPath("production"), Content: []byte(
			`{"datasources": [{"id": "gis", "type": "PostgreSQL", "connectionString": "Host=db;Database=gis", "capture": ` + capture + `}]}`)},
	}
}

func TestRiskOfCaptureSettings(t *testing.T) {
	const (
		off    = `null`
		hourly = `{"every": "1h"}`
		always = `{"every": "1h", "approval": "always"}`
	)
	for _, test := range []struct {
		before, after string
		want          model.Risk
	}{
		{off, hourly, model.RiskMedium}, {hourly, off, model.RiskHigh}, {always, hourly, model.RiskHigh}, {hourly, always, model.RiskLow}, {hourly, `{}`, model.RiskLow},
	} {
		before, _ := parsertest.Parse("production", capturedFiles(test.before))
		after, _ := parsertest.Parse("production", capturedFiles(test.after))
		if plan := Diff(before, after); plan.Risk != test.want {
			t.Errorf("from %s to %s is %v, want %v", test.before, test.after, plan.Risk, test.want)
		}
	}
}

func TestLayerThatMovesToALaxerSourceIsHigh(t *testing.T) {
	const (
		off    = `null`
		hourly = `{"every": "1h"}`
		always = `{"approval": "always"}`
	)
	for _, test := range []struct {
		before, after string
		want          model.Risk
	}{{hourly, off, model.RiskHigh}, {always, hourly, model.RiskHigh}, {hourly, always, model.RiskLow}, {always, always, model.RiskLow}} {
		renamed := capturedFiles(test.after)
		for i := range renamed {
			renamed[i].Content = []byte(strings.ReplaceAll(string(renamed[i].Content), `"gis"`, `"other"`))
		}
		old, _ := parsertest.Parse("production", capturedFiles(test.before))
		next, _ := parsertest.Parse("production", renamed)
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
		before, _ := parsertest.Parse("production", capturedFiles(`{}`))
		after, _ := parsertest.Parse("production", capturedFiles(`{}`))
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
