package filediff

import (
	"encoding/binary"
	"encoding/json"
	"fmt"
	"maps"
	"math"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"golang.org/x/text/encoding/unicode"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// A template is the text of a file with slots. A slot, written {{old|new}}, is one value that the test changes. The diff must
// report that change, unless the slot is written {{old|new|exempt}}.
type template struct {
	name, text string
}

// slot is one value of a template.
type slot struct {
	old, next string
	isExempt  bool
}

// fill returns the template's text with its slots filled in, and the list of all slots. `changed` is the index of the
// one slot that gets its new value; the others get their old value. Pass -1 to change no slot.
func (t template) fill(changed int) (text string, slots []slot) {
	var out strings.Builder
	for rest := t.text; ; {
		before, after, found := strings.Cut(rest, "{{")
		out.WriteString(before)
		if !found {
			return out.String(), slots
		}
		inside, following, _ := strings.Cut(after, "}}")
		rest = following
		parts := strings.Split(inside, "|")
		if len(slots) == changed {
			out.WriteString(parts[1])
		} else {
			out.WriteString(parts[0])
		}
		slots = append(slots, slot{old: parts[0], next: parts[1], isExempt: len(parts) > 2})
	}
}

// oddTemplates returns file templates whose slots ({{old|new}}) are in content that is neither a geometry nor a
// property, such as GeoJSON foreign members. `ordinary` supplies normal point features, which precede the unusual ones.
func oddTemplates(ordinary []place) []template {
	const ring = "[[4.1,52.1],[4.2,52.1],[4.2,52.2],[4.1,52.1]]"
	feature := func(name, geometry, more string) string {
		return fmt.Sprintf(`{"type":"Feature","properties":{"name":%q},"geometry":%s%s}`, name, geometry, more)
	}
	features := strings.Join([]string{
		each(ordinary, pointFeature, ","),
		feature("foreign", `{"type":"Point","coordinates":[4.1,52.1]}`, `,"title":"{{a|b}}","style":{"fill":{"r":{{1|2}} } },"bbox":[4,52,{{5|6|exempt}},53]`),
		feature("foreign geometry", `{"type":"Point","coordinates":[4.1,52.2],"accuracy":{{5|50}} }`, ""),
		feature("member", `{"type":"GeometryCollection","geometries":[{"type":"Point","coordinates":[4.1,52.3],"role":"{{a|b}}"}]}`, ""),
		feature("measure", `{"type":"LineString","coordinates":[[4.1,52.1,0,{{7|8}}],[4.2,52.2,{{0|0.0|exempt}},9]]}`, ""),
		feature("malformed", `{"type":"Point","coordinates":["{{north|south}}",52]}`, ""),
		feature("off the earth", `{"type":"Point","coordinates":[4.1,{{520|530}}]}`, ""),
		feature("collapsed hole", `{"type":"Polygon","coordinates":[`+ring+`,[[4.15,{{52.11|52.12}}]]]}`, ""),
		feature("odd id", "null", `,"id":{"a":{{1|2}} }`),
		`{"type":"Feature","properties":[{{1|2}}],"geometry":{"type":"Point","coordinates":[4.3,52.3]} }`,
		`{"type":"Feature","properties":{"name":"{{a|b}}","name":"twice","deep":{"a":[{"b":{{1|2}} }]} },"geometry":null}`,
		`{"type":"{{Featur|Feture}}","properties":{"name":"typo"},"geometry":{"type":"Point","coordinates":[4.3,52.4]} }`,
		`"{{stray|text}}"`,
	}, ",")
	const header = `"name":"{{Stops|Halts}}","bbox":[4,52,{{5|6|exempt}},53],"metadata":{"generated":{{1767225600000|1767312000000|exempt}},` +
		`"opens":"{{2031-04-01|2033-10-01}}","licence":{"id":"{{CC0|ODbL}}"},"tags":["a","{{b|c}}"]},"timeStamp":"{{2026-12-29T10:00:00Z|2026-12-30T09:30:01+01:00|exempt}}",`
	records := func(form string) string { return each(ordinary, form, ",") }
	const (
		axes = `{"name":%q,"lon":%.4f,"lat":%.4f}`
		pair = `{"name":%q,"location":"%.4[3]f, %.4[2]f"}`
	)
	return []template{
		{"a.geojson", `{"type":"FeatureCollection",` + header + `"features":[` + features + `]}`},
		{"sorted.geojson", `{` + header + `"features":[` + features + `],"type":"FeatureCollection"}`},
		{"one.geojson", `{"type":"Feature","geometry":{"type":"Point","coordinates":[4.1,52.1]},"note":"{{a|b}}","features":[{{1|2}}]}`},
		{"bare.geojson", `{"type":"Point","coordinates":[4.1,{{52.1|52.2}}],"note":"{{a|b}}"}`},
		{"lines.geojsonl", each(ordinary, pointFeature, "\n") + "\n" + feature("foreign", "null", `,"title":"{{a|b}}"`)},
		{"features.json", `[` + features + `]`},
		{"beside.json", `{` + header + `"data":{"source":"{{a|b}}","stops":[` + records(axes) +
			`,{"name":"odd","lon":"{{east|west}}","lat":52},{{7|8}}],"routes":[{"via":{{1|2}} }]},"centre":[4.1234,{{52.1234|52.2345}}]}`},
		{"lists.json", `{"north":[` + records(axes) + `],"owner":"{{a|b}}","south":[` + records(axes) + `],"empty":[{{|1}}]}`},
		{"pairs.json", `[` + records(pair) + `,{"name":"odd","location":"{{behind the church|12 High Street}}"},{"name":"high","location":[52.1,4.1,{{7|8}}]}]`},
		{"keyed.json", `{"version":{{1|2}},` + records(`%[1]q:{"lon":%.4f,"lat":%.4f}`) + `,"{{a|b}}":{"lon":4.5,"lat":52.5} }`},
		{"station.json", `{"name":"{{Central|Main}}","lat":{{52.1|12.1}},"lon":4.1,"entrances":[` + records(axes) + `]}`},
		{"shapes.json", `[{"name":"a","geometry":{"type":"Point","coordinates":[4.1,52.1],"source":"{{gps|map}}"} },` +
			`{"name":"b","geometry":"POINT M (4.1 52.2 {{7|8}})"},{"name":"c","geometry":"{{POINT (4.1 52.3)|POINT(4.10 52.3)|exempt}}"}]`},
		{"notes.csv", "Stops of {{Delft|Gouda}}\n# Exported on {{2026-12-29 10:00|2026-12-30 11:15|exempt}}\nname,lon,lat\n,{{deg|degrees}},deg\n" +
			each(ordinary, "%s,%.4f,%.4f\n", "") + "# {{draft|final}}\nodd,{{east|west}},52.1\nhalf,4.1,{{north|south}}\n\"{{last|final}}\",4.1,{{52.1|52.10|exempt}}\nSource: {{a|b}}\n"},
		{"shapes.csv", "name,wkt\n" + each(ordinary, "%s,POINT (%.4f %.4f)\n", "") +
			`odd,{{unknown|later}}` + "\n" + `measured,POINT ZM (4.1 52.1 0 {{7|8}})` + "\n" +
			`json,"{""type"":""Point"",""coordinates"":[4.1,52.1],""source"":""{{gps|map}}""}"` + "\n"},
	}
}

// checkSlots changes each slot of a template in turn, and checks that the diff reports the change unless the slot is exempt.
// toFile turns the filled-in template into the content of the file.
func checkSlots(t *testing.T, source template, toFile func(string) string) {
	t.Helper()
	original, slots := source.fill(-1)
	old := toFile(original)
	for i, s := range slots {
		changed, _ := source.fill(i)
		report := diffTexts(t, source.name, old, toFile(changed), Options{})
		text := textOf(t, report)
		saysNothing := !report.Differs() || (strings.HasSuffix(strings.TrimSpace(text), noFeatureChanges) && len(report.Files) == 1)
		if len(report.Errors()) > 0 || len(report.Files) == 0 || saysNothing != s.isExempt {
			t.Errorf("%s, from %s to %s, exempt: %t:\n%s", source.name, s.old, s.next, s.isExempt, text)
		}
	}
}

func TestNoValueOfATextFileChangesInSilence(t *testing.T) {
	seed.Run(t, 10, func(t *testing.T, random *rand.Rand) {
		// Test the encodings in which files are commonly saved. PowerShell, for example, writes UTF-16.
		encodings := []func(string) string{
			strings.Clone,
			func(text string) string { return "\ufeff" + strings.ReplaceAll(text, "\n", "\r\n") },
			func(text string) string {
				encoded, err := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(text)
				must(t, err)
				return encoded
			},
		}
		for _, source := range oddTemplates(places(30 + random.IntN(30))) {
			checkSlots(t, source, encodings[random.IntN(len(encodings))])
		}
	})
}

// randomValue returns a JSON value, and functions that each change one of its scalars.
func randomValue(random *rand.Rand, depth int) (value *any, changes []func()) {
	value = new(any)
	kind := random.IntN(5)
	if depth == 0 {
		kind = random.IntN(3)
	}
	if kind < 3 {
		versions := [][2]any{{"oak", "elm"}, {17, 18}, {true, false}}[kind]
		*value = versions[0]
		return value, []func(){func() { *value = versions[1] }}
	}
	object := map[string]any{}
	array := []any{}
	for i := range 1 + random.IntN(3) {
		inner, innerChanges := randomValue(random, depth-1)
		object[fmt.Sprint("member", i)] = inner
		array = append(array, inner)
		changes = append(changes, innerChanges...)
	}
	*value = []any{object, array}[kind-3]
	return value, changes
}

func TestNoRandomMemberChangesInSilence(t *testing.T) {
	seed.Run(t, 200, func(t *testing.T, random *rand.Rand) {
		var changes []func()
		withRandomMember := func(object map[string]any) map[string]any {
			value, own := randomValue(random, 6)
			object["extra"] = value
			changes = append(changes, own...)
			return object
		}
		var features, records []any
		for _, p := range places(1 + random.IntN(5)) {
			features = append(features, withRandomMember(map[string]any{
				"type": "Feature", "properties": withRandomMember(map[string]any{"name": p.name}),
				"geometry": withRandomMember(map[string]any{"type": "Point", "coordinates": []float64{p.lon, p.lat}}),
			}))
		}
		document := withRandomMember(map[string]any{"type": "FeatureCollection", "features": features})
		if random.IntN(2) == 0 {
			changes = nil
			for _, p := range places(1 + random.IntN(5)) {
				records = append(records, withRandomMember(map[string]any{"at": withRandomMember(map[string]any{"lon": p.lon, "lat": p.lat})}))
			}
			document = withRandomMember(map[string]any{"result": withRandomMember(map[string]any{"stops": records})})
		}
		old, err := json.Marshal(document)
		must(t, err)
		indented, err := json.MarshalIndent(document, "", "\t")
		must(t, err)
		if report := diffTexts(t, "a.json", string(old), string(indented), Options{}); report.Differs() {
			t.Errorf("indenting %s differs:\n%s", old, textOf(t, report))
		}
		changes[random.IntN(len(changes))]()
		next, err := json.Marshal(document)
		must(t, err)
		if report := diffTexts(t, "a.json", string(old), string(next), Options{}); !report.Differs() {
			t.Errorf("from %s to %s:\n%s", old, next, textOf(t, report))
		}
	})
}

func TestNoValueOfAGeoPackageChangesInSilence(t *testing.T) {
	checkSlots(t, template{"a.gpkg", `
		CREATE TABLE gpkg_contents (table_name, description, last_change, min_x);
		INSERT INTO gpkg_contents VALUES ('stops', '{{Stops|Halts}}', '{{2026-12-29|2026-12-30|exempt}}', {{4|3|exempt}});
		CREATE TABLE gpkg_metadata (id, metadata);
		INSERT INTO gpkg_metadata VALUES (1, '<licence>{{CC0|ODbL}}</licence>');
		CREATE TABLE gpkg_ogr_contents (table_name, feature_count);
		INSERT INTO gpkg_ogr_contents VALUES ('stops', {{NULL|12|exempt}});
		UPDATE stops SET geom = '{{damaged|broken}}' WHERE fid = 1;
		UPDATE stops SET name = x'{{ff01|fe01}}' WHERE fid = 2;
		UPDATE stops SET name = CAST(x'41{{ff|fe}}' AS TEXT) WHERE fid = 3;
		UPDATE stops SET geom = x'47500001E610000001D107000000000000000010400000000000004A40000000000000{{1C|20}}40' WHERE fid = 4;
		UPDATE notes SET a = {{1|2}} WHERE fid = 1;
	`}, func(statements string) string {
		return asGeoPackage(t, map[string][]place{"stops": places(12), "notes": places(2)}, statements)
	})
}

func TestNoValueOfAShapefileChangesInSilence(t *testing.T) {
	// The template's five slots are the day of the export, the point's measure (M value), the point's name, the content of a
	// licence file, and the content of a spatial index file.
	checkSlots(t, template{"a.zip", "{{29|30|exempt}} {{7|8}} {{A|B}} {{CC0|ODbL}} {{a|b|exempt}}"}, func(text string) string {
		var day byte
		var measure float64
		var name, licence, spatialIndex string
		_, err := fmt.Sscan(text, &day, &measure, &name, &licence, &spatialIndex)
		must(t, err)
		files := asShapefile("stops", []place{{name, 4.1, 52.1}})
		shp := []byte(files["stops.shp"])
		dbf := []byte(files["stops.dbf"])
		const pointWithMeasure = 21
		shp = binary.LittleEndian.AppendUint64(shp, math.Float64bits(measure))
		binary.BigEndian.PutUint32(shp[24:], uint32(len(shp)/2))
		binary.LittleEndian.PutUint32(shp[32:], pointWithMeasure)
		binary.BigEndian.PutUint32(shp[104:], 14)
		binary.LittleEndian.PutUint32(shp[108:], pointWithMeasure)
		dbf[3] = day
		return asArchive(t, map[string]string{"stops.shp": string(shp), "stops.dbf": string(dbf), "LICENCE.md": licence, "stops.qix": spatialIndex})
	})
}

func TestMembersBesideTheRecordsAreNamedInEveryOutput(t *testing.T) {
	cable := func(owners string, length, landings int) map[string]string {
		return map[string]string{"bay-link.json": fmt.Sprintf(`{"owners":%q,"length":%d,"count":%d,"landings":%s}`,
			owners, length, landings, asRecords(places(landings)))}
	}
	r := newRepository(t)
	r.commit(cable("Harbour Board", 410, 6))
	report := r.change(cable("Coast Telecom", 450, 7))
	expect(t, report, "1 added, of 6; also changed: owners, length\n", `owners  "Harbour Board" -> "Coast Telecom"`)
	r.commit(cable("Bay Council", 450, 7))
	outputs := allOutputs(t, r.selection("HEAD~1"))
	for _, format := range slices.Sorted(maps.Keys(outputs)) {
		if output := outputs[format]; !strings.Contains(output, "owners") || strings.Contains(output, noFeatureChanges) {
			t.Errorf("-o %s does not say that the owners change", format)
		}
	}
}

func TestSelectedColumnsLeaveOutTheRestOfTheFile(t *testing.T) {
	options := Options{
		Columns: []string{"name"}}
	file := func(owner string) string { return `{"owner":"` + owner + `","stops":` + asRecords(places(3)) + `}` }
	if report := diffTexts(t, "a.json", file("a"), file("b"), options); report.Differs() {
		t.Error(textOf(t, report))
	}
	options = Options{
		Records: "stops"}
	expect(t, diffTexts(t, "a.json", file("a"), file("b"), options), "also changed: owner")
}

func TestEditOfAnUnreadablePositionShowsItsValues(t *testing.T) {
	file := func(location string) string {
		return "[" + each(places(5), `{"name":%q,"location":"%.4[3]f, %.4[2]f"}`, ",") + `,{"name":"Chapel","location":"` + location + `"}]`
	}
	expect(t, diffTexts(t, "a.json", file("behind the church"), file("12 High Street"), Options{}),
		"also changed: location", `"behind the church" -> "12 High Street"`)
	expect(t, diffTexts(t, "a.json", file("behind the church"), file("52.003, 4.05"), Options{}), "1 gets a geometry", "!also changed")
}

// Python's json.dump escapes keys such as "straße", and most other writers do not.
func TestEscapingAKeyBesideANestedGeometryChangesNothing(t *testing.T) {
	file := func(key string) string {
		located := each(places(5), `{"name":%q,"place":{"wkt":"POINT (%.4f %.4f)"}}`, ",")
		return "[" + located + `,{"name":"Chapel","` + key + `":"a","place":{"wkt":"unknown"}}]`
	}
	expect(t, diffTexts(t, "a.json", file(`stra\u00dfe`), file("straße"), Options{}), noFeatureChanges, "!also changed")
}
