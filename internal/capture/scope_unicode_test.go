package capture

import (
	"bytes"
	"testing"
)

// The digests of the filter are those of Go 1.27.5, which built 0.13, and of Go 1.26.8, which built 0.12.
func TestCaptureOfEitherReleaseServesItsFilter(t *testing.T) {
	const current = "2700f997d84c3f1d2641dc5e"
	const earlier = "afe5fcd8db833211e91c02fa"
	filtered := version{columns: "name", more: "filter: \"currency = '\u20c1'\""}
	c := takenFor(t, filtered)
	if !bytes.Contains(c.Scope, []byte(current)) {
		t.Fatalf("%s lacks %s", c.Scope, current)
	}
	c.Scope = bytes.ReplaceAll(c.Scope, []byte(current), []byte(earlier))
	if got := tableOf(t, filtered).Mismatch(c); got != NoMismatch {
		t.Errorf("the capture %s", got)
	}
	if shown := ScopeOf(c).shownBy(c); !shown[0].Shows([]string{current}) {
		t.Errorf("the capture does not vouch for its rows: %+v", shown)
	}
}
