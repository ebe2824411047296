package wkb

import (
	"bytes"
	"fmt"
	"testing"
)

func TestShapeEqualsTheGeneralConversion(t *testing.T) {
	for _, text := range []string{
		`{"type":"Point","coordinates":[1.50,-2e-7]}`, `{"type":"Point","coordinates":[1,2,3,4]}`, `{"type":"Point","coordinates":[]}`,
		`{"coordinates":[[1,2,3],[3,4]],"type":"LineString"}`, `{"type":"LineString","coordinates":[]}`,
		`{"type":"Polygon","coordinates":[[[0,0],[9,0],[9,9],[0,0]],[[1,1],[2,1],[2,2],[1,1]]]}`,
		`{"type":"MultiPoint","coordinates":[[1,2],[3,4]]}`, `{"type":"MultiLineString","coordinates":[[[1,2],[3,4]],[]]}`,
		`{"type":"MultiPolygon","coordinates":[[[[0,0],[9,0],[9,9],[0,0]]],[[[0,0],[1,0],[1,1],[0,0]]]]}`,
		`{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[1,2]},{"type":"GeometryCollection","geometries":[]}]}`,
		`{"type":"Circle","coordinates":[1,2]}`, `{"type":"Point","coordinates":["1",2]}`, `{"type":"Polygon","coordinates":[[1,2]]}`,
	} {
		want, wantErr := FromGeoJSON([]byte(text))
		var got Shape
		err := got.Read(ObjectOf([]byte(text)))
		if (err != nil) != (wantErr != nil) || (err == nil && !bytes.Equal(got.WKB, want)) {
			t.Errorf("%s: %x, %v; want %x, %v", text, got.WKB, err, want, wantErr)
		}
	}
}

// ISO 13249-3 requires a collection and all its parts to have the same dimensions.
func TestShapeWithHeightsHasThemInAllParts(t *testing.T) {
	var got Shape
	if err := got.Read(ObjectOf([]byte(`{"type":"MultiPoint","coordinates":[[0,0],[0,0,2]]}`))); err != nil {
		t.Fatal(err)
	}
	const origin = "01e9030000" + "00000000000000000000000000000000"
	if want := "01ec03000002000000" + origin + "010000000000f87f" + origin + "0000000000000040"; fmt.Sprintf("%x", got.WKB) != want {
		t.Errorf("%x", got.WKB)
	}
}

// Imported data depends on how FromGeoJSON reads irregular geometries.
func TestFromGeoJSONReadsIrregularGeometries(t *testing.T) {
	for text, wkt := range map[string]string{
		`{ "TYPE": "Point", "coordinates": [ 1, 2 ] }`:                       "POINT(1 2)",
		`{"type":"Feature","geometry":{"type":"Point","coordinates":[1,2]}}`: "POINT(1 2)",
		`{"type":"Point","coordinates":[null,2]}`:                            "POINT(0 2)",
		`{"type":"Point","coordinates":[1]}`:                                 "POINT EMPTY",
		`{"type":"LineString","coordinates":[[1,2],[3,4,5]]}`:                "LINESTRING(1 2,3 4)",
		`{"type":"MultiPoint","coordinates":[[1,2],[3,4,5]]}`:                "MULTIPOINT((1 2),(3 4 5))",
		`{"type":"Circle","coordinates":[]}`:                                 "",
		`{"type":"Point"}`:                                                   "",
		`{"type":"Point","coordinates":[1,2,3,"4"]}`:                         "",
		`{"type":"Point","coordinates":[1,`:                                  "",
	} {
		want, wantErr := FromWKT(wkt)
		got, err := FromGeoJSON([]byte(text))
		if (err != nil) != (wantErr != nil) || (err == nil && !bytes.Equal(got, want)) {
			t.Errorf("%s: %x, %v; want %x", text, got, err, want)
		}
	}
}
