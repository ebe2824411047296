package leader

import (
	"testing"
	"time"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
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

// A poll that ends while the one before it is on its way into the log is recorded too.
func TestNewerPollOutlastsTheRecordedOne(t *testing.T) {
	for poll, left := range map[Poll]int{
		{Branch: "main", Generation: 1, NextPoll: 10}: 0, {Branch: "main", Generation: 2, NextPoll: 10}: 1, {Branch: "main", Generation: 1, NextPoll: 20}: 1,
	} {
		p := NewPlanner()
		p.Polled(poll, nil)
		p.Executed(&pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{Branch: "main", Generation: 1, NextPollMs: 10}}})
		if len(p.polls) != left {
			t.Errorf("%+v: %d polls are left", poll, len(p.polls))
		}
	}
}
