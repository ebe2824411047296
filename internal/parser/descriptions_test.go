package parser

import (
	"fmt"
	"runtime"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
)

func TestEpochNeedsATimeColumnOfAFile(t *testing.T) {
	parse := func(dialect model.Dialect, source, property string) Parsed {
		return ParseIn(dialect, "production", []File{
			{Path: "a.geojson", Content: []byte("{}")},
			{Path: "environments/production/metadata.yaml", Content: []byte("datasources: [{id: d, type: GeoJSON, " + source + "}]\n" +
				"services: [{id: s, title: S, layers: [{id: a, title: A, datasource: d, geometryType: Point, srid: 4326, properties: [{name: at, " + property + "}]}]}]")},
		})
	}
	const (
		inRepository = "path: /a.geojson"
		onNodes      = "connectionString: a.geojson"
	)
	for _, test := range []struct{ source, property, refusal string }{
		{inRepository, "type: date, epoch: Milliseconds", ""},
		{inRepository, "type: integer, epoch: seconds", "needs the type date or datetime"},
		{inRepository, "type: date, epoch: days", "unknown unit"},
		{onNodes, "type: date, epoch: seconds", "only for files in the repository"},
	} {
		parsed := parse(model.NewestDialect, test.source, test.property)
		if (parsed.Model == nil) != (test.refusal != "") || !strings.Contains(fmt.Sprint(parsed.Problems), test.refusal) {
			t.Errorf("%+v: %v", test, parsed.Problems)
		}
	}
	for dialect, want := range map[model.Dialect]string{dialects.EpochDates: model.EpochSeconds, dialects.EpochDates - 1: ""} {
		parsed := parse(dialect, inRepository, "type: date, epoch: seconds")
		if layer, _ := parsed.Model.Layer("a"); layer.Properties[0].Epoch != want || (parsed.Dialect >= dialects.EpochDates) != (want != "") {
			t.Errorf("dialect %d: got %+v, which needs dialect %d", dialect, layer.Properties, parsed.Dialect)
		}
	}
}

func TestContactThatBreaksItsStandardGetsAWarning(t *testing.T) {
	for contact, want := range map[string]string{
		`name: Office, phone: "+351210000000"`:       "",
		`organization: City, email: geo@example.org`: "",
		`name: Office, phone: "(+351) 21 000 00 00"`: "contact.phone",
		`email: geo@example.org`:                     "needs a name or an organization",
	} {
		parsed := permitsWith(model.NewestDialect, "", "", "contact: {"+contact+"}")
		if parsed.Model == nil || (len(parsed.Problems) == 0) != (want == "") || !strings.Contains(fmt.Sprint(parsed.Problems), want) {
			t.Errorf("%s: %v", contact, parsed.Problems)
		}
	}
}

func TestMetadataInTheCommonFolderGetsAWarning(t *testing.T) {
	for include, hasWarning := range map[string]bool{"": true, `"metadata.yaml"`: false} {
		parsed := ParseIn(model.NewestDialect, "production", []File{
			{Path: "environments/production/metadata.json", Content: []byte(`{"include": [` + include + `], "services": []}`)},
			{Path: "environments/common/metadata.yaml", Content: []byte("services: []")},
		})
		if got := strings.Contains(fmt.Sprint(parsed.Problems), "each environment has its own"); got != hasWarning {
			t.Errorf("with include %s: %v", include, parsed.Problems)
		}
	}
}

func TestTranslationsOfAServiceTakeMemoryInProportionToTheFiles(t *testing.T) {
	allocatedPerByte := func(count int) float64 {
		var columns, layers, languages []string
		for i := range count {
			columns = append(columns, fmt.Sprintf(`"column%d": {"alias": "Text %[1]d"}`, i))
			layers = append(layers, fmt.Sprintf(`{"id": "layer%d", "title": "Layer", "datasource": "d", "geometryType": "Point", "srid": 4326}`, i))
		}
		for _, tag := range []string{"de", "es", "fr", "it", "nl", "pl"} {
			languages = append(languages, fmt.Sprintf(`%q: {"properties": {%s}}`, tag, strings.Join(columns, ",")))
		}
		content := fmt.Appendf(nil, `{"catalog": {"language": "en"}, "datasources": [{"id": "d", "type": "GeoJSON", "connectionString": "a"}],
			"services": [{"id": "s", "title": "S", "translations": {%s}, "layers": [%s]}]}`, strings.Join(languages, ","), strings.Join(layers, ","))
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		parsed := ParseIn(model.NewestDialect, "production", []File{{Path: "environments/production/metadata.json", Content: content}})
		if _, err := parsed.Model.Fingerprint(); err != nil {
			t.Fatal(err)
		}
		runtime.ReadMemStats(&after)
		if layer, _ := parsed.Model.Layer("layer1"); layer.Info.In("pl").Column("column2").Alias != "Text 2" {
			t.Fatalf("the layer lacks the texts of its service: %v", parsed.Problems)
		}
		return float64(after.TotalAlloc-before.TotalAlloc) / float64(len(content))
	}
	small := allocatedPerByte(50)
	large := allocatedPerByte(500)
	if large > 2*small {
		t.Errorf("%.0f bytes are allocated for each byte of a small file, and %.0f for a large one", small, large)
	}
}
