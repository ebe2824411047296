package filediff

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/internal/model"
)

// stationFiles returns one file for each place. `form` is a format string that takes the place's name, longitude and
// latitude.
func stationFiles(all []place, form string) map[string]string {
	files := map[string]string{}
	for _, p := range all {
		files["stations/"+strings.ReplaceAll(p.name, " ", "-")+".json"] = each([]place{p}, form, "")
	}
	return files
}

const station = `{"name":%q,"lon":%.4f,"lat":%.4f}`

func TestFolderOfSmallFilesHasOneSummary(t *testing.T) {
	for _, count := range []int{12, 120} {
		t.Run(fmt.Sprint(count), func(t *testing.T) {
			r := newRepository(t)
			r.commit(stationFiles(places(count), `{"name":%q,"lon":%.4f,"lat":%.4f,"kind":"bus"}`))
			report := r.change(stationFiles(places(count), `{"name":%q,"lon":%.4f,"lat":%.4f,"kind":"tram","best":"spring"}`))
			expect(t, report, fmt.Sprintf("stations/*.json (%d files): %[1]d changed; ", count), "adds 1 column: best\n",
				fmt.Sprintf(`"spring", and %d more values`, count-1), `Stop-0.json`, `kind: "bus" -> "tram"`)
			var markdown strings.Builder
			must(t, report.WriteMarkdown(&markdown))
			if lines := strings.Count(markdown.String(), "\n"); lines > 25 || len(report.Files) != count || len(report.Folders) != 1 {
				t.Errorf("got %d files, %d folders, and %d lines:\n%s", len(report.Files), len(report.Folders), lines, &markdown)
			}
		})
	}
}

func TestNestedValuesShowWhatChangesInThem(t *testing.T) {
	file := func(city string) string {
		return `{"name":"A","lon":4.1,"lat":52.1,"address":{"street":"A rather long name of a street","city":"` + city + `"},"tags":["` + city + `"]}`
	}
	expect(t, diffTexts(t, "a.json", file(`K\u00f6ln`), file(`M\u00fcnster\u001b`), Options{}),
		`address.city: "Köln" -> "Münster\x1b"; tags: ["Köln"] -> ["Münster\x1b"]`)
}

func TestUnreadableFileAmongReadableOnesRaisesNewDefects(t *testing.T) {
	r := newRepository(t)
	r.commit(stationFiles(places(6), station))
	for name, test := range map[string]struct {
		content string
		isSign  bool
	}{
		"stations/no-longitude.json": {`{"name":"A","lat":52.1}`, true},
		"stations/as-text.json":      {`{"name":"A","lon":"east","lat":"north"}`, true},
		"stations/empty.json":        {"", true},
		"stations/index.json":        {`[{"name":"Stop 0"},{"name":"Stop 1"}]`, false},
		"stations/schema.json":       {`{"type":"object","required":["name"]}`, false},
		"stations/notes.txt":         {"name,lon\n", false},
		"elsewhere/a.json":           {`{"name":"A","lat":52.1}`, false},
	} {
		report := r.change(map[string]string{name: test.content})
		if report.HasSigns() != test.isSign || strings.Contains(textOf(t, report), "(new-defects)") != test.isSign {
			t.Errorf("%s: want a sign: %t:\n%s", name, test.isSign, textOf(t, report))
		}
		r.git("rm", "-q", name)
		if report := r.change(nil); report.HasSigns() {
			t.Errorf("removing %s is a sign:\n%s", name, textOf(t, report))
		}
	}
	r.commit(stationFiles(places(60)[6:], `{"name":%q,"lat":%.4[3]f}`))
	for format, output := range allOutputs(t, r.selection("HEAD~1")) {
		if format != "geojson" && !strings.Contains(output, "54 files cannot be read, although") {
			t.Errorf("-o %s lacks the sign", format)
		}
	}
	if notices := r.diff("HEAD~1").Notices(); len(notices) != 1 {
		t.Errorf("the files do not share a line: %q", notices)
	}
}

func TestGrowingASmallLayerRaisesNoOutliers(t *testing.T) {
	var coast []place
	for i := range 24 {
		coast = append(coast, place{fmt.Sprint("Gauge ", i), -80.9 - float64(i)*0.028, 32.05 - float64(i)*0.058})
	}
	r := newRepository(t)
	r.commit(stationFiles(coast[:1], station))
	expect(t, r.change(stationFiles(coast, station)), "(23 files, 23 new): 23 added\n", "!  ! ")
	expect(t, r.change(stationFiles([]place{{"Far", -60, 10}}, station)), "(outliers)")
	expect(t, diffTexts(t, "a.csv", asCSV(coast[:1]), asCSV([]place{coast[0], {name: "Lost"}}), Options{}), "is at 0,0")
}

