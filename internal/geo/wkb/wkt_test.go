package wkb

import "testing"

func TestFromWKT(t *testing.T) {
	for text, want := range map[string]string{
		"POINT (1 1)":                          `{"type":"Point","coordinates":[1,1]}`,
		"POINT Z (2 2 100)":                    `{"type":"Point","coordinates":[2,2,100]}`,
		"PointZ(2 2 100)":                      `{"type":"Point","coordinates":[2,2,100]}`,
		"POINT(2 2 100)":                       `{"type":"Point","coordinates":[2,2,100]}`,
		"POINT M (7 7 5)":                      `{"type":"Point","coordinates":[7,7]}`,
		"POINT ZM (7 7 5 9)":                   `{"type":"Point","coordinates":[7,7,5]}`,
		"POINT(7 7 5 9)":                       `{"type":"Point","coordinates":[7,7,5]}`,
		"POINT(6  -6e1)":                       `{"type":"Point","coordinates":[6,-60]}`,
		"POINT EMPTY":                          `null`,
		"LINESTRING Z (3 3 1,4 4 2)":           `{"type":"LineString","coordinates":[[3,3,1],[4,4,2]]}`,
		"MULTIPOINT (4 4, 5 5)":                `{"type":"MultiPoint","coordinates":[[4,4],[5,5]]}`,
		"MULTIPOINT ((4 4), (5 5))":            `{"type":"MultiPoint","coordinates":[[4,4],[5,5]]}`,
		"MULTIPOINT Z ((4 4 1), (5 5 1))":      `{"type":"MultiPoint","coordinates":[[4,4,1],[5,5,1]]}`,
		"POLYGON((0 0,1 0,1 1,0 0))":           `{"type":"Polygon","coordinates":[[[0,0],[1,0],[1,1],[0,0]]]}`,
		"POLYGON Z ((0 0 5,1 0 6,1 1 7))":      `{"type":"Polygon","coordinates":[[[0,0,5],[1,0,6],[1,1,7],[0,0,5]]]}`,
		"POLYGON((0 0,1 0))":                   `{"type":"Polygon","coordinates":[[[0,0],[1,0]]]}`,
		"MULTIPOLYGON(((0 0,1 0,1 1,0 0)))":    `{"type":"MultiPolygon","coordinates":[[[[0,0],[1,0],[1,1],[0,0]]]]}`,
		"MULTILINESTRING EMPTY":                `{"type":"MultiLineString","coordinates":[]}`,
		"GEOMETRYCOLLECTION(POINT(1 1))":       `{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[1,1]}]}`,
		"COMPOUNDCURVE((0 0,1 1))":             `{"type":"LineString","coordinates":[[0,0],[1,1]]}`,
		"TIN Z (((0 0 0,1 0 0,1 1 0,0 0 0)))":  `{"type":"MultiPolygon","coordinates":[[[[0,0,0],[1,0,0],[1,1,0],[0,0,0]]]]}`,
		"multisurface(((0 0,1 0,1 1,0 0)))":    `{"type":"MultiPolygon","coordinates":[[[[0,0],[1,0],[1,1],[0,0]]]]}`,
		"POINT":                                "",
		"POINT(1)":                             "",
		"POINT(1 2":                            "",
		"POINT(1 2) x":                         "",
		"CIRCLE(1 2)":                          "",
		"LINESTRING(1 2;3 4)":                  "",
		"POLYGON((0 0,1 0,1 1,0 0),(0 0 1 0))": "",
		"GEOMETRYCOLLECTION((0 0))":            "",
	} {
		encoded, err := FromWKT(text)
		if err == nil {
			encoded, err = AppendGeoJSON(nil, encoded, Options{})
		}
		if got := string(encoded); (err == nil) != (want != "") || (err == nil && got != want) {
			t.Errorf("%s: %s, %v; not %s", text, got, err, want)
		}
	}
}

func FuzzFromWKT(f *testing.F) {
	f.Add("MULTIPOINT Z ((4 4 1), (5 5 1))")
	f.Add("GEOMETRYCOLLECTION(POINT EMPTY,CURVEPOLYGON(CIRCULARSTRING(0 0,1 1,0 0)))")
	f.Fuzz(func(t *testing.T, text string) {
		encoded, err := FromWKT(text)
		if err != nil {
			return
		}
		if _, err := AppendGeoJSON(nil, encoded, Options{}); err != nil && len(encoded) == 0 {
			t.Errorf("%q: %v", text, err)
		}
	})
}
