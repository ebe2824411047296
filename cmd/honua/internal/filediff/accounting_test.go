package filediff

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/google/go-cmp/cmp"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// fileKind writes one or more tables of places in some format.
type fileKind struct {
	path   string
	tables []string
	write  func(tables map[string][]place) map[string]string
	// skipped means that the format has no reader, and other that it has no map data.
	skipped, other bool
}

func fileKinds(t *testing.T) []fileKind {
	text := func(path string, write func([]place) string) fileKind {
		return fileKind{path: path, tables: []string{""}, write: func(tables map[string][]place) map[string]string {
			return map[string]string{path: write(tables[""])}
		}}
	}
	template := func(path, start, one, separator, end string) fileKind {
		return text(path, func(all []place) string { return start + each(all, one, separator) + end })
	}
	skipped := func(k fileKind) fileKind {
		k.skipped = true
		return k
	}
	other := func(path, one string) fileKind {
		k := text(path, func(all []place) string { return fmt.Sprintf(one, fmt.Sprintf("%x", asCSV(all))) })
		k.other = true
		return k
	}
	return []fileKind{
		text("a.geojson", asGeoJSON),
		text("features.json", asGeoJSON),
		text("data/b.csv", asCSV),
		text("data/list.json", asRecords),
		template("lines.geojsonl", "", pointFeature, "\n", "\n"),
		template("lines.ndjson", "", `{"name":%q,"lon":"%.4f","lat":"%.4f"}`, "\n", "\n"),
		template("keyed.json", `{"version":2,"data":{`, `%[1]q:{"name":%[1]q,"position":{"lon":%.4f,"lat":%.4f}}`, ",", "}}"),
		template("pairs.json", `{"items":[`, `{"name":%q,"coordinates":[%.4f,%.4f]}`, ",", "]}"),
		{path: "lists.json", tables: []string{"north", "south"}, write: func(tables map[string][]place) map[string]string {
			return map[string]string{"lists.json": `{"north":` + asRecords(tables["north"]) + `,"south":` + asRecords(tables["south"]) + "}"}
		}},
		{path: "c.shp", tables: []string{""}, write: func(tables map[string][]place) map[string]string { return asShapefile("c", tables[""]) }},
		{path: "d.zip", tables: []string{"x/pumps", "wells"}, write: func(tables map[string][]place) map[string]string {
			return map[string]string{"d.zip": asArchive(t, asShapefile("x/pumps", tables["x/pumps"]), asShapefile("wells", tables["wells"]))}
		}},
		{path: "e.gpkg", tables: []string{"benches", "notes", "stops"}, write: func(tables map[string][]place) map[string]string {
			return map[string]string{"e.gpkg": asGeoPackage(t, tables, "")}
		}},
		{path: "book.xlsx", tables: []string{"Ponds", "Trees"}, write: func(tables map[string][]place) map[string]string {
			return map[string]string{"book.xlsx": asWorkbook(tables)}
		}},
		skipped(template("f.kml", "<kml>", "<Placemark><name>%s</name><coordinates>%f,%f</coordinates></Placemark>", "", "</kml>")),
		skipped(template("g.gpx", "<gpx>", `<wpt name=%q lon="%f" lat="%f"/>`, "", "</gpx>")),
		skipped(template("topology.json", `{"type":"Topology","objects":[`, `{"id":%q,"coordinates":[%f,%f]}`, ",", "]}")),
		skipped(template("nested.json", `[{"stops":[`, `{"name":%q,"lon":%f,"lat":%f}`, ",", "]}]")),
		skipped(template("rows.json", "[", `[%q,%f,%f]`, ",", "]")),
		skipped(template("h.js", "const stops = [", `{name: %q, at: [%f, %f]}`, ",", "];")),
		skipped(template("i.yaml", "", "- name: %s\n  lon: %f\n  lat: %f\n", "", "")),
		skipped(template("j.rda", "\x00", "%x%x%x", "", "")),
		skipped(template("k.ods", "PK", "%x%x%x", "", "")),
		skipped(template("alone.dbf", "\x03", "%x%x%x", "", "")),
		skipped(template("prices.csv", "name,a,b\n", "%s,%f,%f\n", "", "")),
		other("README.md", "# %s"),
		other("package.json", `{"name":%q,"version":"1.200.3"}`),
		other("build.sh", "echo %s"),
	}
}

