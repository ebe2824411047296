package handover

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

// WatchDisk hands over the leadership whenever this node's disk has been slow for a while, and another is much faster.
func (m *Manager) WatchDisk(ctx context.Context) error {
	r := m.cfg.Group.Raft()
	period := slowTimeouts * m.cfg.Group.Timeouts().Base()
	for clock.Tick(ctx, time.Second) {
		established := m.cfg.Leading() != nil && !m.cfg.Group.Follows() // until then, the followers may lack this term's entries
		if !established || sustainedWrite(m.cfg.Disk.Latency(), period) == 0 {
			continue
		}
		survey := m.Survey(ctx, r, nil)
		own := sustainedWrite(m.cfg.Disk.Latency(), period) // the disk may have recovered meanwhile
		if successor, found := fasterVoter(survey, own); found {
			m.YieldSlow(leaderchange.WithCause(ctx, leaderchange.Disk), r, successor, survey)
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
func fasterVoter(survey Survey, own time.Duration) (successor voterDisk, found bool) {
	// A slow leader is better than an election that cannot end, so a quorum has to be able to store its votes in time.
	if write, found := survey.quorumWrite(own); !found || write > maxVoterWrite {
		return voterDisk{}, false
	}
	// A slow leader is better than one that cannot deploy, so an impaired voter is not chosen even if it is faster.
	return survey.only(func(v voterDisk) bool {
		return v.measured && !v.heldDown && !v.impaired && fasterBy*v.write < own
	}).Best()
}

// YieldSlow hands over the leadership because this node cannot commit, or only slowly.
func (m *Manager) YieldSlow(ctx context.Context, r *raft.Raft, successor voterDisk, survey Survey) {
	latency := m.cfg.Disk.Latency()
	own := max(latency.Last, latency.Pending)
	m.cfg.Logger.Warn("this leader's writes are slow or stalled: it hands over", "successor", string(successor.server.ID),
		"write", own.Round(time.Millisecond), "successor_write", successor.write.Round(time.Millisecond))
	if err := m.yieldTo(ctx, r, successor, survey); err != nil {
		m.cfg.Logger.Warn("leadership not transferred", "error", err)
	}
}
