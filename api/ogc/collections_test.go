package ogc

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// manyLayers returns a model with count layers, all of the same file.
func manyLayers(count int) *model.Model {
	model := townModel()
	layer := model.Services[0].Layers[0]
	layer.BBox = nil
	model.Services[0].Layers = nil
	for i := range count {
		layer.ID = fmt.Sprintf("layer-%05d", i)
		model.Services[0].Layers = append(model.Services[0].Layers, layer)
	}
	return model
}

func TestCollectionHasAllOfItsDefinition(t *testing.T) {
	b := townBench(t, nil)
	m := townModel()
	layer := &m.Services[0].Layers[0]
	layer.Title = "Towns"
	layer.Description = "All of them"
	layer.Terms.License = model.License{Name: "CC0", URL: "https://example.org/cc0"}
	b.activate("digest-2", m)
	got := decode[collection](t, b.get("/ogc/collections/"+layer.ID))
	if got.ID != layer.ID || got.Title != "Towns" || got.Description != "All of them" || got.License != "CC0" || got.StorageCRS != crs84 || got.Extent == nil {
		t.Errorf("%+v", got)
	}
	for rel, title := range map[string]string{"items": "Towns", "license": "CC0"} {
		if !slices.ContainsFunc(got.Links, func(l link) bool { return l.Rel == rel && l.Title == title }) {
			t.Errorf("no link %s with the title %s: %+v", rel, title, got.Links)
		}
	}
}

func TestSystemsOfALayer(t *testing.T) {
	usual := len(systems(&model.Layer{}))
	for srid, added := range map[int]int{geo.WebMercator: 0, 25832: 1} {
		if got := systems(&model.Layer{SRID: srid}); len(got) != usual+added {
			t.Errorf("%d: %q", srid, got)
		}
	}
}
