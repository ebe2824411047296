package layeredit

import (
	"slices"
	"strings"
	"testing"
)

func TestPairInAJSONStringCanBeSwapped(t *testing.T) {
	const villages = `[{"name": "a", "geo": "23.07,42.1"}, {"name": "b", "geo": null}, {"name": "c", "geo": "24, 43"}]`
	if got := newRepository(t).refusal("villages.json", villages, Options{}); !strings.Contains(got, "--x geo.0 --y geo.1") {
		t.Errorf("got the refusal %q", got)
	}
	for x, want := range map[[2]string][]float64{{"geo.0", "geo.1"}: {23.07, 42.1, 24, 43}, {"geo.1", "geo.0"}: {42.1, 23.07, 43, 24}} {
		var stated Options
		stated.X = x[0]
		stated.Y = x[1]
		if got := newRepository(t).add("villages.json", villages, stated); !slices.Equal(got.Extent, want) {
			t.Errorf("%q: the extent is %v, want %v", x, got.Extent, want)
		}
	}
}
