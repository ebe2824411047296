package plans

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datachange"
	"github.com/honua-io/honua-gitops/internal/parser"
	"github.com/honua-io/honua-gitops/internal/parser/parsertest"
)

// An edit after which readers get the same features is Low, and not breaking. Without a comparison that shows it, it keeps
// its risk.
func TestHarmlessEdits(t *testing.T) {
	parse := func(source, layer, settings string) *model.Model {
		t.Helper()
		m, problems := parsertest.Parse("e", []parser.File{
			{Path: parser.MetadataPath("e"), Content: []byte(`{"services":[{"id":"s","title":"S","layers":[{"id":"x","title":"X",` + layer + `}]}]}`)},
			{Path: parser.DataSourcesPath("e"), Content: []byte(`{"datasources":[{"type":"CSV","path":"data/a.csv",` + source + `}]}`)},
			{Path: parser.AppSettingsPath("e"), Content: []byte("{" + settings + "}")},
			{Path: "environments/e/data/a.csv", Content: []byte("a")},
		})
		if m == nil {
			t.Fatal(problems)
		}
		return m
	}
	const (
		source = `"id":"a"`
		reads  = `"datasource":"a",`
		list   = `"properties":[{"name":"n","type":"string"`
	)
	same := datachange.Summary{Compared: true}
	moved := datachange.Summary{Compared: true, Moved: 1}
	for name, test := range map[string]struct {
		before, source, layer, settings string
		data                            datachange.Summary
		want                            model.Risk
	}{
		"srid":              {"", source, `"srid":4326`, "", same, model.RiskLow},
		"srid left out":     {`"srid":4326`, source, "", "", same, model.RiskLow},
		"a srid that moves": {"", source, `"srid":3857`, "", moved, model.RiskHigh},
		"not compared":      {"", source, `"srid":4326`, "", datachange.Summary{}, model.RiskHigh},
		"another srid":      {`"srid":4258`, source, `"srid":4326`, "", same, model.RiskHigh},
		"geometry type":     {"", source, `"geometryType":"Point"`, "", same, model.RiskLow},
		"the same ids":      {"", source, `"idColumn":"n"`, "", same, model.RiskLow},
		"other ids":         {"", source, `"idColumn":"n"`, "", datachange.Summary{Compared: true, Renumbered: 2}, model.RiskHigh},
		"all columns":       {"", source, list + "}]", "", same, model.RiskLow},
		"the list removed":  {list + "}]", source, "", "", same, model.RiskMedium},
		"coordinates":       {"", source + `,"x":"lon","y":"lat"`, "", "", same, model.RiskLow},
		"other coordinates": {"", source + `,"x":"lat","y":"lon"`, "", "", moved, model.RiskMedium},
		"a keyword":         {"", source, `"keywords":["care"]`, "", datachange.Summary{}, model.RiskLow},
		"an alias":          {list + "}]", source, list + `,"alias":"Name"}]`, "", datachange.Summary{}, model.RiskLow},
		"another extra":     {list + "}]", source, list + `,"nullable":true}]`, "", datachange.Summary{}, model.RiskMedium},
		"enabled":           {"", source, `"enabled":true`, "", datachange.Summary{}, model.RiskLow},
		"spaces":            {`"filter":"n = 1"`, source, `"filter":"( n=1 )"`, "", same, model.RiskLow},
		"TRUE":              {"", source, `"filter":"TRUE"`, "", same, model.RiskLow},
		"a default":         {"", source, "", `"Ogc":{"Access":"public"}`, datachange.Summary{}, model.RiskLow},
		"no default":        {"", source, "", `"Ogc":{"MaxLimit":5000}`, datachange.Summary{}, model.RiskMedium},
	} {
		before := parse(source, reads+test.before, "")
		after := parse(test.source, reads+test.layer, test.settings)
		plan := DiffWithData(before, after, []LayerData{{Layer: &after.Services[0].Layers[0], Change: test.data}})
		if plan.Risk != test.want || plan.Empty() || (test.want == model.RiskLow && len(plan.Breaking) > 0) {
			t.Errorf("%s: %+v", name, plan)
		}
	}
	before := parse(source, reads, "")
	for options, want := range map[string]model.Risk{"": model.RiskLow, `,"x":"a","y":"b"`: model.RiskHigh} {
		if plan := Diff(before, parse(`"id":"b"`+options, `"datasource":"b"`, "")); plan.Risk != want {
			t.Errorf("a renamed data source %s: %+v", options, plan)
		}
	}
}
