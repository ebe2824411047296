package duration

import (
	"math"
	"testing"
	"time"
)

func TestDaysAndTheRestTogetherMustFitADuration(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"106751d":                    106751 * 24 * time.Hour,
		"106751d23h47m16.854775807s": math.MaxInt64,
		"106751d23h47m16.854775808s": 0,
		"1d2562023h":                 2562047 * time.Hour,
		"1d2562024h":                 0,
	} {
		if got, err := ParseUnits(text); got != want || (err != nil) != (want == 0) {
			t.Errorf("%s: got %s, %v; want %s", text, got, err, want)
		}
	}
}
