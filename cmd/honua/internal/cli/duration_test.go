package cli

import (
	"testing"
	"time"
)

func TestParseDuration(t *testing.T) {
	for text, hours := range map[string]time.Duration{"90d": 2160, "1d12h": 36, "0.5d": 12, "120m": 2, "0": 0, "-1h": -1} {
		if got, err := ParseDuration(text); err != nil || got != hours*time.Hour {
			t.Errorf("%s: got %s, %v", text, got, err)
		}
	}
	for _, text := range []string{"", "d", "5", "1d5", "1d-1h", "1h1d", "1..d", "1w", "106752d", "106751d24h"} {
		if got, err := ParseDuration(text); err == nil {
			t.Errorf("%q is read as %s", text, got)
		}
	}
}
