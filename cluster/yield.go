package cluster

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/leaderchange"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A leader that cannot do its job yields (transfers) the leadership to another voter (I32). The former leader is
// then "held down" for a while, which means that other leaders do not yield the leadership to it. Without the hold-down,
// a fault that affects whichever node leads would pass the leadership around for ever.

const (
	// A node that has given up the leadership is held down for minHoldDown. The period doubles each time that the node
	// gives up the leadership again, up to maxHoldDown.
	minHoldDown = 30 * time.Second
	maxHoldDown = 30 * time.Minute
	// taskEndLimit is how long Config.LeaderTask may take to return once its term has ended. After that, it counts as
	// stuck.
	taskEndLimit = 10 * time.Second
)

var errNoSuccessor = errors.New("no voter can take over now: each is unreachable, lags, or has recently handed over itself")

// Yield transfers the leadership to one of the candidates, because this node cannot do the leader's job. It skips
// voters that have recently given up the leadership, and chooses among the rest with diskSurvey.best. It fails if no
// candidate is left.
func (n *Node) Yield(ctx context.Context, reason string, candidates []string) error {
	lead, err := n.established()
	if err != nil {
		return err
	}
	survey := n.surveyDisks(ctx, lead.Raft, nil)
	successor, found := survey.only(func(v voterDisk) bool {
		return !v.heldDown && slices.Contains(candidates, string(v.server.ID))
	}).best()
	if !found {
		return errNoSuccessor
	}
	n.log.Warn("this leader hands over", "reason", reason, "successor", string(successor.server.ID))
	return n.yieldTo(ctx, lead.Raft, successor, survey)
}

// yieldTo transfers the leadership to `successor`. It also starts this node's hold-down period, so that the leadership
// does not come straight back.
func (n *Node) yieldTo(ctx context.Context, r *raft.Raft, successor voterDisk, survey diskSurvey) error {
	ctx, cancel := context.WithTimeout(ctx, n.stallLimit())
	defer cancel()
	latency := n.disk.Latency()
	if write, _ := survey.quorumWrite(max(latency.Last, latency.Pending)); write >= storage.SlowWrite {
		n.askDisk(ctx, successor.server, &pb.DiskSurvey{VoterWriteUs: write.Microseconds()})
	}
	n.holdDown.begin(time.Now())
	return n.transferTo(ctx, r, successor.server, survey.isQuorum(len(survey.answers)))
}

// impaired reports whether this node knows that it would be unable to deploy if it led.
func (n *Node) impaired() bool {
	return n.taskStuck.Load() || (n.cfg.Impaired != nil && n.cfg.Impaired())
}

// awaitTaskEnd waits for Config.LeaderTask to return after the term `t` has ended. This node cannot work as leader
// again until the task returns. So if the node wins another election while the task is stuck, awaitTaskEnd hands the
// leadership over.
func (n *Node) awaitTaskEnd(ctx context.Context, r *raft.Raft, t *tenure) {
	defer n.taskStuck.Store(false)
	timer := time.NewTimer(taskEndLimit)
	defer timer.Stop()
	for {
		select {
		case <-t.done:
			return
		case <-ctx.Done():
			<-t.done
			return
		case <-timer.C:
		}
		if !n.taskStuck.Swap(true) {
			n.log.Error("the leader's task does not end: this node cannot lead until it is restarted", "term", t.number)
		}
		if r.State() == raft.Leader {
			n.passOn(leaderchange.WithCause(ctx, leaderchange.Stuck), r)
		}
		timer.Reset(taskPause)
	}
}

// passOn transfers the leadership away from this node, which cannot work as leader because its task is stuck. Almost
// any successor is better, so unlike Yield, passOn accepts a voter that has recently given up the leadership
// (heldDown). It skips only voters that are both held down and impaired: their own task may be stuck, in which case
// they would hand the leadership straight back. If no voter is left, this node stays the leader.
func (n *Node) passOn(ctx context.Context, r *raft.Raft) {
	survey := n.surveyDisks(ctx, r, nil)
	successor, found := survey.only(func(v voterDisk) bool { return !v.impaired || !v.heldDown }).best()
	if !found {
		return
	}
	n.log.Warn("this leader hands over", "reason", "its task of an earlier term is stuck", "successor", string(successor.server.ID))
	if err := n.yieldTo(ctx, r, successor, survey); err != nil {
		n.log.Warn("leadership not transferred", "error", err)
	}
}

// holdDown tracks the period after a node has given up the leadership, during which other leaders do not choose that
// node as their successor.
type holdDown struct {
	mu     sync.Mutex
	length time.Duration
	until  time.Time
}

func (h *holdDown) begin(now time.Time) {
	h.mu.Lock()
	defer h.mu.Unlock()
	switch {
	case now.Sub(h.until) > maxHoldDown:
		h.length = minHoldDown
	case now.After(h.until): // during the hold-down, this is only a retry of the same handover
		h.length = min(2*h.length, maxHoldDown)
	}
	h.until = now.Add(h.length)
}

func (h *holdDown) active(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return now.Before(h.until)
}
