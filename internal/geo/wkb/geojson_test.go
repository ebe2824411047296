package wkb

import (
	"fmt"
	"math"
	"strconv"
	"strings"
	"testing"
)

func TestEveryGroupOfDecimals(t *testing.T) {
	for group := range 10_000 {
		for _, text := range []string{fmt.Sprintf("-179.%d%04d%04d", group%10, group, 9999-group), fmt.Sprintf("7.0%04d", group)} {
			value, _ := strconv.ParseFloat(text, 64)
			if got := string(AppendNumber(nil, value)); got != strconv.FormatFloat(value, 'f', -1, 64) {
				t.Fatalf("%s is written as %s", text, got)
			}
		}
	}
}

func TestEmptyPointsAreLeftOutOfCollections(t *testing.T) {
	const point = `{"type":"Point","coordinates":[1,2]}`
	for text, want := range map[string]string{
		"GEOMETRYCOLLECTION(POINT EMPTY, POINT(1 2), POINT EMPTY, POINT(1 2))": `{"type":"GeometryCollection","geometries":[` + point + "," + point + "]}",
		"GEOMETRYCOLLECTION(POINT EMPTY)":                                      `{"type":"GeometryCollection","geometries":[]}`,
		"MULTIPOINT(EMPTY, (1 2))":                                             `{"type":"MultiPoint","coordinates":[[1,2]]}`,
	} {
		geometry, err := FromWKT(text)
		if err != nil {
			t.Fatal(err)
		}
		if got, err := AppendGeoJSON(nil, geometry, Options{}); err != nil || string(got) != want {
			t.Errorf("%s is written as %s (%v)", text, got, err)
		}
	}
}

// Read as a point, the count and the first coordinates of this line are two NaNs.
func TestLineIsNotTakenForAnEmptyPoint(t *testing.T) {
	value := math.Float64frombits(0x3FF000007FF80000)
	geometry, err := FromWKT(fmt.Sprintf("GEOMETRYCOLLECTION(LINESTRING(%[1]v %[1]v, 2 2))", value))
	if err != nil {
		t.Fatal(err)
	}
	if got, err := AppendGeoJSON(nil, geometry, Options{}); err != nil || !strings.Contains(string(got), `"LineString"`) {
		t.Errorf("the collection is written as %s (%v)", got, err)
	}
}
