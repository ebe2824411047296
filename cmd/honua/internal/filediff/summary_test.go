package filediff

import (
	"fmt"
	"slices"
	"testing"
)

func shape(name, kind, coordinates string) string {
	return fmt.Sprintf(`{"type":"Feature","properties":{"name":%q},"geometry":{"type":%q,"coordinates":%s}}`, name, kind, coordinates)
}

// A hundredth of a degree is 1,113 m at the equator.
func TestSummaryCallsGeometryChangesWhatTheyAre(t *testing.T) {
	const square = "[[[1,0],[1.01,0],[1.01,0.01],[1,0.01],[1,0]]]"
	for _, test := range []struct {
		kind, old, next, want string
		differs               bool
	}{
		{"Polygon", square, "[[[0.99,-0.01],[1.02,-0.01],[1.02,0.02],[0.99,0.02],[0.99,-0.01]]]", "1 reshaped (1,600 m), of 1", true},
		{"Polygon", square, "[[[1.001,0],[1.011,0],[1.011,0.01],[1.001,0.01],[1.001,0]]]", "1 moved (110 m), of 1", true},
		{"Polygon", square, "[[[1,0],[1,0.01],[1.01,0.01],[1.01,0],[1,0]]]", "1 with reversed or rotated rings, of 1", false},
		{"LineString", "[[1,0],[1.01,0]]", "[[1.01,0],[1,0]]", "1 line reversed, of 1", true},
		{"LineString", "[[1,0,5],[1.01,0,5]]", "[[1,0,5],[1.01,0,7.5]]", "1 changes in height (by up to 2.5), of 1", true},
		{"Point", "[1,0,5]", "[1,0,9]", "1 changes in height (by up to 4), of 1", true},
		{"Point", "[1.123454,0.123454]", "[1.12345,0.12345]", "1 rounded, of 1", true},
		{"Point", "[1.123454,0.123454]", "[1.123458,0.123454]", "1 moved (under 1 m), of 1", true},
	} {
		f := diffTexts(t, "a.geojson", shape("A", test.kind, test.old), shape("A", test.kind, test.next), Options{}).Files[0]
		if f.Summary != test.want || f.Differs != test.differs {
			t.Errorf("%s: got %q and %t, want %q and %t", test.next, f.Summary, f.Differs, test.want, test.differs)
		}
	}
}

func TestFlaggedAndLargestChangesComeFirst(t *testing.T) {
	var old, next []string
	for i := range 40 {
		name := fmt.Sprint("Area ", i)
		lon := 4.000004 + float64(i)/100
		area := func(decimals int, top float64) string {
			return shape(name, "Polygon", fmt.Sprintf("[[[%.*f,52],[%.*f,52],[%.*f,%v],[%.*f,52]]]",
				decimals, lon, decimals, lon+0.005, decimals, lon+0.005, top, decimals, lon))
		}
		old = append(old, area(6, 52.005))
		next = append(next, area(5, max(52.005, map[int]float64{30: 52.006, 35: 52.009}[i])))
	}
	next = append(next, shape("Lost", "Point", "[0,0]"))
	f := diffTexts(t, "a.geojson", collection(old...), collection(next...), Options{}).Files[0]
	var names []string
	for _, feature := range f.Features[:4] {
		names = append(names, feature.Name)
	}
	if !slices.Equal(names, []string{"Lost", "Area 35", "Area 30", "Area 0"}) || f.Geometries["rounded"] != 38 || f.Geometries["reshaped"] != 2 {
		t.Errorf("got %q: %s", names, f.Summary)
	}
}

func TestRowNumbersAreNoChanges(t *testing.T) {
	stops := func(all []place, statement string) string {
		return asGeoPackage(t, map[string][]place{"stops": all}, statement)
	}
	old := stops(places(30), "")
	expect(t, diffTexts(t, "a.gpkg", old, stops(slices.Delete(places(30), 3, 4), ""), Options{}), ": 1 removed, of 30; 26 row numbers change in fid\n")
	expect(t, diffTexts(t, "a.gpkg", old, stops(places(30), "DELETE FROM stops WHERE fid = 4"), Options{}), ": 1 removed, of 30\n")
	expect(t, diffTexts(t, "a.gpkg", old, stops(places(30), "UPDATE stops SET fid = 99 WHERE fid = 4"), Options{}), "1 feature id changes")
	reversed := places(30)
	slices.Reverse(reversed)
	if report := diffTexts(t, "a.gpkg", old, stops(reversed, ""), Options{}); report.Differs() {
		t.Errorf("another order differs: %s", textOf(t, report))
	}

	withIDs := func(ids ...string) string {
		var features []string
		for _, id := range ids {
			features = append(features, fmt.Sprintf(`{"type":"Feature","id":%q,"properties":{"name":%q},"geometry":null}`, id[:1], id))
		}
		return collection(features...)
	}
	expect(t, diffTexts(t, "a.geojson", withIDs("a1", "b", "a2"), withIDs("a1", "c", "b", "a2"), Options{}), ": 1 added, of 3\n")
}

func TestChangedCRSIsNamed(t *testing.T) {
	const mercator = `{"type":"FeatureCollection","crs":{"type":"name","properties":{"name":"EPSG:3857"}},"features":[%s]}`
	next := fmt.Sprintf(mercator, shape("A", "Point", "[111319.49079327357,0]"))
	report := diffTexts(t, "a.geojson", collection(shape("A", "Point", "[1,0]")), next, Options{})
	expect(t, report, "the CRS changes from EPSG:4326 to EPSG:3857")
	if !report.Differs() {
		t.Error("other coordinates do not differ")
	}
}

func TestCoordinatesOfJSONRecordsAreOnlyTheirGeometry(t *testing.T) {
	for template, want := range map[string]string{
		`[{"name":"A","lon":%s,"lat":52}]`:                         "1 rounded, of 1",
		`[{"name":"A","at":{"lon":%s,"lat":52}}]`:                  "1 rounded, of 1",
		`[{"name":"A","lonlat":[%s,52]}]`:                          "1 rounded, of 1",
		`[{"name":"A","at":{"lon":%s,"lat":52,"street":%[1]s}}]`:   "1 rounded, 1 changed, of 1; changes in at",
		`[{"name":"B","lon":4,"lat":52},{"name":"A","lon":"x%s"}]`: "1 changed, of 2; changes in lon",
	} {
		report := diffTexts(t, "a.json", fmt.Sprintf(template, "4.1000001"), fmt.Sprintf(template, "4.1"), Options{})
		if got := report.Files[0].Summary; got != want {
			t.Errorf("%s: got %q, want %q", template, got, want)
		}
	}
}
