package applier

import (
	"errors"
	"testing"

	"github.com/honua-io/honua-gitops/cluster/internal/failure"
	"github.com/honua-io/honua-gitops/fsm"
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

// The hash of a state is that of its own index only.
func TestHashIsKnownOnlyForItsOwnIndex(t *testing.T) {
	var h stateHashes
	h.record(fsm.New())
	if _, ok := h.at(0); ok {
		t.Error("there is a hash before the first entry")
	}
	state := initialised(t).store.State()
	h.record(state)
	if hash, ok := h.at(1); !ok || hash != state.Hash() {
		t.Error("the hash of the newest state is not known")
	}
	if _, ok := h.at(1 + retainedStates); ok {
		t.Error("a later index has the hash of an earlier one")
	}
}

func TestRememberedStatesEndWithASnapshot(t *testing.T) {
	a := initialised(t)
	before := a.store.State()
	if index, hash, ok := a.hashes.last(); !ok || index != before.Index() || hash != before.Hash() {
		t.Errorf("index %d, hash %x, %t", index, hash, ok)
	}
	a.hashes.reset(fsm.New())
	if _, ok := a.hashes.at(before.Index()); ok {
		t.Error("a state from before is compared")
	}
}
