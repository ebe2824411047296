package instant

import (
	"testing"
	"time"
)

func TestParse(t *testing.T) {
	noon := time.Date(2020, 1, 2, 12, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Time{
		"2020-01-02T12:00:00Z": noon, "2020-01-02T12:00:00": noon, "2020-01-02 12:00:00": noon, "2020-01-02T12:00": noon,
		"2020/01/02 12:00:00": noon, "2020-01-02T14:00:00+02:00": noon, "2020/01/02 14:00:00+02": noon, "2020-01-02T14:00:00+0200": noon,
		"2020-01-02T12:00:00.5": noon.Add(time.Second / 2), "2020-01-02t12:00:00z": noon,
	} {
		from, to, ok := Parse(text)
		if !ok || !from.Equal(want) || !to.Equal(want) {
			t.Errorf("%s: %v to %v, %v", text, from, to, ok)
		}
	}
	for _, text := range []string{"2020-01-02", "2020/01/02"} {
		from, to, ok := Parse(text)
		if !ok || !from.Equal(noon.Add(-12*time.Hour)) || to.Sub(from) != 24*time.Hour-time.Nanosecond {
			t.Errorf("%s: %v to %v, %v", text, from, to, ok)
		}
	}
	for _, text := range []string{"", "12:00", "2020-13-01", "yesterday at noon", "2020-01-02x", "2020-01-02 noon", "2020001002 12:00:00"} {
		if _, _, ok := Parse(text); ok {
			t.Errorf("%q is read", text)
		}
	}
}
