package registry

import (
	"reflect"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// Without this, an unapproved commit could name a server of its author's choice, and the node
// would send it a password.
func TestOnlySourcesInUseAreOpened(t *testing.T) {
	database := model.DataSource{ID: "db", Type: model.TypePostgreSQL, ConnectionString: "Host=db;Password=${DB_PASSWORD}"}
	elsewhere := model.DataSource{ID: "db", Type: model.TypePostgreSQL, ConnectionString: "Host=elsewhere;Password=${DB_PASSWORD}"}
	file := model.DataSource{ID: "files", Type: model.TypeGeoJSON, ConnectionString: "cities.geojson"}
	odd := model.DataSource{ID: "odd", Type: model.TypeGeoJSON, ConnectionString: "${DB_PASSWORD}.geojson"}
	of := func(sources ...model.DataSource) *model.Model {
		m := &model.Model{DataSources: sources}
		for _, source := range sources {
			m.Services = append(m.Services, model.Service{ID: source.ID, Layers: []model.Layer{{ID: "layer-" + source.ID, DataSource: source.ID}}})
		}
		return m
	}
	for name, test := range map[string]struct {
		next, active *model.Model
		opened       []string
		withheld     int
		added        bool
	}{
		"the same database":      {of(database), of(database), nil, 0, false},
		"another host":           {of(elsewhere), of(database), nil, 1, false},
		"a new database":         {of(database), of(file), nil, 1, true},
		"nothing active":         {of(database), nil, nil, 1, true},
		"a new file":             {of(file), nil, nil, 0, false},
		"a file named by secret": {of(odd), of(file), nil, 1, true},
		"opened by an approver":  {of(elsewhere), of(database), []string{"db"}, 0, false},
		"another one opened":     {of(elsewhere), of(database), []string{"d", "db2"}, 1, false},
	} {
		allowed, withheld := InUse(test.next, test.active, test.opened)
		layers := 0
		for _, service := range allowed.Services {
			layers += len(service.Layers)
		}
		if len(withheld) != test.withheld || layers != 1-test.withheld {
			t.Errorf("%s: %d layers, withheld %v", name, layers, withheld)
			continue
		}
		if test.withheld > 0 && withheld[0].New != test.added {
			t.Errorf("%s: %+v", name, withheld[0])
		}
	}
}

func TestWithheldSourceNamesItsLayers(t *testing.T) {
	next := &model.Model{
		DataSources: []model.DataSource{{ID: "db", Type: model.TypePostgreSQL, ConnectionString: "Host=db"}},
		Services:    []model.Service{{Layers: []model.Layer{{ID: "roads", DataSource: "db"}, {ID: "rivers", DataSource: "db"}}}},
	}
	if _, got := InUse(next, nil, nil); !reflect.DeepEqual(got, []Withheld{{DataSource: "db", Type: model.TypePostgreSQL, Layers: []string{"roads", "rivers"}, New: true}}) {
		t.Errorf("%+v", got)
	}
}
