package layeredit

import (
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// withColumn returns a CSV file with 30 values in one column.
func withColumn(name string, value func(row int) any) string {
	text := "id,lon,lat," + name + "\n"
	for row := range 30 {
		text += fmt.Sprintf("W%d,8.%[1]d,50,%v\n", row, value(row))
	}
	return text
}

func TestOnlyTimestampsBecomeDates(t *testing.T) {
	timeNames := strings.Fields("INSTALL_DATE createdAt EditDate GPSTime obs_time MESS_DATUM Erfassungsdatum fecha_alta date_début data_de_início дата 更新日時")
	otherNames := strings.Fields("candidate_id maritime_mmsi lifetime_cost created_by update_id validated mandate Kandidat Betrag importe_total " +
		"numéro_mandat sentiment overtime time_zone_id data_source сумма 金額")
	seed.Run(t, 30, func(t *testing.T, random *rand.Rand) {
		at := func() time.Time { return time.Unix(4e8+random.Int64N(16e8), 0).UTC() }
		layout := seed.Pick(random, "20060102", "2006010215", "200601021504", "20060102150405", "020120061504", "0601021504")
		firstID := 1e8 + random.Int64N(4e9)
		for kind, test := range map[string]struct {
			names  []string
			value  func(int) any
			isDate bool
		}{
			"seconds":          {timeNames, func(int) any { return at().Unix() }, true},
			"milliseconds":     {timeNames, func(int) any { return at().UnixMilli() }, true},
			"calendar digits":  {timeNames, func(int) any { return at().Format(layout) }, false},
			"one large amount": {timeNames, func(row int) any { return 100 + row/29*2e8 }, false},
			"ids":              {otherNames, func(row int) any { return firstID + int64(7*row) }, false},
			"amounts":          {otherNames, func(int) any { return random.Int64N(2e9) }, false},
		} {
			r := newRepository(t)
			content := withColumn(strings.Join(test.names, ","), func(row int) any {
				return strings.Repeat(fmt.Sprint(",", test.value(row)), len(test.names))[1:]
			})
			r.add("wells.csv", content, Options{})
			layer, _ := r.open().models["production"].Layer("wells")
			for i, name := range test.names {
				if p := layer.Properties[3+i]; (p.Epoch != "") != test.isDate || (test.isDate && p.Epoch != kind) {
					t.Errorf("%s in %s are listed as %+v", kind, name, p)
				}
			}
		}
	})
}

func TestGuessesNeedTheNameAndTheValues(t *testing.T) {
	for _, test := range []struct {
		name, format string
		first, step  int
		warning      string
		want         bool
	}{
		{"edited", "%d", 1767229261, 977, "1767229261 becomes 2026-01-01T01:01:01Z", true},
		{"OBJECTID", "%d", 4711, 1, "one of its values is 4740", true},
		{"object_id", "%d", 4711, 0, "numbers the rows", false},
		{"row_id", "%d", 4711, 17, "numbers the rows", false},
		{"floor", "%d", 1, 1, "numbers the rows", false},
		{"PHONE2", "%d", 2025550100, 1, "a phone number in 30 rows", true},
		{"Teléfono", "%d.0", 2025550100, 1, "a phone number in 30 rows", true},
		{"número de contacto", "555-%04d", 100, 1, "a phone number in 30 rows", true},
		{"電話番号", "%d", 2025550100, 1, "a phone number in 30 rows", true},
		{"phone", "%d", 100, 1, "a phone number", false},
		{"phone", "%d", 9999999, 0, "a phone number", false},
		{"phone_id", "%d", 2025550100, 1, "a phone number", false},
		{"hotel", "%d", 2025550100, 1, "a phone number", false},
		{"mobile_homes", "%d", 2025550100, 1, "a phone number", false},
		{"GEOID", "0%d", 8001010000, 100, "a phone number", false},
	} {
		content := withColumn(test.name, func(row int) any { return fmt.Sprintf(test.format, test.first+row*test.step) })
		warnings := newRepository(t).add("wells.csv", content, Options{}).Warnings
		if strings.Contains(fmt.Sprint(warnings), test.warning) != test.want {
			t.Errorf("%+v: got %q", test, warnings)
		}
	}
}

func TestAdviceOnIDsNamesAUniqueColumn(t *testing.T) {
	const airports = "lon,lat,name,kind,iata\n8,50,Rhine Main,hub,FRA\n2,49,Paris Orly,hub,ORY\n"
	added := newRepository(t).add("airports.csv", airports, Options{})
	if added.IDColumn != "" || !strings.Contains(fmt.Sprint(added.Warnings), `as "iata" is now`) {
		t.Errorf("got %+v", added)
	}
}
