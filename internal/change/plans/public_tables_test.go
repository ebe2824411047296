package plans

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

func TestCheckOnGeometryOrFeatureIDIsNotHidden(t *testing.T) {
	roads := &TableData{Fits: true, Key: "code", Columns: []string{"code", "lanes", "owner"}}
	withGeometryColumn := &TableData{Fits: true, Key: "code", Columns: []string{"code", "lanes", "geometry"}}
	const example = "geometry IS NOT NULL AND lanes > 0"
	for name, test := range map[string]struct {
		check model.Check
		table *TableData
		// idColumn is that of the layer before and after.
		idColumn string
		hidden   bool
	}{
		"the alias":                       {check: model.Check{Every: example}, table: roads},
		"the alias, without a database":   {check: model.Check{Every: example}},
		"the geometry column":             {check: model.Check{Every: "geom IS NOT NULL"}, table: roads},
		"the primary key":                 {check: model.Check{Every: "code > 0"}, table: roads},
		"a unique primary key":            {check: model.Check{Unique: []string{"code", "lanes"}}, table: roads},
		"a hidden column":                 {check: model.Check{Every: "geometry IS NULL OR owner = 'x'"}, table: roads, hidden: true},
		"a hidden column called geometry": {check: model.Check{Every: example}, table: withGeometryColumn, hidden: true},
		"a table that was not read":       {check: model.Check{Every: example}, table: &TableData{}, hidden: true},
		"unique has no alias":             {check: model.Check{Unique: []string{"geometry"}}, hidden: true},
		"a key that is not known":         {check: model.Check{Every: "code > 0"}, hidden: true},
		"a key that is not the feature id": {
			check: model.Check{Every: "code > 0"}, idColumn: "lanes", hidden: true,
			table: &TableData{Fits: true, Key: "lanes", Columns: roads.Columns},
		},
	} {
		before := roadsModel(test.idColumn)
		after := roadsModel(test.idColumn, test.check)
		var data []LayerData
		if test.table != nil {
			data = append(data, LayerData{Layer: &after.Services[0].Layers[0], Table: test.table})
		}
		plan := DiffWithData(before, after, data)
		hidden := slices.ContainsFunc(plan.Reasons, func(r Reason) bool { return r.Code == "layer-check-on-hidden-data" })
		if hidden != test.hidden || (plan.Risk == model.RiskHigh) != test.hidden {
			t.Errorf("%s: the risk is %v, for %+v", name, plan.Risk, plan.Reasons)
		}
	}
}

// The key of a looked-up table is the idColumn that an unapproved layer asks for, if it has one.
func TestUnapprovedIDColumnIsNotPublic(t *testing.T) {
	next := roadsModel("owner")
	public := PublicTablesOf(roadsModel("")).WithTable(&TableData{Fits: true, Key: "owner"})
	if public.CoversCheck(&next.DataSources[0], &next.Services[0].Layers[0], model.Check{Every: "owner = 'x'"}) {
		t.Error("a check on the new idColumn may run before its approval")
	}
}

func TestPrimaryKeyIsHiddenWhileAnotherColumnIsTheFeatureID(t *testing.T) {
	next := roadsModel("")
	public := PublicTablesOf(roadsModel("lanes")).WithTable(&TableData{Fits: true, Key: "code"})
	if public.CoversCheck(&next.DataSources[0], &next.Services[0].Layers[0], model.Check{Every: "code > 0"}) {
		t.Error("a check on the primary key may run, although no public layer shows it")
	}
}

// roadsModel has a public database layer that lists only the column lanes.
func roadsModel(idColumn string, checks ...model.Check) *model.Model {
	return &model.Model{
		DataSources: []model.DataSource{{ID: "gis", Type: model.TypePostgreSQL, ConnectionString: "${DB}"}},
		Services: []model.Service{{ID: "town", Layers: []model.Layer{{
			ID: "roads", Service: "town", DataSource: "gis", Table: "roads", GeometryColumn: "geom", IDColumn: idColumn,
			Properties: []model.Property{{Name: "lanes", Type: "integer"}}, Checks: checks,
		}}}},
	}
}

func TestListedPropertyCalledGeometryIsNoAlias(t *testing.T) {
	next := roadsModel("")
	layer := &next.Services[0].Layers[0]
	layer.Properties = append(layer.Properties, model.Property{Name: "geometry", Type: "string"})
	if PublicTablesOf(roadsModel("")).CoversCheck(&next.DataSources[0], layer, model.Check{Every: "geometry = 'x'"}) {
		t.Error("a check on a column that only the unapproved layer lists may run")
	}
}
