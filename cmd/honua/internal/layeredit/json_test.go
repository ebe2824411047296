package layeredit

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func TestPairInAJSONStringCanBeSwapped(t *testing.T) {
	const villages = `[{"name": "a", "geo": "23.07,42.1"}, {"name": "b", "geo": null}, {"name": "c", "geo": "24, 43"}]`
	detected := newRepository(t).add("villages.json", villages, Options{})
	if !strings.Contains(fmt.Sprint(detected.Warnings), "--x geo.0 --y geo.1") {
		t.Errorf("got the warnings %q", detected.Warnings)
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
