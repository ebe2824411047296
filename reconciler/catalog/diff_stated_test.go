package catalog

import "testing"

// An edit after which readers get the same features is Low, and not breaking. Without a comparison that shows it, it keeps
// its risk.
func TestHarmlessEdits(t *testing.T) {
	parse := func(source, layer, settings string) *Model {
		t.Helper()
		m, problems := Parse("e", []File{
			{Path: MetadataPath("e"), Content: []byte(`{"services":[{"id":"s","title":"S","layers":[{"id":"x","title":"X",` + layer + `}]}]}`)},
			{Path: DataSourcesPath("e"), Content: []byte(`{"datasources":[{"type":"CSV","path":"data/a.csv",` + source + `}]}`)},
			{Path: AppSettingsPath("e"), Content: []byte("{" + settings + "}")},
			{Path: "environments/e/data/a.csv", Content: []byte("a")},
		})
		if m == nil {
			t.Fatal(problems)
		}
		return m
	}
	const source, reads, list = `"id":"a"`, `"datasource":"a",`, `"properties":[{"name":"n","type":"string"`
	same, moved := DataChange{Compared: true}, DataChange{Compared: true, Moved: 1}
	for name, test := range map[string]struct {
		before, source, layer, settings string
		data                            DataChange
		want                            Risk
	}{
		"srid":              {"", source, `"srid":4326`, "", same, RiskLow},
		"srid left out":     {`"srid":4326`, source, "", "", same, RiskLow},
		"a srid that moves": {"", source, `"srid":3857`, "", moved, RiskHigh},
		"not compared":      {"", source, `"srid":4326`, "", DataChange{}, RiskHigh},
		"another srid":      {`"srid":4258`, source, `"srid":4326`, "", same, RiskHigh},
		"geometry type":     {"", source, `"geometryType":"Point"`, "", same, RiskLow},
		"the same ids":      {"", source, `"idColumn":"n"`, "", same, RiskLow},
		"other ids":         {"", source, `"idColumn":"n"`, "", DataChange{Compared: true, Renumbered: 2}, RiskHigh},
		"all columns":       {"", source, list + "}]", "", same, RiskLow},
		"the list removed":  {list + "}]", source, "", "", same, RiskMedium},
		"coordinates":       {"", source + `,"x":"lon","y":"lat"`, "", "", same, RiskLow},
		"other coordinates": {"", source + `,"x":"lat","y":"lon"`, "", "", moved, RiskMedium},
		"a keyword":         {"", source, `"keywords":["care"]`, "", DataChange{}, RiskLow},
		"an alias":          {list + "}]", source, list + `,"alias":"Name"}]`, "", DataChange{}, RiskLow},
		"another extra":     {list + "}]", source, list + `,"nullable":true}]`, "", DataChange{}, RiskMedium},
		"enabled":           {"", source, `"enabled":true`, "", DataChange{}, RiskLow},
		"spaces":            {`"filter":"n = 1"`, source, `"filter":"( n=1 )"`, "", same, RiskLow},
		"TRUE":              {"", source, `"filter":"TRUE"`, "", same, RiskLow},
		"a default":         {"", source, "", `"Ogc":{"Access":"public"}`, DataChange{}, RiskLow},
		"no default":        {"", source, "", `"Ogc":{"MaxLimit":5000}`, DataChange{}, RiskMedium},
	} {
		before, after := parse(source, reads+test.before, ""), parse(test.source, reads+test.layer, test.settings)
		plan := DiffWithData(before, after, []LayerData{{Layer: &after.Services[0].Layers[0], Change: test.data}})
		if plan.Risk != test.want || plan.Empty() || (test.want == RiskLow && len(plan.Breaking) > 0) {
			t.Errorf("%s: %+v", name, plan)
		}
	}
	before := parse(source, reads, "")
	for options, want := range map[string]Risk{"": RiskLow, `,"x":"a","y":"b"`: RiskHigh} {
		if plan := Diff(before, parse(`"id":"b"`+options, `"datasource":"b"`, "")); plan.Risk != want {
			t.Errorf("a renamed data source %s: %+v", options, plan)
		}
	}
}
