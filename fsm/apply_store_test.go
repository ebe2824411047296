package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/lib/wait"
)

func TestEveryChangeWakesWaiters(t *testing.T) {
	store := fsm.NewStore(fsm.New())
	for _, e := range newLab(t).history {
		changed := store.Changed()
		select {
		case <-changed:
			t.Fatal("they are woken before the change")
		default:
		}
		if _, err := store.Apply(e); err != nil {
			t.Fatal(err)
		}
		wait.Receive(t, changed)
	}
}
