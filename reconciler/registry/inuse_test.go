package registry

import (
	"reflect"
	"testing"

	"github.com/honua-io/honua-gitops/reconciler/catalog"
)

// Without this, an unapproved commit could name a server of its author's choice, and the node
// would send it a password.
func TestOnlySourcesInUseAreOpened(t *testing.T) {
	database := catalog.DataSource{ID: "db", Type: catalog.TypePostgreSQL, ConnectionString: "Host=db;Password=${DB_PASSWORD}"}
	elsewhere := catalog.DataSource{ID: "db", Type: catalog.TypePostgreSQL, ConnectionString: "Host=elsewhere;Password=${DB_PASSWORD}"}
	file := catalog.DataSource{ID: "files", Type: catalog.TypeGeoJSON, ConnectionString: "cities.geojson"}
	odd := catalog.DataSource{ID: "odd", Type: catalog.TypeGeoJSON, ConnectionString: "${DB_PASSWORD}.geojson"}
	of := func(sources ...catalog.DataSource) *catalog.Model {
		m := &catalog.Model{DataSources: sources}
		for _, source := range sources {
			m.Services = append(m.Services, catalog.Service{ID: source.ID, Layers: []catalog.Layer{{ID: "layer-" + source.ID, DataSource: source.ID}}})
		}
		return m
	}
	for name, test := range map[string]struct {
		next, active *catalog.Model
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
	next := &catalog.Model{
		DataSources: []catalog.DataSource{{ID: "db", Type: catalog.TypePostgreSQL, ConnectionString: "Host=db"}},
		Services:    []catalog.Service{{Layers: []catalog.Layer{{ID: "roads", DataSource: "db"}, {ID: "rivers", DataSource: "db"}}}},
	}
	if _, got := InUse(next, nil, nil); !reflect.DeepEqual(got, []Withheld{{DataSource: "db", Type: catalog.TypePostgreSQL, Layers: []string{"roads", "rivers"}, New: true}}) {
		t.Errorf("%+v", got)
	}
}
