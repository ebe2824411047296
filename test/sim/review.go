package sim

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/gitsync"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/leader"
)

const (
	// gateLook is how often the leader looks while a gate counts time, and reviewPause the pause after a review that
	// failed, in milliseconds.
	gateLook    = 10_000
	reviewPause = 5_000
)

// review lets the product's watcher answer a review. Time passes before the answer is proposed.
func (t *tenure) review(r leader.Review, done finish) {
	w := t.n.w
	commands, err := t.pollers[r.Branch].watcher.Review(t.n.state, r, func(request gitsync.Request) (*gitsync.Result, error) {
		return w.read(r.Branch, request)
	})
	if err != nil {
		t.after(reviewPause, func() { done(false, nil) })
		return
	}
	delay := w.between(1, 10)
	if w.harm(0.1, "slow review") {
		delay = w.between(500, 5000)
	}
	t.after(delay, func() { t.proposeEach(commands, done) })
}

func (t *tenure) proposeEach(commands []*pb.Payload, done finish) {
	if len(commands) == 0 {
		done(true, func() {})
		return
	}
	t.propose(commands[0], func(r fsm.Result, err error) {
		if err != nil || r.Refusal != nil {
			done(false, nil)
			return
		}
		t.proposeEach(commands[1:], done)
	})
}
