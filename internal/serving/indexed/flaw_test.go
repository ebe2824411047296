package indexed

import (
	"errors"
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
	"github.com/honua-io/honua-gitops/internal/geo/cql"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/test/lib/condition"
)

func collection(features ...string) string {
	return `{"type":"FeatureCollection","features":[` + strings.Join(features, ",") + `]}`
}

const goodFeature = `{"type":"Feature","id":"good","properties":{"n":1},"geometry":{"type":"Point","coordinates":[1,2]}}`

// A faulty feature does not prevent the others from being served, and the checks name it.
func TestOneBadFeature(t *testing.T) {
	for name, bad := range map[string]string{
		"an empty point":       `{"type":"Feature","properties":{"n":2},"geometry":{"type":"Point","coordinates":[]}}`,
		"a ring of three":      `{"type":"Feature","properties":{"n":2},"geometry":{"type":"Polygon","coordinates":[[[0,0],[1,1],[0,0]]]}}`,
		"an unknown type":      `{"type":"Feature","properties":{"n":2},"geometry":{"type":"Circle","coordinates":[1,2]}}`,
		"an infinite place":    `{"type":"Feature","properties":{"n":2},"geometry":{"type":"Point","coordinates":[1e999,2]}}`,
		"an id that is a list": `{"type":"Feature","id":[1],"properties":{"n":2}}`,
		"no feature":           `null`,
	} {
		d, _ := testDriver(t, map[string]string{"f.geojson": collection(goodFeature, bad, strings.Replace(goodFeature, "good", "last", 1))})
		s := open(t, d, "f.geojson")
		got := collect(t, s, &model.Layer{}, geo.Query{Limit: 9})
		if len(got) != 3 || !strings.Contains(got[1], `"geometry":null`) || !strings.Contains(got[2], `"coordinates":[1,2]`) {
			t.Errorf("%s: %v", name, got)
		}
		findings, err := s.Check(t.Context(), &model.Layer{})
		named := false
		for _, f := range findings {
			named = named || (f.Code == geo.CodeFeature && f.Warning && strings.Contains(f.Message, "features[1]"))
		}
		if err != nil || !named {
			t.Errorf("%s: %v, %v", name, findings, err)
		}
	}
}

// Ids from the file are kept, even if other features have none.
func TestGivenIDsStay(t *testing.T) {
	feature := func(id string) string { return `{"type":"Feature",` + id + `"properties":{"key":5.0}}` }
	d, _ := testDriver(t, map[string]string{"f.geojson": collection(
		feature(`"id":1.0,`), feature(``), feature(`"id":"x",`), feature(`"id":"x",`), feature(`"id":2,`), feature(`"id":1e2,`))})
	s := open(t, d, "f.geojson")
	// The second feature cannot get the id 2, because another one has it.
	want := []string{`"id":1,`, `"id":"2-",`, `"id":"x",`, `"id":4,`, `"id":2,`, `"id":100,`}
	got := collect(t, s, &model.Layer{}, geo.Query{Limit: 9})
	for i, id := range want {
		if !strings.Contains(got[i], id) {
			t.Errorf("%d: %s, want %s", i, got[i], id)
		}
		text := strings.Trim(strings.TrimPrefix(id, `"id":`), `",`)
		if found, err := s.Get(t.Context(), &model.Layer{}, text, geo.CRS{}); err != nil || string(found) != got[i] {
			t.Errorf("%s: %s, %v", text, found, err)
		}
	}
	if found, err := s.Get(t.Context(), &model.Layer{}, "1.0", geo.CRS{}); err != nil || string(found) != got[0] {
		t.Errorf("the file's own spelling: %s, %v", found, err)
	}
	findings, err := s.Check(t.Context(), &model.Layer{})
	if err != nil || len(findings) != 1 || !findings[0].Warning || !strings.Contains(findings[0].Message, "features[1]") {
		t.Errorf("%v, %v", findings, err)
	}
	if one := collect(t, s, &model.Layer{IDColumn: "key"}, geo.Query{Limit: 1}); !strings.Contains(one[0], `"id":5,`) {
		t.Error(one)
	}
}

// Times without a zone are in UTC.
func TestTimesWithoutZone(t *testing.T) {
	d, _ := testDriver(t, map[string]string{"f.geojson": collection(`{"type":"Feature","properties":{"t":"2020-01-02T12:00:00"}}`)})
	s := open(t, d, "f.geojson")
	layer := &model.Layer{Properties: []model.Property{{Name: "t", Type: "datetime"}}}
	if findings, err := s.Check(t.Context(), layer); err != nil || len(findings) != 1 || findings[0].Code != geo.CodeOrder || !findings[0].Warning {
		t.Errorf("%v, %v", findings, err)
	}
	for day, want := range map[string]int{"2020-01-02": 1, "2020-01-03": 0} {
		interval := condition.Where(&cql.During{Property: "t", From: at(day), To: at(day).AddDate(0, 0, 1)})
		if got := collect(t, s, layer, geo.Query{Limit: 9, Where: interval}); len(got) != want {
			t.Errorf("%s: %v", day, got)
		}
	}
}

