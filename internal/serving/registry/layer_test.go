package registry

import (
	"context"
	"errors"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Only filters whose columns the layer lists can be checked without the data.
func TestFiltersThatNeedTheData(t *testing.T) {
	properties := []model.Property{{Name: "a", Type: "string"}}
	model := &model.Model{Services: []model.Service{{Layers: []model.Layer{
		{ID: "no filter", Properties: properties}, {ID: "no properties", Filter: "a = 'x'"}, {ID: "wrong", Filter: "a = 1", Properties: properties},
		{ID: "unlisted", Filter: "a = 'x' AND b = 'x'", Properties: properties},
	}}}}
	if problems := CheckFilters(model); len(problems) != 1 || !strings.Contains(problems[0].Error(), "services[0].layers[2]") {
		t.Errorf("%v", problems)
	}
}

// plain is a source that cannot apply a filter to one feature, and makes no tiles.
type plain struct {
	*fakeSource
	features map[string]string // by id
	selected string            // the id of the only feature that filters select
}

func (s *plain) Open(context.Context, Spec) (Source, error) { return s, nil }

func (s *plain) Get(_ context.Context, _ *model.Layer, id string, _ geo.CRS) ([]byte, error) {
	return []byte(s.features[id]), nil
}

func (s *plain) Query(_ context.Context, _ *model.Layer, q geo.Query, emit func([]byte) error) (geo.Page, error) {
	if q.Where == nil {
		return geo.Page{}, errors.New("without the filter")
	}
	return geo.Page{}, emit([]byte(s.features[s.selected]))
}

// A driver of somebody else's may lack what all drivers of this module can do.
func TestSourcesThatCannotSelect(t *testing.T) {
	source := &plain{fakeSource: &fakeSource{driver: &fakeDriver{}}, features: map[string]string{"1": `{"id":1}`, "2": `{"id":2}`}, selected: "1"}
	r, _ := newTestRegistry(t, source, nil)
	m := testModel(fakeSourceOf("open", "a"), fakeSourceOf("filtered", "a"))
	for i := range m.Services[0].Layers {
		m.Services[0].Layers[i].Properties = []model.Property{{Name: "a", Type: "string"}}
	}
	m.Services[0].Layers[1].Filter = "a = 'x'"
	c := mustBuild(t, r, "d", Strict, m)
	defer c.Release()
	for _, test := range []struct {
		layer, id string
		hidden    bool
	}{{"open", "1", false}, {"open", "2", false}, {"filtered", "1", false}, {"filtered", "2", true}} {
		layer, _ := c.Layer(test.layer)
		feature, err := layer.Get(t.Context(), test.id, geo.CRS{})
		if errors.Is(err, geo.ErrFeatureNotFound) != test.hidden || (!test.hidden && string(feature) != source.features[test.id]) {
			t.Errorf("%s %s: %s, %v", test.layer, test.id, feature, err)
		}
		if tile, err := layer.Tile(t.Context(), geo.Tile{}); !errors.Is(err, geo.ErrUnavailable) {
			t.Errorf("%s has the tile %q, %v", test.layer, tile, err)
		}
	}
}

// choosy is a source that selects single features by itself.
type choosy struct{ plain }

func (s *choosy) Open(context.Context, Spec) (Source, error) { return s, nil }

func (s *choosy) Select(_ context.Context, _ *model.Layer, id string, _ *cql.Filter, _ geo.CRS) ([]byte, error) {
	return []byte("selected " + id), nil
}

// A source that can select decides, so that a feature is at its own address exactly if it is on a page.
func TestSourcesSelect(t *testing.T) {
	r, _ := newTestRegistry(t, &choosy{plain{fakeSource: &fakeSource{driver: &fakeDriver{}}}}, nil)
	c := mustBuild(t, r, "d", Strict, testModel(fakeSourceOf("cities", "a")))
	defer c.Release()
	layer, _ := c.Layer("cities")
	if feature, err := layer.Get(t.Context(), "7", geo.CRS{}); err != nil || string(feature) != "selected 7" {
		t.Errorf("%s, %v", feature, err)
	}
}

func TestFindingsHaveNoSecrets(t *testing.T) {
	driver := &fakeDriver{findings: map[string][]geo.Finding{"roads": {{Message: "first hunter2-secret"}, {Message: "second hunter2-secret"}}}}
	r, _ := newTestRegistry(t, driver, map[string]string{"PASSWORD": "hunter2-secret"})
	defer mustClose(t, r)
	_, problems := r.Build(t.Context(), BuildInput{Environment: "production", Model: testModel(fakeSourceOf("roads", "Password=${PASSWORD}")), Checks: Strict})
	if len(problems) != 2 || strings.Contains(problems[0].Message+problems[1].Message, "hunter2") {
		t.Errorf("%v", problems)
	}
}

func TestWhereALayerComesFrom(t *testing.T) {
	for want, test := range map[string]struct {
		source   model.DataSource
		table    string
		inMemory bool
	}{
		"a (GeoJSON)":             {model.DataSource{ID: "a", Type: model.TypeGeoJSON}, "", true},
		"roads in a (PostgreSQL)": {model.DataSource{ID: "a", Type: model.TypePostgreSQL}, "roads", false},
		"a (CSV)":                 {model.DataSource{ID: "a", Type: "CSV", Data: model.DataFile{SHA256: "ab"}}, "", true},
	} {
		l := &Layer{definition: &model.Layer{Table: test.table}, binding: &binding{spec: test.source, registry: &Registry{}}}
		if l.Origin() != want || l.InMemory() != test.inMemory {
			t.Errorf("%s, in memory: %t", l.Origin(), l.InMemory())
		}
	}
}
