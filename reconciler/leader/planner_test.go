package leader

import (
	"testing"
	"time"
)

// A failed action rests for a moment, and none is under way twice.
func TestActionsRest(t *testing.T) {
	p := NewPlanner()
	for i, step := range []struct {
		at   time.Duration
		want bool
	}{{0, true}, {0, false}} {
		if p.Begin("k", step.at) != step.want {
			t.Errorf("step %d: %t", i, !step.want)
		}
	}
	p.Finish("k", 0, false)
	var actions Actions
	if p.begin(&actions, retryPause/2, Action{Key: "k"}); !actions.Resting || len(actions.Begin) != 0 {
		t.Errorf("it does not rest: %+v", actions)
	}
	if p.Begin("k", retryPause-1) || !p.Begin("k", retryPause) {
		t.Error("it begins too early, or too late")
	}
}
