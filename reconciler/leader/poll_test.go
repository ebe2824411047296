package leader

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A poll that ends while the one before it is on its way into the log is recorded too. Somebody may wait for it.
func TestNewerPollIsRecordedToo(t *testing.T) {
	recorded := func(p Poll) *pb.Payload {
		return &pb.Payload{Command: &pb.Payload_ObservePoll{ObservePoll: &pb.ObservePoll{Branch: p.Branch, Generation: p.Generation, NextPollMs: p.NextPoll}}}
	}
	older := Poll{Branch: "main", Generation: 1, NextPoll: 10}
	for _, newer := range []Poll{{Branch: "main", Generation: 2, NextPoll: 10}, {Branch: "main", Generation: 1, NextPoll: 20}} {
		p := NewDecider()
		p.Polled(older, nil)
		p.Polled(newer, nil)
		p.Executed(recorded(older))
		if p.polls["main"] != newer {
			t.Errorf("%+v is lost", newer)
		}
		p.Executed(recorded(newer))
		if len(p.polls) != 0 {
			t.Errorf("%+v is recorded again", newer)
		}
	}
}

func TestPollFailuresAreClassified(t *testing.T) {
	for _, test := range [][3]string{{"cut", "cut", "cut"}, {"cut", "slow", ""}, {"", "", ""}, {codeFormat, codeFormat, ""}} {
		code, text := shared([]*Candidate{{Code: test[0], Err: "first"}, {Code: test[1], Err: "second"}})
		if code != test[2] || (text == "first") != (code != "") {
			t.Errorf("%q: %q, %q", test, code, text)
		}
	}
}
