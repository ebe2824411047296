package handover

import (
	"context"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/raftgroup"
	"github.com/honua-io/honua-gitops/cluster/internal/storage"
	"github.com/honua-io/honua-gitops/internal/health/leaderchange"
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
	// surveyInterval is the time between two surveys of a slow leader, each of which may cost every voter a write.
	surveyInterval = 5 * time.Second
)

// WatchDisk hands over the leadership whenever this node's disk has been slow for a while, and another is much faster.
func (m *Manager) WatchDisk(ctx context.Context) error {
	for clock.Tick(ctx, time.Second) {
		established := m.cfg.Leading() != nil && !m.cfg.Group.Follows() // until then, the followers may lack this term's entries
		if !established || m.sustainedWrite() == 0 {
			continue
		}
		m.TryHandOver(ctx, Request{Trigger: SlowDisk, Cause: leaderchange.Disk, Reason: "its disk is slow"})
		clock.Sleep(ctx, surveyInterval)
	}
	return nil
}

func (m *Manager) sustainedWrite() time.Duration {
	return sustainedWrite(m.cfg.Disk.Latency(), slowTimeouts*m.cfg.Group.Timeouts().Base())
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