// At staging, a file with a system that cannot be converted is refused, and the error names the system.
// Content that is already active is still served.
func TestUnknownSystem(t *testing.T) {
	foreign := strings.Replace(collection(goodFeature), `"features"`, `"crs":{"type":"name","properties":{"name":"urn:ogc:def:crs:EPSG::2"}},"features"`, 1)
	d, _ := testDriver(t, map[string]string{"f.geojson": foreign})
	s := open(t, d, "f.geojson")
	findings, err := s.Check(t.Context(), &model.Layer{})
	if err != nil || len(findings) != 1 || findings[0].Warning || !strings.Contains(findings[0].Message, "EPSG::2") || !strings.Contains(findings[0].Message, "ogr2ogr -t_srs") {
		t.Errorf("%v, %v", findings, err)
	}
	if got := collect(t, s, &model.Layer{}, geo.Query{Limit: 9}); len(got) != 1 {
		t.Error(got)
	}
	for _, name := range []string{"urn:ogc:def:crs:OGC:1.3:CRS84", "EPSG:4326", "urn:ogc:def:crs:EPSG::4326", "urn:ogc:def:crs:EPSG::4979", "http://www.opengis.net/def/crs/OGC/1.3/CRS84"} {
		if x, err := decode(t, []byte(strings.Replace(foreign, "urn:ogc:def:crs:EPSG::2", name, 1))); err != nil || x.SRID() != geo.WGS84 {
			t.Errorf("%s is not taken for WGS 84", name)
		}
	}
}

// A file whose metres are declared as degrees is refused. Degrees that are declared as metres are served with a warning,
// because a small area near the origin looks the same.
func TestUnitsOfOtherSystems(t *testing.T) {
	for _, test := range []struct {
		code            int
		points, message string
		warning         bool
	}{
		{4258, "[9,48] [10,49]", "", false},
		{4269, "[691607,5334760]", "found a position in features[0]; expected longitude and latitude (1 of 1 features", false},
		{4258, "[9,48] [10,49] [691607,5334760]", "found a position in features[2]; expected longitude and latitude (1 of 3 features", true},
		{25832, "[691607,5334760] [9,48]", "", false},
		{25832, "[9,48] [10,49]", "found a position in features[0], and only such positions; EPSG:25832 has metres or feet", true},
		{4807, "[3,52]", "", false}, // in grads
		{3857, "[9,48]", "found a position in features[0], and only such positions; EPSG:3857 has metres or feet", true},
	} {
		var features []string
		for point := range strings.FieldsSeq(test.points) {
			features = append(features, `{"type":"Feature","id":`+strconv.Itoa(len(features)+1)+`,"geometry":{"type":"Point","coordinates":`+point+`},"properties":{}}`)
		}
		d, _ := testDriver(t, map[string]string{"f.geojson": strings.Replace(collection(features...), `"features"`, fmt.Sprintf(`"crs":{"type":"name","properties":{"name":"EPSG:%d"}},"features"`, test.code), 1)})
		found, err := open(t, d, "f.geojson").Check(t.Context(), &model.Layer{SRID: test.code})
		if err != nil || (len(found) > 0) != (test.message != "") || (len(found) > 0 && (!strings.Contains(found[0].Message, test.message) || found[0].Warning != test.warning || found[0].Code != geo.CodeSRID)) {
			t.Errorf("%d, %s: %+v, %v", test.code, test.points, found, err)
		}
	}
}

