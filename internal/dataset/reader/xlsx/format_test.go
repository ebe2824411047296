package xlsx

import (
	"slices"
	"testing"
)

func TestStoredNumbersAtTheEndsOfTheirFormats(t *testing.T) {
	const (
		date     = "yyyy-mm-dd"
		dateTime = "yyyy-mm-dd hh:mm"
		second   = 1.0 / 86400
	)
	for _, test := range []struct {
		format string
		value  float64
		want   string
	}{
		{date, 0, "1900-01-00"},
		{date, 1, "1900-01-01"},
		{date, 59, "1900-02-28"},
		{date, 60, "1900-02-29"},
		{date, 61, "1900-03-01"},
		{date, 2_958_465, "9999-12-31"},
		{date, 2_958_466, "2958466"},
		{dateTime, 47485, "2030-01-02T00:00:00"},
		{dateTime, 47486 - second, "2030-01-02T23:59:59"},
		{dateTime, 47486 - second/1000, "2030-01-02T23:59:59.999"},
		{dateTime, 47486 - second/10_000, "2030-01-03T00:00:00"},
		{"h:mm", 0, "00:00:00"},
		{"h:mm", 1 - second, "23:59:59"},
		{"h:mm", 1, "1900-01-01T00:00:00"},
		{"[h]:mm", 1, "24:00:00"},
		{"[h]:mm", 5, "120:00:00"},
		{"[h]:mm", -1, "-1"},
		{"000", 0, "000"},
		{"000", 99, "099"},
		{"000", 999, "999"},
		{"000", 1000, "1000"},
		{"000", -1, "-1"},
		{"000", 1.5, "1.5"},
		{"#00", 5, "05"},
		{`00\-00`, 12345, "123-45"},
		{"000;yyyy", 7, "007"},
	} {
		format := parseStoredFormat(test.format)
		if got, _ := format.appendNumber(nil, test.value, false); string(got) != test.want {
			t.Errorf("%v as %s: got %s, want %s", test.value, test.format, got, test.want)
		}
	}
}

// The numbers are those of ECMA-376, part 1, 18.8.30.
func TestBuiltInFormatsOfAllLanguages(t *testing.T) {
	dates := []int{
		14, 15, 16, 17, 22, 27, 28, 29, 30, 31, 34, 35, 36, 50, 51, 52, 53, 54, 55, 56, 57, 58, 71, 72, 73, 74, 77, 81,
	}
	times := []int{18, 19, 20, 21, 22, 32, 33, 45, 46, 47, 75, 76, 77, 78, 79, 80}
	for id := range 164 {
		f := builtInSection(id)
		isDuration := id == 46 || id == 79
		if f.hasDate != slices.Contains(dates, id) || f.hasTime != slices.Contains(times, id) || f.isDuration != isDuration {
			t.Errorf("format %d is %+v", id, f)
		}
	}
}
