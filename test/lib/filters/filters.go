// Package filters has features, filters in CQL2, and the features that each filter selects. Every kind of data source
// is tested with them.
package filters

import (
	"encoding/json"
	"fmt"
	"strings"
	"testing"

	"github.com/paulmach/orb/encoding/wkt"

	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
)

// Row is one feature. A nil value means null.
type Row struct {
	ID                       int
	Name, Count, Share, Open any
	Day, Seen                any
	Shape                    string // as WKT; empty for none
}

// Rows returns features with nulls, capital letters, umlauts, dates, and shapes on an integer grid.
func Rows() []Row {
	return []Row{
		{1, "Zürich", 5, 0.5, true, "2020-01-01", "2020-01-01T12:00:00Z", "POINT(1 1)"},
		{2, "zürich", -3, 2.0, false, "2021-06-15", "2021-06-15T00:00:00Z", "POINT(5 5)"},
		{3, "Ärzte", 0, 1.25, nil, nil, nil, "LINESTRING(0 0,4 4)"},
		{4, nil, nil, nil, true, "1999-12-31", "1999-12-31T23:59:59.5Z", ""},
		{5, "100%", 5000000000, 26.75, false, "2020-01-01", "2020-01-01T12:00:00.001Z", "POLYGON((2 2,8 2,8 8,2 8,2 2),(4 4,6 4,6 6,4 6,4 4))"},
		{6, `a_b\c`, 7, -0.5, true, "2024-02-29", "2024-02-29T08:30:00Z", "POINT(-3 7)"},
		{7, "it's", 5, 5.0, nil, "2022-01-01", nil, "POINT(4 5)"},
		{8, "", 1, 0.1, false, nil, "2022-01-01T00:00:00Z", "LINESTRING(-5 -5,-5 5)"},
	}
}

// Layer returns a layer with the features. Its table is called places.
func Layer() *model.Layer {
	return &model.Layer{ID: "places", Table: "places", GeometryColumn: "geom", GeometryType: "Geometry", SRID: 4326, Properties: []model.Property{
		{Name: "name", Type: "string"}, {Name: "the count", Type: "integer"}, {Name: "share", Type: "number"},
		{Name: "open", Type: "boolean"}, {Name: "date", Type: "date"}, {Name: "seen", Type: "datetime"},
	}}
}

// Schema returns the properties that filters of the layer can use.
func Schema() cql.Schema {
	return cql.Schema{Properties: Layer().Properties, Geometry: "geom", EPSG: 4326, Degrees: true}
}

// GeoJSON returns a GeoJSON file with the features.
func GeoJSON(t *testing.T, rows []Row) string {
	t.Helper()
	var features []string
	for _, r := range rows {
		var shape any
		if r.Shape != "" {
			geometry, err := wkt.Unmarshal(r.Shape)
			if err != nil {
				t.Fatal(err)
			}
			shape = map[string]any{"type": geometry.GeoJSONType(), "coordinates": geometry}
		}
		// Marshalling texts and numbers cannot fail.
		properties, _ := json.Marshal(map[string]any{"name": r.Name, "the count": r.Count, "share": r.Share, "open": r.Open, "date": r.Day, "seen": r.Seen})
		place, _ := json.Marshal(shape)
		features = append(features, fmt.Sprintf(`{"type":"Feature","id":%d,"geometry":%s,"properties":%s}`, r.ID, place, properties))
	}
	return `{"type":"FeatureCollection","features":[` + strings.Join(features, ",\n") + `]}`
}

// Case is a filter and the ids of the features that it selects.
type Case struct {
	Text, JSON string // JSON may be empty
	IDs        string
}

