package filediff

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

func TestSwappedAxesFailOnEveryContinent(t *testing.T) {
	cities := []place{
		{"Delft", 4.36, 52.01}, {"Nairobi", 36.82, -1.29}, {"Tokyo", 139.7, 35.6}, {"Dhaka", 89.99, 23.8}, {"Perth", 115.86, -31.95},
		{"Seattle", -122.33, 47.6}, {"Boston", -71.06, 42.36}, {"Lima", -77.04, -12.05}, {"McMurdo", 166.67, -77.85},
	}
	formats := []struct{ name, start, one, separator, end string }{
		{"a.geojson", `{"type":"FeatureCollection","features":[`, pointFeature, ",", "]}"},
		{"a.csv", "name,lon,lat\n", "%s,%.4f,%.4f\n", "", ""},
		{"pair.csv", "name,position\n", "%s,\"%.4[3]f, %.4[2]f\"\n", "", ""},
		{"axes.json", "[", `{"name":%q,"lon":%.4f,"lat":%.4f}`, ",", "]"},
		{"coordinates.json", `{"stops":[`, `{"name":%q,"coordinates":[%.4f,%.4f]}`, ",", "]}"},
		{"east-first.json", "[", `{"name":%q,"coord":[%.4f,%.4f]}`, ",", "]"},
		{"north-first.json", "[", `{"name":%q,"location":[%.4[3]f,%.4[2]f]}`, ",", "]"},
	}
	seed.Run(t, 10, func(t *testing.T, random *rand.Rand) {
		for _, city := range cities {
			var right, swapped []place
			for i := range 1 + random.IntN(40) {
				p := place{fmt.Sprint("Stop ", i), city.lon + random.Float64()/20, city.lat + random.Float64()/20}
				right = append(right, p)
				swapped = append(swapped, place{p.name, p.lat, p.lon})
			}
			for _, f := range formats {
				file := func(all []place) string { return f.start + each(all, f.one, f.separator) + f.end }
				report := diffTexts(t, f.name, file(right), file(swapped), Options{})
				if !report.HasSigns() && len(report.Errors()) == 0 {
					t.Errorf("%s in %s passes:\n%s", f.name, city.name, textOf(t, report))
				}
			}
		}
	})
}

func TestBothVersionsTakeTheGeometryFromTheSameMembers(t *testing.T) {
	const axes = `{"name":%q,"lon":%.4f,"lat":%.4f}`
	list := func(form string, all []place) string { return "[" + each(all, form, ",") + "]" }
	// If it were read on its own, the new version would take its geometry from the added key "geometry", not from lon and
	// lat.
	const withCentre = `{"name":%q,"lon":%.4f,"lat":%.4f,"geometry":"POINT (4 52)"}`
	expect(t, diffTexts(t, "a.json", list(axes, places(12)), list(withCentre, places(12)), Options{}), ": adds 1 column: geometry\n", "!moved")
	expect(t, diffTexts(t, "a.json", list(axes, places(12)), list(`{"name":%q,"x":%.4f,"y":%.4f}`, places(12)), Options{}),
		`the old geometry is read from x "lon" and y "lat", and the new one from x "x" and y "y"`)

	// The axis order is ambiguous in the old version. Only the added features, with values above 90, show that
	// the longitude comes first.
	const pair = `{"name":%q,"location":[%.4f,%.4f]}`
	grown := append(places(2), place{"Tokyo", 139.7, 35.6}, place{"Osaka", 135.5, 34.7}, place{"Kyoto", 135.8, 35})
	expect(t, diffTexts(t, "a.json", list(pair, places(2)), list(pair, grown), Options{}), ": 3 added, of 2\n")
}

func TestRecordWithAListOfPointsStaysARecord(t *testing.T) {
	station := func(p place, entrances int) string {
		return fmt.Sprintf(`{"name":%q,"lon":%.4f,"lat":%.4f,"entrances":%s}`, p.name, p.lon, p.lat, asRecords(places(entrances)))
	}
	all := places(12)
	files := map[string]string{}
	for i, p := range all {
		files[fmt.Sprintf("stations/%d.json", i)] = station(p, 0)
	}
	files["stations/0.json"] = station(all[0], 2)
	r := newRepository(t)
	r.commit(files)
	expect(t, r.change(map[string]string{"stations/0.json": station(place{"Central", 4.1, 16}, 2)}), "1 moved (4,000 km)", "(outliers)")

	// A file whose "entrances" list has points could be read as one station, or as one feature per entrance. The old
	// version has an empty list, and can only be one station. The new version is therefore read as one station too.
	expect(t, diffTexts(t, "a.json", station(all[1], 0), station(all[1], 2), Options{}), ": 1 changed, of 1; changes in entrances")
}

func TestSmallFileHasTheAxisOrderOfItsFolder(t *testing.T) {
	file := func(p place) string { return each([]place{p}, `{"name":%q,"location":[%.4f,%.4f]}`, "") }
	files := map[string]string{"gauges/west.json": file(place{"West", 89.5, 60})}
	for i := range 12 {
		files[fmt.Sprintf("gauges/%d.json", i)] = file(place{fmt.Sprint("Gauge ", i), 90.1 + float64(i)/10, 60})
	}
	r := newRepository(t)
	r.commit(files)
	// At 60 degrees north, a degree of longitude is half as long as one of latitude.
	expect(t, r.change(map[string]string{"gauges/west.json": file(place{"West", 89.51, 60})}), "1 moved (560 m)", "!  ! ")
	expect(t, r.change(map[string]string{"gauges/3.json": file(place{"Gauge 3", 60, 90.4})}), "the axes in location are swapped")
}
