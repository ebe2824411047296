package layeredit

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestFewDatesAreListedAsStrings(t *testing.T) {
	const feature = `{"type":"Feature","geometry":{"type":"Point","coordinates":[8,50]},"properties":{"built":%s}}` + "\n"
	for name, format := range map[string]struct{ header, row string }{"wells.geojson": {"", feature}, "wells.csv": {"lon,lat,built\n", "8,50,%s\n"}} {
		for _, test := range []struct {
			dates, nulls int
			isDate       bool
		}{{1, 99, false}, {5, 5, false}, {6, 5, true}, {49, 200, false}, {50, 200, true}} {
			rows := func(value string, count int) string { return strings.Repeat(fmt.Sprintf(format.row, value), count) }
			content := format.header + rows(`"2019-05-04"`, test.dates) + rows("null", test.nulls)
			r := newRepository(t)
			r.add(name, content, Options{})
			r.write(name, content+rows(`"1998"`, 1))
			features, refusal := r.served("wells")
			if (refusal != nil) != test.isDate || (refusal == nil && features[len(features)-1]["built"] != "1998") {
				t.Errorf("%s, %+v: %v", name, test, refusal)
			}
		}
	}
}

func TestAddWritesAFormatOnlyIfTheValuesAllowOneReading(t *testing.T) {
	for _, test := range []struct{ values, served, warning string }{
		{"14/03/2021|01/02/2021", "2021-03-14 2021-02-01", ""},
		{"03/14/2021|01/02/2021|NA", "2021-03-14 2021-01-02 <nil>", ""},
		{"2024/4/1 14:51|2024/12/25 3:00", "2024-04-01T14:51:00 2024-12-25T03:00:00", ""},
		{"03/04/2021|01/02/2021", "03/04/2021 01/02/2021", "fit both DD/MM/YYYY and MM/DD/YYYY"},
		{"14/03/2021|03/14/2021", "14/03/2021 03/14/2021", ""},
		{"2030-06-01 19:00|2030-06-02T19:00+02:00", "2030-06-01T19:00:00 2030-06-02T19:00:00+02:00", ""},
	} {
		r := newRepository(t)
		added := r.add("wells.csv", "lon,lat,v\n8,50,"+strings.ReplaceAll(test.values, "|", "\n8,50,")+"\n", Options{})
		warnings := fmt.Sprint(added.Warnings)
		if got := r.column("wells", "v"); got != test.served || !strings.Contains(warnings, test.warning) || strings.Contains(warnings, "format") != (test.warning != "") {
			t.Errorf("%s: got %s, and the warnings %s", test.values, got, warnings)
		}
	}
}

// column returns the served values of a column, separated by spaces.
func (r *repository) column(layer, name string) string {
	r.Helper()
	features, refusal := r.served(layer)
	r.must(refusal)
	var values []string
	for _, properties := range features {
		values = append(values, fmt.Sprint(properties[name]))
	}
	return strings.Join(values, " ")
}

func TestTimeZoneAppliesToTimesThatNameNone(t *testing.T) {
	const record = `{"lon":8.5,"lat":50,"v":%q}`
	for name, content := range map[string]string{
		"wells.csv":  "lon,lat,v\n8,50,2030-06-01 19:00\n8,50,2030-01-01 19:00\n8,50,2030-06-01T19:00:00Z\n",
		"wells.json": fmt.Sprintf("["+record+","+record+","+record+"]", "2030-06-01 19:00", "2030-01-01 19:00", "2030-06-01T19:00:00Z"),
	} {
		r := newRepository(t)
		file := r.add(name, content, Options{}).File
		written, err := os.ReadFile(filepath.Join(r.dir, file))
		r.must(err)
		r.write(file, strings.Replace(string(written), "type: datetime", "type: datetime, timeZone: Europe/Berlin", 1))
		want := "2030-06-01T19:00:00+02:00 2030-01-01T19:00:00+01:00 2030-06-01T19:00:00Z"
		if got := r.column("wells", "v"); got != want {
			t.Errorf("%s: got %s, want %s", name, got, want)
		}
	}
}

func TestUpdateRemovesAFormatThatNoLongerFits(t *testing.T) {
	r := newRepository(t)
	r.add("wells.csv", "lon,lat,v\n8,50,14/03/2021\n", Options{})
	r.write("wells.csv", "lon,lat,v\n8,50,spring\n")
	if _, refusal := r.served("wells"); refusal == nil {
		t.Error("a word passes as a date")
	}
	r.update("wells", nil)
	if got := r.column("wells", "v"); got != "spring" {
		t.Errorf("got %s", got)
	}
}

func TestAddAsksForTheTimeAmongSeveralDateColumns(t *testing.T) {
	warnings := newRepository(t).add("wells.csv", "lon,lat,created,starts\n8,50,2030-01-01,2030-06-01\n", Options{}).Warnings
	if !strings.Contains(fmt.Sprint(warnings), `which of "created", "starts" is its time`) {
		t.Errorf("got %q", warnings)
	}
}