// counts are the numbers of added, removed and edited features of a table.
type counts struct{ Added, Removed, Edited int }

// edit adds, removes and changes random places, and returns the counts. A GeoPackage uses row numbers as ids, so an
// addition and a removal can look like edits of existing rows. If the result is ambiguous in this way, edit tries again.
func edit(random *rand.Rand, original []place) ([]place, counts) {
	all := slices.Clone(original)
	c := counts{Added: random.IntN(3), Removed: random.IntN(3), Edited: 1 + random.IntN(2)}
	order := random.Perm(len(all))
	for _, i := range order[:c.Edited] {
		if random.IntN(2) == 0 {
			all[i].name += " West"
		} else {
			all[i].lon += 0.0005
		}
	}
	removed := slices.Sorted(slices.Values(order[c.Edited : c.Edited+c.Removed]))
	for _, i := range slices.Backward(removed) {
		all = slices.Delete(all, i, i+1)
	}
	for i := range c.Added {
		all = slices.Insert(all, random.IntN(len(all)), place{fmt.Sprint("New ", i), 4.2 + float64(i)/100, 52.1234})
	}
	for _, i := range removed {
		if i < len(all) && strings.HasPrefix(all[i].name, "New ") {
			return edit(random, original)
		}
	}
	if c.Added > 0 && c.Removed > 0 && !renumbersUnchanged(original, all) {
		return edit(random, original)
	}
	return all, c
}

// renumbersUnchanged reports whether an unchanged place gets another row, which shows that row numbers are not stable ids.
func renumbersUnchanged(before, after []place) bool {
	for row, p := range before {
		if next := slices.Index(after, p); next >= 0 && next != row {
			return true
		}
	}
	return false
}

func TestEachChangeIsCountedOrNamed(t *testing.T) {
	seed.Run(t, 30, func(t *testing.T, random *rand.Rand) {
		r := newRepository(t)
		old := map[string]string{}
		next := map[string]string{}
		want := map[string]counts{}
		var wantSkipped []string
		wantOthers := 0
		for _, kind := range fileKinds(t) {
			before := map[string][]place{}
			after := map[string][]place{}
			changes := false
			for _, table := range kind.tables {
				before[table] = places(10 + random.IntN(20))
				after[table] = before[table]
				if random.IntN(4) == 0 {
					continue
				}
				changes = true
				edited, c := edit(random, before[table])
				after[table] = edited
				if !kind.skipped && !kind.other {
					want[label(kind.path, table)] = c
				}
			}
			maps.Copy(old, kind.write(before))
			if !changes {
				continue
			}
			maps.Copy(next, kind.write(after))
			if kind.skipped {
				wantSkipped = append(wantSkipped, kind.path)
			}
			if kind.other {
				wantOthers++
			}
		}
		slices.Sort(wantSkipped)
		r.commit(old)
		r.write(next)
		from := ""
		if random.IntN(2) == 0 {
			r.commit(nil)
			from = "HEAD~1"
		}

		report := r.diff(from)
		got := map[string]counts{}
		for _, f := range report.Files {
			if f.Differs {
				got[f.label()] = counts{f.Data.Added, f.Data.Removed, f.Data.Moved + f.Data.Changed}
			}
		}
		if diff := cmp.Diff(want, got) + cmp.Diff(wantSkipped, report.notCompared()) + cmp.Diff(wantOthers, report.OtherFiles); diff != "" {
			t.Errorf("(-want +got):\n%s\n%s", diff, textOf(t, report))
		}
		for format, output := range allOutputs(t, r.selection(from)) {
			for _, name := range slices.Concat(wantSkipped, slices.Collect(maps.Keys(want))) {
				if path, _, _ := strings.Cut(name, " ["); !strings.Contains(output, path) {
					t.Errorf("-o %s does not name %s", format, path)
				}
			}
		}
	})
}

