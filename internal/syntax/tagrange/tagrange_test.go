package tagrange

import (
	"slices"
	"strings"
	"testing"
)

func TestHighest(t *testing.T) {
	tags := strings.Fields("v1.9.0 v1.10.0 1.10.0 v1.11.0-rc.1 v2.0.0 v3 20260101 stable release.x")
	for text, want := range map[string]string{
		">=1.0.0 <2.0.0": "v1.10.0", "1.x": "v1.10.0", "~1.9": "v1.9.0", "*": "v2.0.0", ">=1.0.0-0 <2.0.0-0": "v1.11.0-rc.1",
		">2": "", "stable": "stable", "refs/tags/stable": "stable", "v3": "v3", "1.9.0": "", "release.x": "release.x",
	} {
		r, err := Parse(text)
		for range 2 {
			slices.Reverse(tags)
			if got := r.Highest(slices.Values(tags)); err != nil || got != want {
				t.Errorf("%s: %q (%v), want %q", text, got, err, want)
			}
		}
	}
	for _, text := range []string{"", "release-*", ">=one", "a:b", "a\nb"} {
		if _, err := Parse(text); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}