func TestExpectedSignIsShownButDoesNotFail(t *testing.T) {
	old := asCSV(places(40))
	next := asCSV(append(places(20), place{name: "Lost"}))
	report := diffTexts(t, "a.csv", old, next, Options{Expected: []string{model.SignCountDropped}})
	expect(t, report, "(count-dropped, expected)", "(outliers)")
	if !report.HasSigns() {
		t.Error("expecting one sign accepts another")
	}
	report = diffTexts(t, "a.csv", old, next, Options{Expected: []string{model.SignCountDropped, "Outliers"}})
	if report.HasSigns() || !report.Differs() {
		t.Errorf("expected signs fail, or hide the change:\n%s", textOf(t, report))
	}
}

func TestMessagesAdviseOnlyFlagsThatHelp(t *testing.T) {
	for name, test := range map[string]struct {
		content string
		// fix sets the flags that the message advises. It is nil if no flag helps.
		fix func(*Options)
	}{
		"dump.json":      {`[{"type":"header"},{"type":"table","data":[{"lat":"52.1234","lon":"4.1234"}]}]`, nil},
		"keyed.json":     {`{"a":[4.1234,52.1234,"A"],"b":[4.2345,52.2345,"B"],"c":[4.3456,52.3456,"C"]}`, nil},
		"rows.json":      {`[["A",4.1234,52.1234]]`, nil},
		"headerless.csv": {"A,4.1234,52.1234\nB,4.2345,52.2345\n", nil},
		"prices.csv":     {"ticket,price\nday,7\n", nil},
		"stops.yaml":     {"- name: A\n  lat: 52.1234\n  lon: 4.1234\n", nil},
		"other-names.csv": {"name,e,n\nA,4.1234,52.1234\n", func(o *Options) {
			o.X = "e"
			o.Y = "n"
		}},
		"other-keys.json": {`{"stops":[{"e":4.1234,"n":52.1234}]}`, func(o *Options) {
			o.X = "e"
			o.Y = "n"
		}},
		"stops.dat": {"name;lon;lat\nA;4.1234;52.1234\n", func(o *Options) { o.Type = "CSV" }},
	} {
		message := strings.Join(diffTexts(t, name, "", test.content, Options{}).Errors(), "")
		if message == "" || strings.Contains(message, "--") != (test.fix != nil) {
			t.Errorf("%s: %s", name, message)
		}
		if test.fix != nil {
			var options Options
			test.fix(&options)
			expect(t, diffTexts(t, name, "", test.content, options), "1 added")
		}
	}
}

func TestUnrecognizedFileIsNamedAsNotExamined(t *testing.T) {
	files := func(north int) map[string]string {
		all := map[string]string{"zones.air": fmt.Sprintf("AC D\nAN Zone\nDP %d:32:49.0N 080:12:30.0W\n", north)}
		for i := range 9 {
			all[fmt.Sprint(i, ".md")] = fmt.Sprint(north)
		}
		return all
	}
	r := newRepository(t)
	r.commit(files(43))
	report := r.change(files(45))
	expect(t, report, "Not examined: zones.air, 0.md, ", "5 more", "!no map data", "!has no features")
	if report.Differs() || report.OtherFiles != 10 {
		t.Errorf("got %d other files, and a difference: %t", report.OtherFiles, report.Differs())
	}
	for format, output := range allOutputs(t, r.selection("HEAD~1")) {
		if !strings.Contains(output, "zones.air") {
			t.Errorf("-o %s does not name the file", format)
		}
	}
}

func TestContactDetailsAreOnlyAWarning(t *testing.T) {
	changed := places(40)
	changed[3].name = "ann@example.org"
	report := diffTexts(t, "a.csv", asCSV(places(40)), asCSV(changed), Options{})
	expect(t, report, "in the column name (contact-details, only a warning)")
	if report.HasSigns() {
		t.Errorf("the warning fails the command:\n%s", textOf(t, report))
	}
	report = diffTexts(t, "a.csv", asCSV(places(40)), asCSV(changed), Options{Expected: []string{"contact-details:name"}})
	expect(t, report, "(contact-details, expected)")
}
