package filediff

import (
	"fmt"
	"strings"
	"testing"
)

// withCells returns a CSV file of 30 places. cells is a format for the columns that come first, and gets the row's number.
func withCells(header, cells string) string {
	text := header + ",name,lon,lat\n"
	for i := range 30 {
		text += fmt.Sprintf(cells+",Site %[1]d,4.%02[1]d,52.1\n", i)
	}
	return text
}

func TestValuesAreJudgedByWhatChanges(t *testing.T) {
	for _, test := range []struct{ header, old, next, want, unwanted string }{
		{"depth", "1%d.8803", "1%d.88030000000005", "30 rounded (last digits of numbers), of 30", "change"},
		{"depth", "1%02d.88030000001", "1%02d.88030000002", "depth changes", "rounded"},
		{"serial", "9000000000000%02d0", "9000000000000%02d1", "serial changes", "rounded"},
		{"zip", "010%02d", "10%02d", "30 codes lose their leading zeros in zip (form-changed)", "shifted"},
		{"zip,other", "1%02d,01%02[1]d", "01%02d,01%02[1]d", "zip changes", "!"},
		{"phone", "%d", "20255501%02d", "phone (contact-details", "rounded"},
		{"index", "7%d", "%d", "index changes", "row number"},
	} {
		got := textOf(t, diffTexts(t, "a.csv", withCells(test.header, test.old), withCells(test.header, test.next), Options{}))
		if !strings.Contains(got, test.want) || strings.Contains(got, test.unwanted) {
			t.Errorf("%+v: got\n%s", test, got)
		}
	}
}

func TestIndexOfADataFrameNumbersTheRows(t *testing.T) {
	for first, format := range []string{"%d", `"%d"`} { // pandas and R
		export := func(all []place) string {
			text := ",name,lon,lat\n"
			for i, p := range all {
				text += fmt.Sprintf(format+",%s,%f,%f\n", first+i, p.name, p.lon, p.lat)
			}
			return text
		}
		expect(t, diffTexts(t, "a.csv", export(places(30)), export(places(30)[1:]), Options{}), "1 removed, of 30; 29 row numbers change")
	}
}

func TestFailedCalculationIsAChange(t *testing.T) {
	with := func(cell string) string { return withCells("depth", "%d") + cell + ",Last,4.5,52.1\n" }
	for old, next := range map[string]string{"": "#REF!", "Inf": "-Inf", "#N/A": "NA"} {
		expect(t, diffTexts(t, "a.csv", with(old), with(next), Options{}), "also changed: depth")
	}
}

func TestOnlyTheTimeOfTheExportIsExempt(t *testing.T) {
	for member, want := range map[string]bool{
		`"generatedAt":"%s"`:                        false,
		`"lastupdate":"%sT10:00:00Z"`:               false,
		`"note":"Exported from the register on %s"`: false,
		`"note":"Recreation centres open from %s"`:  true,
		`"note":"Update: closed until %s"`:          true,
		`"note":"Updated 2030-01-01, reopens %s"`:   true,
		`"generationStart":"%s"`:                    true,
		`"nextUpdate":"%s"`:                         true,
	} {
		with := func(day string) string { return "{" + fmt.Sprintf(member, day) + "," + asGeoJSON(places(3))[1:] }
		if got := diffTexts(t, "a.geojson", with("2030-05-01"), with("2030-09-01"), Options{}).Differs(); got != want {
			t.Errorf("%s differs: %t", member, got)
		}
	}
}

func TestSidecarsAndCodeDoNotFillTheLists(t *testing.T) {
	r := newRepository(t)
	r.commit(map[string]string{"README.md": "Stops"})
	report := r.change(map[string]string{
		"a.sbn": "\x00", "a.cst": "UTF-8", "a.shp.xml": "<lat>52.1234 4.1234</lat>",
		"map.js": "show({lat: 52.3712, lon: 4.8934})", "make.py": `out = {"type": "FeatureCollection"}`,
		"data.js": "const stops = " + asGeoJSON(places(1)), "b.gdb/a1.gdbtable": "\x00", "b.gdb/timestamps": "\x00",
	})
	expect(t, report, "Not compared: b.gdb, data.js\n", "Not examined: make.py, map.js; 3 sidecar files\n")
	if len(report.Skipped) != 2 {
		t.Errorf("skipped: %v", report.Skipped)
	}
}

func TestOutlineMovesTheShortWayAcrossTheAntimeridian(t *testing.T) {
	with := func(x string) string {
		line := collection(shape("Border", "LineString", "[[-2e5,-2e6],["+x+",-2e6]]"))
		return `{"crs":{"type":"name","properties":{"name":"EPSG:3031"}},` + line[1:]
	}
	expect(t, diffTexts(t, "a.geojson", with("-1e4"), with("1e4"), Options{}), "the outline moves by 20 km")
}
