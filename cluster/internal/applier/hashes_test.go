package applier

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
)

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
