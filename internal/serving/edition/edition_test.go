package edition

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/model/datasetinfo"
)

func fileSource(hash string) model.DataSource {
	return model.DataSource{Type: "GeoJSON", Data: model.DataFile{Path: "towns.geojson", SHA256: hash}}
}

// I31: two definitions that can serve different features never share an edition.
func TestIDChangesOnlyWithTheFeatures(t *testing.T) {
	original := ID(fileSource("aa"), &model.Layer{})
	for name, test := range map[string]struct {
		layer   model.Layer
		changes bool
	}{
		"filter":        {model.Layer{Filter: "size > 1"}, true},
		"table":         {model.Layer{Table: "other"}, true},
		"CRS":           {model.Layer{SRID: 3857}, true},
		"geometry type": {model.Layer{GeometryType: "MultiPoint"}, true},
		"id column":     {model.Layer{IDColumn: "code"}, true},
		"properties":    {model.Layer{Properties: []model.Property{{Name: "name"}}}, true},
		"time":          {model.Layer{Time: &datasetinfo.Time{Start: "founded"}}, true},
		"title":         {model.Layer{Title: "Towns"}, false},
		"access":        {model.Layer{Private: true}, false},
	} {
		if changed := ID(fileSource("aa"), &test.layer) != original; changed != test.changes {
			t.Errorf("another %s changes the id: %t", name, changed)
		}
	}
	if ID(fileSource("bb"), &model.Layer{}) == original {
		t.Error("other data have the same id")
	}
}

func TestLiveTableHasNoEdition(t *testing.T) {
	if id := ID(model.DataSource{Type: "PostgreSQL"}, &model.Layer{Table: "towns"}); id != "" {
		t.Errorf("the id is %q", id)
	}
}
