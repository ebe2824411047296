package postgis

import (
	"errors"
	"math"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/model"
)

// A table that changed after a deployment was checked is not read with what is left of it.
func TestTablesThatNoLongerFit(t *testing.T) {
	p := cityMapping(t)
	good := model.Layer{Table: "public.cities", GeometryColumn: "geom", SRID: geo.WGS84, Properties: []model.Property{{Name: "name", Type: "string"}, {Name: "area", Type: "number"}}}
	for name, spoil := range map[string]func(*table, *model.Layer){
		"":                               func(*table, *model.Layer) {},
		"its id column is gone":          func(_ *table, l *model.Layer) { l.IDColumn = "gone" },
		"its geometry column is gone":    func(_ *table, l *model.Layer) { l.GeometryColumn = "gone" },
		"its geometry became a text":     func(_ *table, l *model.Layer) { l.GeometryColumn = "name" },
		"PostGIS is gone":                func(t *table, _ *model.Layer) { t.postgis = "" },
		"a column is gone":               func(_ *table, l *model.Layer) { l.Properties[1].Name = "gone" },
		"a column became something else": func(_ *table, l *model.Layer) { l.Properties[1].Type = "date" },
	} {
		layer := good
		layer.Properties = slices.Clone(good.Properties)
		changed := &table{schema: "public", name: "cities", key: "id", postgis: p.table.postgis, columns: p.table.columns}
		spoil(changed, &layer)
		if _, err := changed.newMapping(&layer); errors.Is(err, geo.ErrUnavailable) != (name != "") {
			t.Errorf("%q: %v", name, err)
		}
	}
}

// Without declared properties, a layer shows all columns except those that are no values.
func TestColumnsThatAreNotShown(t *testing.T) {
	for kind, want := range map[string]string{"geometry": "", "bytea": "", "raster": "", "inet": "string", "int4": "integer"} {
		if got := (&column{typeName: kind}).natural(); got != want {
			t.Errorf("%s is shown as %q", kind, got)
		}
	}
	for _, days := range []int32{math.MaxInt32, math.MinInt32} {
		raw := []byte{byte(uint32(days) >> 24), byte(uint32(days) >> 16), byte(uint32(days) >> 8), byte(uint32(days))}
		if day, ok := dayOf(raw); ok {
			t.Errorf("infinity is shown as %s", day)
		}
	}
}

func TestWhatATableNameCanMean(t *testing.T) {
	for _, test := range []struct {
		name    string
		schemas []string
		first   model.TableName
	}{
		{"public.cities", []string{"gis"}, model.TableName{Schema: "public", Table: "cities"}},
		{"cities", []string{"gis", "public"}, model.TableName{Schema: "gis", Table: "cities"}},
		{"cities", nil, model.TableName{Table: "cities"}},
	} {
		if all := candidates(test.name, test.schemas); len(all) == 0 || all[0] != test.first {
			t.Errorf("%+v: %+v", test, all)
		}
	}
}

// Rows of another system, and those whose coordinates are no numbers, have warnings of their own. They do not show that a
// table has metres instead of degrees.
func TestRowsThatShowNoUnits(t *testing.T) {
	p := cityMapping(t)
	layer := &model.Layer{Table: "public.cities", GeometryColumn: "geom", GeometryType: "Point", SRID: geo.WGS84}
	good := sample{Kind: "ST_Point", SRID: geo.WGS84, Degrees: true, Finite: true, Count: 10, ID: "1", X: 7, Y: 51}
	metres := sample{Kind: "ST_Point", SRID: geo.WGS84, Finite: true, Count: 10, ID: "2", X: 400_000, Y: 5_700_000}
	foreign := metres
	endless := metres
	foreign.SRID = 25832
	endless.Finite = false
	for name, test := range map[string]struct {
		other sample
		said  bool
	}{"metres": {metres, true}, "another system": {foreign, false}, "no numbers": {endless, false}} {
		findings := p.table.checkGroups(p.geometry, layer, []sample{good, test.other})
		if said := slices.ContainsFunc(findings, func(f geo.Finding) bool { return strings.Contains(f.Message, "position [") }); said != test.said {
			t.Errorf("%s: %v", name, findings)
		}
	}
}
