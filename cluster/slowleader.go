package cluster

import (
	"context"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/leaderchange"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

// A command commits only once it is on the leader's disk, so that disk delays every command, where a majority
// hides a slow follower. A leader with a slow disk therefore yields to a voter with a much faster one.

const (
	// slowTimeouts is for how many base timeouts a leader's disk has to be slow before it looks for a successor.
	slowTimeouts = 10
	// fasterBy is how many times as fast a successor's disk has to be. Nodes on equally slow storage stay far below it.
	fasterBy = 4
	// maxVoterWrite is the slowest write with which a voter stores its vote within the longest election timeout.
	maxVoterWrite = raftgroup.MaxElectionTimeout / (2 * raftgroup.WritesPerVote)
	// surveyPause is the time between two surveys of a slow leader, each of which may cost every voter a write.
	surveyPause = 5 * time.Second
)

// yieldWhenSlow hands over the leadership whenever this node's disk has been slow for a while, and another is much faster.
func (n *Node) yieldWhenSlow(ctx context.Context) error {
	r := n.group.Raft()
	period := slowTimeouts * n.cfg.timeouts().Base()
	for clock.Tick(ctx, time.Second) {
		established := n.leading.Load() != nil && !n.group.Follows() // until then, the followers may lack this term's entries
		if !established || sustainedWrite(n.disk.Latency(), period) == 0 {
			continue
		}
		survey := n.surveyDisks(ctx, r, nil)
		own := sustainedWrite(n.disk.Latency(), period) // the disk may have recovered meanwhile
		if successor, found := fasterVoter(survey, own); found {
			n.yield(leaderchange.WithCause(ctx, leaderchange.Disk), r, successor, survey)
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
	// A slow leader is better than one that cannot deploy, so an impaired voter is not chosen even if it is faster.
	return survey.only(func(v voterDisk) bool {
		return v.measured && !v.heldDown && !v.impaired && fasterBy*v.write < own
	}).best()
}

// yield hands over the leadership because this node cannot commit, or only slowly.
func (n *Node) yield(ctx context.Context, r *raft.Raft, successor voterDisk, survey diskSurvey) {
	latency := n.disk.Latency()
	own := max(latency.Last, latency.Pending)
	n.log.Warn("this leader's writes are slow or stalled: it hands over", "successor", string(successor.server.ID),
		"write", own.Round(time.Millisecond), "successor_write", successor.write.Round(time.Millisecond))
	if err := n.yieldTo(ctx, r, successor, survey); err != nil {
		n.log.Warn("leadership not transferred", "error", err)
	}
}