func TestNoChangesIsSaidOnlyIfNothingIsLeftOut(t *testing.T) {
	r := newRepository(t)
	r.commit(nil)
	report := r.change(map[string]string{"README.md": "Stops", "logo.png": "\x89PNG\x00", "empty.json": "[]", "tsconfig.json": "{ // comment\n}"})
	expect(t, report, noFiles, "Not examined: empty.json, tsconfig.json, README.md, logo.png", "!Skipped")
	if report.Differs() {
		t.Error("files without map data differ")
	}
	report = r.change(map[string]string{"a b.kml": "<kml/>"})
	expect(t, report, "!"+noFiles, "Not compared: a b.kml", "`ogr2ogr 'a b.gpkg' 'a b.kml'`")
	if !report.Differs() || len(report.Errors()) > 0 {
		t.Error("a skipped file may differ, and is no error")
	}
}

func TestOnlyBrokenMapDataIsAnError(t *testing.T) {
	r := newRepository(t)
	r.commit(nil)
	const (
		fails    = "error"
		skipped  = "skipped"
		compared = "compared"
	)
	for name, test := range map[string]struct{ content, want, says string }{
		"a.geojson":     {`{"type":"FeatureCollection",` + "\n" + `"features":[,]}`, fails, "line 2"},
		"b.json":        {"[\n" + `{"lat":52.1,"lon":4.1},` + "\n]", fails, "line 3, column 1: invalid character ']'"},
		"c.csv":         {"name,lon,lat\nA,4.1,52.1,more\n", fails, "line 2"},
		"login.geojson": {"<html>", fails, "web page"},
		"names.csv":     {"street;person\nVía Mayor;Andr\xe9s\n", skipped, ""},
		"grid.csv":      {"name,x,y\nA,500000.5,5700000.5\n", skipped, "--srid"},
		"grid.json":     {`[{"x":500000.5,"y":5700000.5}]`, skipped, "--srid"},
		"trips.csv":     {"from_lon,from_lat,to_lon,to_lat\n4.1,52.1,4.2,52.2\n", compared, `not from "to_lon"`},
		"tokyo.csv":     {"name,lon,lat\n\x93\x8c\x8b\x9e\x89\x77,139.7,35.6\n\x90\x56\x8f\x68\x81\x40,139.6,35.6\n", compared, "--encoding"},
	} {
		report := r.change(map[string]string{name: test.content})
		got := compared
		if len(report.Errors()) > 0 {
			got = fails
		} else if len(report.Skipped) > 0 {
			got = skipped
		}
		if got != test.want {
			t.Errorf("%s is %s, want %s: %s", name, got, test.want, textOf(t, report))
		}
		expect(t, report, name, test.says)
	}
}

func TestRepairOrRemovalOfABrokenFileIsAWarning(t *testing.T) {
	r := newRepository(t)
	broken := strings.Replace(asGeoJSON(places(9)), "}]}", "},]}", 1)
	r.commit(map[string]string{"a.geojson": broken, "b.geojson": broken, "c.gpkg": "SQLite format 3\x00"})
	r.git("rm", "-q", "b.geojson")
	report := r.change(map[string]string{"a.geojson": asGeoJSON(places(9)), "c.gpkg": asGeoPackage(t, map[string][]place{"x": places(2), "y": places(3)}, "")})
	expect(t, report, "the new one has 9 features", "b.geojson (file removed)", "c.gpkg [y]", "the new one has 3 features", "Warning: the old version", "!added")
	if len(report.Errors()) > 0 || report.HasSigns() || report.Files[0].Unreadable != "old" {
		t.Error(textOf(t, report))
	}
	report = r.change(map[string]string{"c.gpkg": "SQLite format 3\x00"})
	if len(report.Files) != 1 || len(report.Errors()) != 1 {
		t.Errorf("a broken file is one error, and its tables are not removed: %s", textOf(t, report))
	}
}

