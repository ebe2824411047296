package applier

import (
	"errors"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
)

// I11: a node gives its state up only for that of a majority of the voters.
func TestI11OnlyAMajorityProvesDivergence(t *testing.T) {
	for name, test := range map[string]struct {
		others   map[string]int
		diverged bool
		agreed   bool
	}{
		"nobody disagrees": {nil, false, true}, "a majority": {map[string]int{"x": 3, "y": 1}, true, false}, "no majority": {map[string]int{"x": 2, "y": 2}, false, false},
	} {
		for range 200 { // a map has no order
			if err := compareHashes(7, [32]byte{}, 5, test.others); errors.Is(err, failure.ErrDiverged) != test.diverged || (err == nil) != test.agreed {
				t.Fatalf("%s: %v", name, err)
			}
		}
	}
}
