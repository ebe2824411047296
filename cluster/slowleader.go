package cluster

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A command commits only once it is on the leader's disk, so that disk delays every command, where a majority
// hides a slow follower. A leader with a slow disk therefore yields to a voter with a much faster one.

const (
	// slowTimeouts is for how many heartbeat timeouts a leader's disk has to be slow before it looks for a successor.
	slowTimeouts = 10
	// fasterBy is how many times as fast a successor's disk has to be. Nodes on equally slow storage stay far below it.
	fasterBy = 4
	// maxVoterWrite is the slowest write with which a voter stores its vote within the longest election timeout.
	maxVoterWrite = maxElectionTimeout / (2 * writesPerVote)
	// surveyPause is the time between two surveys of a slow leader, each of which may cost every voter a write.
	surveyPause = 5 * time.Second
	// A node that has yielded is held down for minHoldDown, and twice as long each further time, up to maxHoldDown.
	minHoldDown = 30 * time.Second
	maxHoldDown = 30 * time.Minute
)

// yieldWhenSlow hands over the leadership whenever this node's disk has been slow for a while, and another is much faster.
func (n *Node) yieldWhenSlow(ctx context.Context) error {
	r := n.raft.Load()
	period := slowTimeouts * n.cfg.baseTimeout()
	for clock.Tick(ctx, time.Second) {
		established := n.leading.Load() != nil && !n.follows() // until then, the followers may lack this term's entries
		if !established || sustainedWrite(n.disk.Latency(), period) == 0 {
			continue
		}
		survey := n.surveyDisks(ctx, r, nil)
		own := sustainedWrite(n.disk.Latency(), period) // the disk may have recovered meanwhile
		if successor, found := fasterVoter(survey, own); found {
			n.yield(ctx, r, successor, survey)
		}
		clock.Sleep(ctx, surveyPause)
	}
	return nil
}

// sustainedWrite returns how long a write takes at least, if the disk has been slow for a period, and otherwise 0. That
// needs one write that lasts the whole period, or three and more slow ones that span it.
func sustainedWrite(l storage.Latency, period time.Duration) time.Duration {
	if longest := max(l.Last, l.Pending); longest >= period {
		return longest
	}
	if l.SlowFor >= period && l.Min >= storage.SlowWrite {
		return l.Min
	}
	return 0
}

// fasterVoter returns the voter to which a leader should yield whose writes take own.
func fasterVoter(survey diskSurvey, own time.Duration) (successor voterDisk, found bool) {
	// A slow leader is better than an election that cannot end, so a quorum has to be able to store its votes in time.
	if write, found := survey.quorumWrite(own); !found || write > maxVoterWrite {
		return voterDisk{}, false
	}
	survey.answers = slices.DeleteFunc(slices.Clone(survey.answers), func(v voterDisk) bool {
		return !v.measured || v.heldDown || fasterBy*v.write >= own
	})
	return survey.best()
}

// yield hands over the leadership because this node cannot commit, or only slowly.
func (n *Node) yield(ctx context.Context, r *raft.Raft, successor voterDisk, survey diskSurvey) {
	latency := n.disk.Latency()
	own := max(latency.Last, latency.Pending)
	n.log.Warn("this leader's writes are slow or stalled: it hands over", "successor", string(successor.server.ID),
		"write", own.Round(time.Millisecond), "successor_write", successor.write.Round(time.Millisecond))
	ctx, cancel := context.WithTimeout(ctx, n.stallLimit())
	defer cancel()
	if write, _ := survey.quorumWrite(own); write >= storage.SlowWrite {
		n.askDisk(ctx, successor.server, &pb.DiskSurvey{VoterWriteUs: write.Microseconds()})
	}
	n.holdDown.begin(time.Now())
	if err := n.transferTo(ctx, r, successor.server, survey.isQuorum(len(survey.answers))); err != nil {
		n.log.Warn("leadership not transferred", "error", err)
	}
}

// holdDown is the time in which a node that has yielded is no successor for another slow leader. A disk may be slow only
// under the load of leading. The leadership would then circle for ever, so the time doubles with each turn.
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
	case now.After(h.until): // otherwise it is another attempt at the same handover
		h.length = min(2*h.length, maxHoldDown)
	}
	h.until = now.Add(h.length)
}

func (h *holdDown) active(now time.Time) bool {
	h.mu.Lock()
	defer h.mu.Unlock()
	return now.Before(h.until)
}
