package mvt

import (
	"strconv"
	"testing"

	"github.com/honua-io/honua-gitops/internal/geo"
)

// Among so many values, about twenty pairs have the same hash.
func TestEachValueHasOneNumber(t *testing.T) {
	tile := New(geo.Tile{})
	for range 2 {
		for i := range 200_000 {
			for kind, value := range []any{int64(i), strconv.Itoa(i)} {
				if got := tile.intern(appendValue(nil, value)); int(got) != 2*i+kind {
					t.Fatalf("%#v has the number %d", value, got)
				}
			}
		}
	}
}
