package planning

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Two environments have the same components, wherever their files are, until readers would get something else.
func TestComponentsFollowTheContent(t *testing.T) {
	modelOf := func(environment string) *model.Model {
		at := model.Position{File: environment, Line: len(environment)}
		return &model.Model{
			Environment: environment,
			DataSources: []model.DataSource{{ID: environment, Data: model.DataFile{Path: environment, SHA256: "1"}, Pos: at}, {ID: "db", ConnectionString: "one"}},
			Services: []model.Service{{ID: "maps", Pos: at, Layers: []model.Layer{
				{ID: "Wells", DataSource: environment, Pos: at, Field: environment}, {ID: "roads", DataSource: "db"},
			}}},
		}
	}
	for i, test := range []struct {
		change func(*model.Model)
		want   string
	}{
		{func(m *model.Model) { m.DataSources[0].Data.SHA256 = "2" }, "wells"},
		{func(m *model.Model) { m.DataSources[0].Options.X = "lat" }, "wells"},
		{func(m *model.Model) { m.Services[0].Layers[1].Private = true }, "access to roads"},
		{func(m *model.Model) { m.Services[0].Layers = m.Services[0].Layers[:1] }, "roads"},
		{func(m *model.Model) { m.DataSources[1].ConnectionString = "two" }, "data source db"},
		{func(m *model.Model) { m.Services[0].Title = "Maps" }, "service maps"},
		{func(m *model.Model) { m.Settings.Ogc.MaxLimit = 5 }, "the settings"},
	} {
		staging := Version{Model: modelOf("staging")}
		production := Version{Model: modelOf("production")}
		test.change(production.Model)
		var got []string
		for _, is := range fsm.ChangedComponents(staging.Components(), production.Components()) {
			got = append(got, is.Name)
		}
		if !slices.Equal(got, []string{test.want}) {
			t.Errorf("change %d: %q differ, want %q", i, got, test.want)
		}
	}
}
