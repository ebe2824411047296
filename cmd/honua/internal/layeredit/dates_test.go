package layeredit

import (
	"fmt"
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

func TestAddWarnsOfTimesThatAreReadAsUTC(t *testing.T) {
	for value, want := range map[string]bool{"2030-06-01 19:00": true, "2030-06-01T19:00:00-05:00": false, "2030-06-01": false} {
		warnings := newRepository(t).add("wells.csv", "lon,lat,starts\n8,50,"+value+"\n", Options{}).Warnings
		if strings.Contains(fmt.Sprint(warnings), "published as UTC") != want {
			t.Errorf("%s: got %q", value, warnings)
		}
	}
}