func TestTablesComeGoAndAreSelected(t *testing.T) {
	old := asGeoPackage(t, map[string][]place{"stops": places(9), "wells": places(9), "pumps": places(9), "notes": places(9)}, "")
	next := asGeoPackage(t, map[string][]place{"stops": places(8), "wells": places(9), "taps": places(3), "notes": nil},
		"CREATE VIEW near AS SELECT * FROM stops; ALTER TABLE wells ADD photo BLOB")
	expect(t, diffTexts(t, "a.gpkg", old, next, Options{}),
		"[stops]: 1 removed", "[pumps] (table removed): 9 removed", "[taps] (table added): 3 added", "[notes]: 9 removed", "(count-dropped)",
		"no feature changes in wells", "[near]: it is a view", `[wells]: column "photo" is left out`, "!no feature has a geometry", "!loses this table")
	expect(t, diffTexts(t, "a.gpkg", old, asGeoPackage(t, map[string][]place{"stops": places(9)}, ""), Options{}), "the file loses this table")
	expect(t, diffTexts(t, "a.gpkg", old, next, Options{Tables: []string{"STOPS", "notes"}}), "[stops]", "[notes]", "!pumps", "!near")
	if report := diffTexts(t, "a.gpkg", old, next, Options{Tables: []string{"stops", "stosp"}}); len(report.Errors()) != 1 {
		t.Errorf("a misspelt table passes: %s", textOf(t, report))
	}
}

func TestArchivesAreComparedByMember(t *testing.T) {
	archive := func(folder string, wells int, extra string) string {
		others := map[string]string{"same.csv": "a", "other.csv": extra, "licence.pdf": extra}
		return asArchive(t, asShapefile(folder+"/stops", places(5)), asShapefile(folder+"/wells", places(wells)), others)
	}
	expect(t, diffTexts(t, "a.zip", archive("2029", 5, "a"), archive("2030", 6, "b"), Options{}),
		"[2030/wells]: 1 added, of 5", "[other.csv]", "also changed: licence.pdf", "!same.csv")
}

func TestJSONRecordsThatVanishAreNoticed(t *testing.T) {
	stops := asRecords(places(6))
	for next, want := range map[string]string{
		`{"stops":[]}`:             "(count-dropped)",
		`{"error":"rate limit"}`:   `there are no records at "stops"`,
		`{"halts":` + stops + `}`:  "also changed: path of the records",
		`{"stops":[{"name":"A"}]}`: "no columns with coordinates",
		`{"stops":[],"depots":` + stops + `,"yards":` + stops + `}`: "[stops]: 6 removed",
		`{"stops":` + stops + `,"depots":` + stops + `}`:            `--records to one of "depots", "stops"`,
	} {
		expect(t, diffTexts(t, "a.json", `{"stops":`+stops+`}`, next, Options{}), want)
	}
	expect(t, diffTexts(t, "a.json", `{"stops":[]}`, `{"stops":`+stops+`}`, Options{}), "6 added", "!cannot be read")
	withRoutes := func(lat string) string {
		return `{"at":` + lat + `,"same":[{"a":1}],"routes":[{"path":[[4.1,` + lat + `]]}],"stops":` + stops + `}`
	}
	expect(t, diffTexts(t, "a.json", withRoutes("52"), withRoutes("53"), Options{}), "[routes]: no records with coordinates", "![same]", "also changed: at\n")
	if report := diffTexts(t, "a.json", `{"a":`+stops+`,"b":`+stops+`}`, `{"a":`+stops+`,"b":[{"name":"A"}]}`, Options{}); len(report.Errors()) != 1 {
		t.Errorf("a list loses its coordinates: %s", textOf(t, report))
	}
	expect(t, diffTexts(t, "a.json", stops, "[]", Options{}), "(count-dropped)")
}
