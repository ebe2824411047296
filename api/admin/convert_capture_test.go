package admin

import (
	"testing"
	"time"
)

func TestAgeIsRoundedToTheNearestUnit(t *testing.T) {
	for d, want := range map[time.Duration]string{
		-time.Minute:                 "0 minutes",
		100 * time.Second:            "2 minutes",
		2*time.Hour + 29*time.Minute: "2 hours",
		2*time.Hour + 58*time.Minute: "3 hours",
		71 * time.Hour:               "3 days",
	} {
		if got := age(d); got != want {
			t.Errorf("%v is %q, want %q", d, got, want)
		}
	}
}