// Pages that continue from a feature show each feature once, in both directions, with and without
// conditions.
func TestPagesContinueFromAFeature(t *testing.T) {
	features := make([]string, 23)
	for i := range features {
		features[i] = `{"type":"Feature","id":"k` + string(rune('a'+22-i)) + `","properties":{"odd":` + []string{"false", "true"}[i%2] + `}}`
	}
	d, _ := testDriver(t, map[string]string{"f.geojson": collection(features...), "g.geojson": collection(`{"type":"Feature"}`, `{"type":"Feature"}`)})
	s := open(t, d, "f.geojson")
	for _, where := range []*cql.Filter{nil, condition.Where(condition.Equal("odd", true))} {
		all := collect(t, s, &model.Layer{}, geo.Query{Limit: 99, Where: where})
		var forwards, backwards []string
		var last geo.Page
		ask := func(from *geo.Cursor) (part []string) {
			page, err := s.Query(t.Context(), &model.Layer{}, geo.Query{Limit: 4, From: from, Where: where}, func(f []byte) error {
				part = append(part, string(f))
				return nil
			})
			if err != nil || page.Matched != len(all) || !page.Keyed {
				t.Fatalf("%+v, %v", page, err)
			}
			last = page
			return part
		}
		for forwards = ask(nil); last.Next != nil; {
			forwards = append(forwards, ask(last.Next)...)
		}
		backwards = ask(&geo.Cursor{Key: last.Previous.Key, Value: last.Previous.Value, Before: true})
		for last.Previous != nil {
			backwards = append(ask(last.Previous), backwards...)
		}
		if strings.Join(forwards, "") != strings.Join(all, "") || !strings.HasPrefix(strings.Join(all, ""), strings.Join(backwards, "")) || len(backwards) < len(all)-4 {
			t.Errorf("%d forwards, %d backwards of %d", len(forwards), len(backwards), len(all))
		}
	}
	for name, from := range map[string]geo.Cursor{"another key": {Key: "name", Value: "1:x"}, "no place": {Key: "id", Value: "x"}} {
		if _, err := s.Query(t.Context(), &model.Layer{}, geo.Query{Limit: 4, From: &from}, nil); !errors.Is(err, geo.ErrCursor) {
			t.Errorf("%s: %v", name, err)
		}
	}
	// Ids that are positions in the file do not identify features, so pages continue from offsets.
	page, err := open(t, d, "g.geojson").Query(t.Context(), &model.Layer{}, geo.Query{Limit: 1}, func([]byte) error { return nil })
	if err != nil || page.Keyed {
		t.Errorf("%+v, %v", page, err)
	}
}

// flawsOf returns what is wrong with the features of a file.
func flawsOf(t *testing.T, features string) []string {
	t.Helper()
	d, err := decode(t, []byte(`{"type":"FeatureCollection","features":[{"type":"Feature"},`+features+`]}`))
	if err != nil {
		t.Fatal(err)
	}
	var reasons []string
	for _, f := range d.Warnings() {
		reasons = append(reasons, strings.TrimPrefix(f.Message, "features are served without a part that is wrong: features[1]: "))
	}
	return reasons
}

// A faulty feature is served without its faulty part, and the warning names this part.
func TestFaultyParts(t *testing.T) {
	for features, want := range map[string]string{
		`null`:                                  "it is null, no feature",
		`{"type":"Point","coordinates":[7,51]}`: `its type is "Point", not "Feature"`,
	} {
		if got := flawsOf(t, features); len(got) != 1 || got[0] != want {
			t.Errorf("%s: %q, want %q", features, got, want)
		}
	}
	for geometry, want := range map[string]string{
		`"POINT(7 51)"`:                             "neither an object nor null",
		`{"type":"Point","coordinates":[]}`:         "a point without coordinates",
		`{"type":"Point","coordinates":["7","51"]}`: "coordinates are not those of its type: a coordinate is a string, not a number",
		`{"type":"LineString"}`:                     "coordinates are not those of its type",
		`{"type":"LineString","coordinates":{}}`:    "coordinates are not those of its type",
		`{"type":"GeometryCollection","geometries":{"type":"Point","coordinates":[7,51]}}`: `a GeometryCollection without an array "geometries"`,
	} {
		if got := flawsOf(t, `{"type":"Feature","geometry":`+geometry+`}`); len(got) != 1 || got[0] != "geometry: "+want {
			t.Errorf("%s: %q, want %q", geometry, got, want)
		}
	}
}

// A file whose points are all empty has nothing on the map, but its features can be read.
func TestEmptyPointsAreNoFault(t *testing.T) {
	if _, err := decode(t, []byte(`{"type":"FeatureCollection","features":[{"type":"Feature","geometry":{"type":"Point","coordinates":[]}}]}`)); err != nil {
		t.Error(err)
	}
}

func TestPositionsThatAreNoDegrees(t *testing.T) {
	for position, outside := range map[string]bool{
		"[360,90]": false, "[-360,-90]": false, "[901,51]": true, "[-901,51]": true, "[7,91]": true, "[7,-91]": true,
	} {
		d, err := decode(t, []byte(`{"type":"Point","coordinates":`+position+`}`))
		if err != nil {
			t.Fatal(err)
		}
		if findings := d.Misplaced(); (len(findings) > 0) != outside {
			t.Errorf("%s: %v", position, findings)
		}
	}
}
