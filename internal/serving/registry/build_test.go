package registry

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestStrictBuildNamesLayerSourceAndPlace(t *testing.T) {
	driver := &fakeDriver{findings: map[string][]geo.Finding{
		"roads": {{Field: "properties[1].type", Message: "found string; expected integer", Code: geo.CodeProperty}},
		"warns": {{Field: "idColumn", Message: "ids are not unique", Warning: true}},
	}}
	down := &fakeDriver{}
	down.down.Store(true)
	r, _ := newTestRegistry(t, driver, map[string]string{"PASSWORD": "hunter2"})
	r.config.Drivers["Down"] = down
	broken := fakeSourceOf("broken", "host;Password=${PASSWORD}")
	broken.Type = "Down"
	strange := fakeSourceOf("strange", "x")
	strange.Type = "Oracle"
	model := testModel(fakeSourceOf("roads", "a"), broken, fakeSourceOf("lost", "${MISSING}"), strange, fakeSourceOf("warns", "a"))
	c, problems := r.Build(t.Context(), BuildInput{Environment: "production", Model: model, Checks: Strict})
	if c != nil {
		t.Fatal("a catalog with errors was built")
	}
	var text strings.Builder
	for _, p := range problems {
		text.WriteString(p.Error() + " [" + p.Code + "]\n")
	}
	for _, want := range []string{
		`environments/production/datasources.json:3:7: datasources[1].connectionString: data source "broken": data source unavailable: cannot dial host;Password=${PASSWORD} (layer "broken") [source_unavailable]`,
		`datasources[2].connectionString: data source "lost": invalid connection string: environment variable MISSING is not set on this node (layer "lost") [connection_string]`,
		`datasources[3].type: data source "strange": unknown data source type "Oracle"`,
		`environments/production/metadata.json:10:5: services[0].layers[0].properties[1].type: layer "roads", data source "roads": found string; expected integer [source_property]`,
		`services[0].layers[4].idColumn: layer "warns"`,
	} {
		if !strings.Contains(text.String(), want) {
			t.Errorf("missing %s\nin:\n%s", want, text.String())
		}
	}
	if strings.Contains(text.String(), "hunter2") {
		t.Error("a secret is shown")
	}
	if driver.closedCount() != driver.openedCount() {
		t.Error("a rejected build left sources open")
	}
}

// A file of the repository is named with path, so that is where its problem is.
func TestProblemOfACommittedFileIsAtItsPath(t *testing.T) {
	driver := &fakeDriver{}
	driver.down.Store(true)
	r, _ := newTestRegistry(t, driver, nil)
	source := fakeSourceOf("cities", "")
	source.Data = model.DataFile{Path: "environments/common/data/cities.geojson", SHA256: strings.Repeat("ab", 32)}
	_, problems := r.Build(t.Context(), BuildInput{Environment: "production", Model: testModel(source), Checks: Strict})
	if len(problems) != 1 || problems[0].Field != "datasources[0].path" {
		t.Errorf("problems = %v", problems)
	}
}

func TestManyLayersOfOneBrokenSourceMakeOneProblem(t *testing.T) {
	driver := &fakeDriver{}
	driver.down.Store(true)
	r, _ := newTestRegistry(t, driver, nil)
	m := testModel(fakeSourceOf("cities", "a"))
	for range 10 {
		m.Services[0].Layers = append(m.Services[0].Layers, model.Layer{ID: "more", DataSource: "cities"})
	}
	_, problems := r.Build(t.Context(), BuildInput{Environment: "production", Model: m, Checks: Strict})
	if len(problems) != 1 || !strings.Contains(problems[0].Message, "and 6 more") {
		t.Errorf("problems = %v", problems)
	}
}

// A probe says for each layer whether it passed at staging, because only then a failure is
// new.
func TestProbe(t *testing.T) {
	driver := &fakeDriver{findings: map[string][]geo.Finding{}}
	r, _ := newTestRegistry(t, driver, map[string]string{"SECRET": "s3cr3t"})
	if _, ok := r.Probe(t.Context(), "production"); ok {
		t.Fatal("probed nothing")
	}
	model := testModel(fakeSourceOf("cities", "${SECRET}"), fakeSourceOf("roads", "b"))
	r.Swap("production", mustBuild(t, r, "1", Strict, model))
	results, _ := r.Probe(t.Context(), "production")
	for _, result := range results {
		if !result.OK || !result.PassedAtStaging {
			t.Errorf("healthy: %+v", result)
		}
	}
	driver.down.Store(true)
	results, _ = r.Probe(t.Context(), "production")
	if len(results) != 2 || results[0].Layer != "cities" || results[0].OK || !strings.Contains(results[0].Reason, "${SECRET}") {
		t.Errorf("down: %+v", results)
	}
	driver.down.Store(false)
	driver.findings["roads"] = []geo.Finding{{Message: "table is gone"}}
	results, _ = r.Probe(t.Context(), "production")
	if !results[0].OK || results[1].OK || results[1].Source != "roads" {
		t.Errorf("finding: %+v", results)
	}
	r.Swap("production", mustBuild(t, r, "1", Structural, model))
	results, _ = r.Probe(t.Context(), "production")
	if results[0].PassedAtStaging {
		t.Error("a structural catalog has passed nothing")
	}
	if err := r.Close(t.Context()); err != nil {
		t.Fatal(err)
	}
}

// An author of a commit must not choose which program gets a password: another type of the same source is another source.
func TestAnotherTypeIsAnotherSource(t *testing.T) {
	source := model.DataSource{ID: "d", Type: model.TypeGeoPackage, ConnectionString: "${SECRET}"}
	next := &model.Model{DataSources: []model.DataSource{source}, Services: []model.Service{{Layers: []model.Layer{{ID: "l", DataSource: "d"}}}}}
	for _, kind := range []string{model.TypeGeoPackage, model.TypeGeoJSON} {
		before := source
		before.Type = kind
		_, withheld := InUse(next, &model.Model{DataSources: []model.DataSource{before}}, nil)
		if same := kind == source.Type; (len(withheld) == 0) != same {
			t.Errorf("a %s that was a %s: %+v", source.Type, kind, withheld)
		}
	}
}
