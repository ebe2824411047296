package fsm

import (
	"testing"
)

func TestOrderOfReportsAcrossEpochs(t *testing.T) {
	for s, want := range map[Served]bool{{Epoch: 3, Index: 1}: true, {Epoch: 2, Index: 6}: true, {Epoch: 2, Index: 5}: false, {Epoch: 1, Index: 9}: false} {
		if s.after(Served{Epoch: 2, Index: 5}) != want {
			t.Errorf("%+v", s)
		}
	}
}
