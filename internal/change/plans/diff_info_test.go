package plans

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
)

func TestPlanDescribesTheCatalogInWords(t *testing.T) {
	before := permitsWith(model.NewestDialect, "", "", "title: A").Model
	after := permitsWith(model.NewestDialect, `title: Open data, language: en, contact: {name: GIS office, email: gis@example.org}`, "",
		`title: A, crs: [4258], links: [{rel: about, href: "https://example.org/"}], translations: {fr: {title: Permis, properties: {name: {alias: Nom}}}}`).Model
	plan := Diff(before, after)
	if reasons := fmt.Sprint(plan.Risks); strings.Contains(reasons, "unknown property") {
		t.Errorf("the catalog of metadata.yaml is unknown: %s", reasons)
	}
	var shown []string
	for _, v := range Values(plan, before, after) {
		shown = append(shown, v.After)
	}
	text := strings.Join(shown, "\n")
	for _, want := range []string{"GIS office, gis@example.org", "https://example.org/ (about)", "fr: Permis / name: Nom", "EPSG:4258", "title: Open data"} {
		if !strings.Contains(text, want) || strings.ContainsAny(text, `{["`) {
			t.Errorf("want %q, and no JSON, in:\n%s", want, text)
		}
	}
}

func TestPlanWithoutARiskIsNeverCalledLow(t *testing.T) {
	plan := Plan{Environment: "production", Warnings: []string{"it failed before it had a plan"}}
	var text, markdown strings.Builder
	encoded, err := json.Marshal(plan)
	if err != nil || (TextFormat{}).Write(&text, plan) != nil || WriteMarkdown(&markdown, plan) != nil {
		t.Fatal(err)
	}
	for _, output := range []string{text.String(), markdown.String(), string(encoded)} {
		claimsNothing := !strings.Contains(output, "Low") && !strings.Contains(output, "None") && !strings.Contains(output, "Nothing")
		if !claimsNothing || !strings.Contains(output, "Unknown") || !strings.Contains(output, "failed before") {
			t.Errorf("got %s", output)
		}
	}
}

// permitsWith parses a configuration with further members of the catalog (line 1), the service (line 5) and the layer (line 9).
func permitsWith(dialect model.Dialect, about, service, layer string) parser.Parsed {
	return parser.ParseWith(dialect, "production", []parser.File{{Path: "environments/production/metadata.yaml", Content: []byte(`catalog: {` + about + `}
dataSources: [{id: d, type: GeoJSON, connectionString: a}]
services:
- {id: s,
   ` + service + `
   layers: [
   {id: permits, datasource: d, geometryType: Point,
    properties: [{name: issued, type: date}, {name: expires, type: datetime}, {name: name, type: string}],
    ` + layer + `}]}`)}}, nil)

}

func TestRisksOfDescriptions(t *testing.T) {
	const before = `crs: [4258]`
	for members, want := range map[string]model.Risk{
		`crs: [4258, 25832]`: model.RiskLow, before + `, contact: {name: A}`: model.RiskLow, before + `, translations: {fr: {title: A}}`: model.RiskLow,
		before + `, time: {column: issued}`: model.RiskMedium, before + `, links: [{rel: tag, href: "https://a.example"}]`: model.RiskMedium,
		`crs: [25832]`: model.RiskHigh,
	} {
		plan := Diff(permitsWith(model.NewestDialect, "", "", before).Model, permitsWith(model.NewestDialect, "", "", members).Model)
		if plan.Risk != want || len(plan.Modified) != 1 {
			t.Errorf("%s: want %v, got %+v", members, want, plan)
		}
	}
	column := func(text string) *model.Model {
		return stopsWith(model.NewestDialect, "pg", "properties: [{name: a, type: date, description: "+text+"}]").Model
	}
	if plan := Diff(column("Old"), column("New")); plan.Risk != model.RiskLow || len(plan.Modified) != 1 {
		t.Errorf("the description of a column: %+v", plan)
	}
}

// I6: a stored version keeps its meaning. The plan of the next deployment names each key that takes effect.
func TestDescriptionNeedsItsDialect(t *testing.T) {
	for members, field := range map[string]string{
		`contact: {name: A}`: "contact", `links: [{rel: tag, href: "https://a.example"}]`: "links", `crs: [4258]`: "crs",
		`translations: {fr: {title: A}}`: "translations", `time: {column: issued}`: "time", `storage: {temporalColumn: issued}`: "time",
	} {
		parsed := permitsWith(model.NewestDialect, "", "", members)
		if parsed.Dialect != dialects.DatasetInfo || parsed.Must {
			t.Errorf("%s: %+v", members, parsed)
		}
		stored := permitsWith(dialects.DatasetInfo-1, "", "", members).Model
		if l, _ := stored.Layer("permits"); !l.Info.IsZero() || l.Time != nil || l.CRS != nil || len(l.Links()) > 0 {
			t.Errorf("%s changes a stored version: %+v", members, l)
		}
		if plan := Diff(stored, parsed.Model); len(plan.Modified) != 1 || !slices.Equal(plan.Modified[0].Fields, []string{field}) {
			t.Errorf("%s: %+v", members, plan.Modified)
		}
	}
	stored := permitsWith(dialects.DatasetInfo-1, "language: de", "", "").Model
	if plan := Diff(stored, permitsWith(model.NewestDialect, "language: de", "", "").Model); stored.About.Info != nil || len(plan.Modified) != 1 {
		t.Errorf("the language of the catalog: %+v", plan.Modified)
	}
}

func TestInheritedLicenseChangesTheLayersThatInheritIt(t *testing.T) {
	files := func(license string) []parser.File {
		return []parser.File{{Path: parser.MetadataPath("production"), Content: []byte(strings.ReplaceAll(`{
"catalog": {"title": "Maps", "license": `+license+`, "attribution": "Town"},
"dataSources": [{"id": "d", "type": "GeoJSON", "connectionString": "a"}],
"services": [
 {"id": "s", "layers": [{"id": "a", REST}, {"id": "b", "license": "https://example.org/l", REST}]},
 {"id": "t", "attribution": "County", "license": {"name": "Ours", "url": "javascript:alert(1)"}, "layers": [{"id": "c", REST}]}]}`,
			"REST", `"datasource": "d", "geometryType": "Point"`))}}
	}
	parsed := parser.ParseWith(model.Dialect(4), "production", files(`"CC-BY-4.0"`), nil)
	var changed []string
	for _, change := range Diff(parsed.Model, parser.ParseWith(model.Dialect(4), "production", files(`"CC0-1.0"`), nil).Model).Modified {
		if slices.Contains(change.Fields, "license") {
			changed = append(changed, change.ID)
		}
	}
	if !slices.Equal(changed, []string{"s", "a"}) {
		t.Errorf("another licence changes %q", changed)
	}
}
