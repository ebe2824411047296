package capturefile_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/dataset/reader/capturefile"
	"github.com/honua-io/honua-gitops/internal/model"
)

func TestHeaderHasOnlyLayersWhoseColumnsWereCaptured(t *testing.T) {
	columns := []capturefile.Column{
		{Name: "id", Type: capturefile.TypeID},
		{Name: "geom", Type: capturefile.TypeGeometry, LayerSRID: 4326, SRID: 4326},
		{Name: "name", Type: "string", Natural: true},
		{Name: "zone", Type: "string"},
	}
	for name, test := range map[string]struct {
		all  bool
		edit func(*model.Layer)
		want bool
	}{
		"a listed column":                     {false, func(*model.Layer) {}, true},
		"all columns, from a capture of all":  {true, func(l *model.Layer) { l.Properties = nil }, true},
		"all columns, from a capture of some": {false, func(l *model.Layer) { l.Properties = nil }, false},
		"another column":                      {true, func(l *model.Layer) { l.Properties[0].Name = "phone" }, false},
		"another type":                        {true, func(l *model.Layer) { l.Properties[0].Type = "integer" }, false},
		"another id column":                   {true, func(l *model.Layer) { l.IDColumn = "name" }, false},
		"another geometry column":             {true, func(l *model.Layer) { l.GeometryColumn = "centre" }, false},
		"another srid":                        {true, func(l *model.Layer) { l.SRID = 3857 }, false},
		"a filter on a missing column":        {false, func(l *model.Layer) { l.Filter = "phone = 'x'" }, false},
		"a filter on a converted column":      {false, func(l *model.Layer) { l.Filter = "zone = 1" }, false},
		"a check of a missing column":         {false, func(l *model.Layer) { l.Checks = []model.Check{{Unique: []string{"phone"}}} }, false},
	} {
		layer := &model.Layer{GeometryColumn: "geom", SRID: 4326, Properties: []model.Property{{Name: "name", Type: "string"}}}
		test.edit(layer)
		header := capturefile.Header{Key: "id", All: test.all, Columns: columns}
		if got := header.Has(layer); got != test.want {
			t.Errorf("%s: got %t, want %t", name, got, test.want)
		}
	}
}
