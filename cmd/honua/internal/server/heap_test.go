package server

import "testing"

func TestOnlyABusyNodeWithASmallHeapCollectsLessOften(t *testing.T) {
	for _, test := range []struct {
		busy    bool
		liveMiB uint64
		want    int
	}{{false, 32, 100}, {true, 32, 300}, {true, 0, 1200}, {true, 500, 100}} {
		if got := gcPercent(test.busy, test.liveMiB<<20); got != test.want {
			t.Errorf("%+v: got %d", test, got)
		}
	}
}