// Cases returns filters with the features that they select.
func Cases() []Case {
	return []Case{
		{`name = 'Zürich'`, `{"op":"=","args":[{"property":"name"},"Zürich"]}`, "1"},
		{`'Zürich' = name`, "", "1"},
		{`name <> 'Zürich'`, `{"op":"<>","args":[{"property":"name"},"Zürich"]}`, "2 3 5 6 7 8"},
		{`NOT name = 'Zürich'`, `{"op":"not","args":[{"op":"=","args":[{"property":"name"},"Zürich"]}]}`, "2 3 5 6 7 8"},
		{`name > 'a'`, `{"op":">","args":[{"property":"name"},"a"]}`, "2 3 6 7"},
		{`name < 'a'`, "", "1 5 8"},
		{`name = ''`, "", "8"},
		{`name = 'it''s' OR name = 'it\'s'`, "", "7"},
		{`name = 'a_b\\c'`, "", "6"},
		{`"the count" = 5`, `{"op":"=","args":[{"property":"the count"},5]}`, "1 7"},
		{`"the count" >= 5000000000`, "", "5"},
		{`"the count" > 4.5 AND "the count" < 5.5`, "", "1 7"},
		{`3 > "the count"`, "", "2 3 8"},
		{`share = 0.1`, "", "8"},
		{`share = 5`, "", "7"},
		{`share <= -.5`, "", "6"},
		{`share > 1e1`, "", "5"},
		{`open = TRUE`, `{"op":"=","args":[{"property":"open"},true]}`, "1 4 6"},
		{`open <> true`, "", "2 5 8"},
		{`open = 0`, "", "2 5 8"},
		{`open > false`, "", "1 4 6"},
		{`NOT open > false`, "", "2 5 8"},
		{`open IS NULL`, `{"op":"isNull","args":[{"property":"open"}]}`, "3 7"},
		{`(name IS NOT NULL)`, "", "1 2 3 5 6 7 8"},
		{`geom IS NULL`, "", "4"},
		{`NOT (open = true AND name = 'Zürich')`, "", "2 3 5 6 7 8"},
		{`NOT (open = true OR name = 'x')`, "", "2 5 8"},
		{`open = true or name = 'it''s' and "the count" = 5`, "", "1 4 6 7"},
		{`name LIKE '%rich'`, `{"op":"like","args":[{"property":"name"},"%rich"]}`, "1 2"},
		{`name LIKE 'z%'`, "", "2"},
		{`name NOT LIKE 'z%'`, "", "1 3 5 6 7 8"},
		{`name LIKE '_rzte'`, "", "3"},
		{`name LIKE '100\%'`, "", "5"},
		{`name LIKE 'a\_%'`, "", "6"},
		{`name LIKE '%i%i%'`, "", ""},
		{`name LIKE '%'`, "", "1 2 3 5 6 7 8"},
		{`CASEI(name) = CASEI('ZÜRICH')`, `{"op":"=","args":[{"op":"casei","args":[{"property":"name"}]},{"op":"casei","args":["ZÜRICH"]}]}`, "1 2"},
		{`CASEI(name) <> casei('zürich')`, "", "3 5 6 7 8"},
		{`(CASEI(name) LIKE CASEI('%RICH'))`, "", "1 2"},
		{`CASEI(name) NOT LIKE CASEI('ä%')`, "", "1 2 5 6 7 8"},
		{`CASEI(name) IN (CASEI('zÜRICH'), casei('IT''S'))`, "", "1 2 7"},
		{`CASEI(name) LIKE 'A\_B%'`, "", "6"},
		{`CASEI(name) > CASEI('X')`, "", "1 2 3"},
		{`NOT CASEI(name) >= 'ZÜRICH'`, "", "5 6 7 8"},
		{`CASEI('Ã') < CASEI(name)`, "", "3"},
		{`CASEI(name) BETWEEN CASEI('B') AND CASEI('ZÜRICH')`, "", "1 2 7"},
		{`name = CASEI('ZÜRICH')`, "", "2"},
		{`"the count" BETWEEN 0 AND 5`, `{"op":"between","args":[{"property":"the count"},0,5]}`, "1 3 7 8"},
		{`"the count" NOT BETWEEN 0 AND 5`, "", "2 5 6"},
		{`name IN ('Zürich','it''s','x')`, `{"op":"in","args":[{"property":"name"},["Zürich","it's","x"]]}`, "1 7"},
		{`name NOT IN ('Zürich','it''s')`, "", "2 3 5 6 8"},
		{`"the count" IN (5, 7.0)`, "", "1 6 7"},
		{`date = DATE('2020-01-01')`, `{"op":"=","args":[{"property":"date"},{"date":"2020-01-01"}]}`, "1 5"},
		{`date > DATE('2020-01-01')`, "", "2 6 7"},
		{`date IN (DATE('1999-12-31'), '2024-02-29')`, "", "4 6"},
		{`seen = TIMESTAMP('2020-01-01T12:00:00.000Z')`, `{"op":"=","args":[{"property":"seen"},{"timestamp":"2020-01-01T12:00:00Z"}]}`, "1"},
		{`seen > TIMESTAMP('2020-01-01T13:00:00+01:00')`, "", "2 5 6 8"},
		{`seen NOT BETWEEN TIMESTAMP('2020-01-01T00:00:00Z') AND TIMESTAMP('2021-12-31T00:00:00Z')`, "", "4 6 8"},
		{`S_INTERSECTS(geom,BBOX(0,0,3,3))`, `{"op":"s_intersects","args":[{"property":"geom"},{"bbox":[0,0,3,3]}]}`, "1 3 5"},
		{`NOT S_INTERSECTS(geom,BBOX(0,0,3,3))`, "", "2 6 7 8"},
		{`S_INTERSECTS(geom,POINT(5 5))`, `{"op":"s_intersects","args":[{"property":"geom"},{"type":"Point","coordinates":[5,5]}]}`, "2"},
		{`S_INTERSECTS(geom,POINT(4 5))`, "", "5 7"},
		{`S_INTERSECTS(geom,LINESTRING(0 4,4 0))`, "", "3 5"},
		{`S_INTERSECTS(geom,POLYGON((4.5 4.5,5.5 4.5,5.5 5.5,4.5 5.5,4.5 4.5)))`, "", "2"},
		{`S_INTERSECTS(POLYGON((-9 -9,9 -9,9 9,-9 9,-9 -9)),geom)`, "", "1 2 3 5 6 7 8"},
		{`S_INTERSECTS(geom,MULTIPOINT((1 1),(-3 7)))`, "", "1 3 6"},
		{`S_INTERSECTS(geom,POINT Z (1 1 300))`, "", "1 3"},
		{`S_INTERSECTS(geom,BBOX(170,-10,-4,10))`, "", "8"},
		{`S_INTERSECTS(geom,BBOX(0,0,3,3)) OR name LIKE 'z%'`, "", "1 2 3 5"},
		{`S_INTERSECTS(geom,BBOX(0,0,3,3)) AND NOT S_INTERSECTS(geom,POINT(3 3))`, "", "1"},
		{`TRUE`, `true`, "1 2 3 4 5 6 7 8"},
		{`FALSE OR NOT FALSE AND open = TRUE`, "", "1 4 6"},
	}
}
