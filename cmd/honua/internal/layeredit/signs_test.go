package layeredit

import (
	"fmt"
	"math"
	"strings"
	"testing"
)

// refusal returns why Add refuses a file, or "".
func (r *repository) refusal(name, content string, o Options) string {
	r.Helper()
	r.write(name, content)
	if _, err := r.open().Add(r.Context(), []string{name}, o); err != nil {
		return err.Error()
	}
	return ""
}

func axes(x, y string, srid int) Options {
	return Options{X: x, Y: y, SRID: srid}
}

func TestAddRefusesWhatTheFileDoesNotDecide(t *testing.T) {
	const warsaw = "code,X,Y\nA,5788456.5,7500833.1\n"
	for _, test := range []struct {
		name, content string
		first         Options
		says          string
		second        Options
		lon, lat      float64
	}{
		{
			"towns.csv", "name,lon,lat\nPlze\xf2,13.4,49.7\n", Options{}, `--encoding windows-1250 reads "Plzeň"`,
			Options{Encoding: "windows-1250"}, 13.4, 49.7,
		},
		{"pair.csv", "code,geo\na,\"2.35, 48.85\"\n", Options{}, "--x geo.0 --y geo.1 reads the longitude first", axes("geo.0", "geo.1", 0), 2.35, 48.85},
		{"stated.csv", "code,geo\na,\"48.85, 2.35\"\n", Options{WKT: "geo"}, "comes first", axes("geo.1", "geo.0", 0), 2.35, 48.85},
		{"array.json", `[{"location": [2.35, 48.85]}]`, Options{}, "--x location.0 --y location.1", axes("location.0", "location.1", 0), 2.35, 48.85},
		{"text.json", `[{"geo": "2.35, 48.85"}]`, Options{}, "--x geo.0 --y geo.1", axes("geo.0", "geo.1", 0), 2.35, 48.85},
		{"site.csv", "easting,northing\n12.5,3\n", Options{}, "set srid", Options{SRID: 4326}, 12.5, 3},
		{"site.json", `[{"easting": 12.5, "northing": 3}]`, Options{}, "set srid", Options{SRID: 4326}, 12.5, 3},
		{"marks.csv", warsaw, Options{SRID: 2178}, "swapped: only then are most features in the area of use of EPSG:2178; add --x Y --y X", axes("Y", "X", 2178), 21.01, 52.23},
		{"kassel.csv", "code,X,Y\nA,5686000,3535000\n", Options{SRID: 31467}, "x and y seem to be swapped", axes("Y", "X", 31467), 9.5, 51.31},
	} {
		r := newRepository(t)
		if got := r.refusal(test.name, test.content, test.first); !strings.Contains(got, test.says) {
			t.Errorf("%s: got the refusal %q, want %q", test.name, got, test.says)
			continue
		}
		extent := r.add(test.name, test.content, test.second).Extent
		if math.Hypot(extent[0]-test.lon, extent[1]-test.lat) > 0.01 {
			t.Errorf("%s is at %v, want %v, %v", test.name, extent, test.lon, test.lat)
		}
	}
}

func TestAddWritesTheOrderThatTheValuesSettle(t *testing.T) {
	for _, test := range []struct{ name, content, x string }{
		{"east.csv", "geo,n\n\"139.69, 35.68\",a\n", "geo.0"},
		{"north.csv", "geo,n\n\"35.68, 139.69\",a\n", "geo.1"},
		{"letters.csv", "geo,n\n\"35.68 N, 139.69 E\",a\n", "geo.1"},
		{"array.json", `[{"coordinates": [35.68, 139.69]}]`, "coordinates.1"},
		{"text.json", `[{"geo": "139.69, 35.68"}]`, "geo.0"},
	} {
		r := newRepository(t)
		extent := r.add(test.name, test.content, Options{}).Extent
		if x := r.open().models["production"].DataSources[0].Options.X; x != test.x || extent[0] != 139.69 {
			t.Errorf("%s: x is %q, and the extent %v", test.name, x, extent)
		}
	}
}

func TestAddPrintsTheSignsOfAFirstVersion(t *testing.T) {
	const outlier = "outliers: 1 of 31 features is "
	for row, want := range map[string]string{
		"W,0,0,a":            outlier + "at 0,0",
		"W,50,8,a":           outlier + "far outside the layer",
		"W,8,50,MÃ¼ller":     "garbled-text: 1 value is garbled by a wrong encoding, in name (line 32 of wells.csv)",
		"W,8,50,M\ufffdller": "garbled-text",
		"W,13.4,52.5,Müller": "",
	} {
		content := withColumn("name", func(int) any { return "a" }) + row + "\n"
		warnings := fmt.Sprint(newRepository(t).add("wells.csv", content, Options{}).Warnings)
		if !strings.Contains(warnings, want) || strings.Contains(warnings, "expectedChanges") != (want != "") {
			t.Errorf("%s: got %s, want %q", row, warnings, want)
		}
	}
}

func TestAddWarnsOfMixedGeometries(t *testing.T) {
	for second, want := range map[string]bool{"LINESTRING(8 50,9 51)": true, "MULTIPOINT(9 51)": false} {
		warnings := newRepository(t).add("mixed.csv", "n,wkt\na,POINT(8 50)\nb,\""+second+"\"\n", Options{}).Warnings
		if strings.Contains(fmt.Sprint(warnings), "QGIS") != want {
			t.Errorf("%s: got %q", second, warnings)
		}
	}
}

func TestWrongDeclarationIsToldByItsBytes(t *testing.T) {
	for word, want := range map[string]bool{"РњРѕСЃРєРІР°": true, "Москва": false} {
		if got := wasUTF8([]string{word}, "windows-1251"); got != want {
			t.Errorf("%s: got %t", word, got)
		}
	}
}
