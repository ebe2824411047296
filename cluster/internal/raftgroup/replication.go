package raftgroup

import (
	"context"
	"slices"
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/internal/health/stopcheck"
	"github.com/honua-io/honua-gitops/internal/platform/clock"
)

const (
	// stragglerTimeout is how much longer than the majority a follower may take to show that it is current.
	stragglerTimeout = 250 * time.Millisecond
	stragglerPoll    = 5 * time.Millisecond
	// barrierTimeout is how long a member may take to store a barrier. It allows for disks that need 250 ms for each fsync.
	barrierTimeout = 1500 * time.Millisecond
)

// Replication reports, on the leader, which members have the log up to an index. Only responses after since count,
// because a follower that was stopped a moment ago is still in contact.
func (g *Group) Replication(ctx context.Context, index uint64, since time.Time) []stopcheck.Member {
	ctx, cancel := context.WithTimeout(ctx, stragglerTimeout)
	defer cancel()
	return g.awaitReplication(ctx, index, since)
}

// BarrierReplication is like Replication, for a fresh barrier entry. If that is not committed in time, no member counts
// as current, because it is unknown whose disk works.
func (g *Group) BarrierReplication(ctx context.Context, since time.Time) []stopcheck.Member {
	ctx, cancel := context.WithTimeout(ctx, barrierTimeout)
	defer cancel()
	index, err := g.commitBarrier(ctx)
	if err == nil {
		return g.awaitReplication(ctx, index, since)
	}
	members := g.members(0, since)
	for i, m := range members {
		if m.Replication == stopcheck.Current {
			members[i].Replication = stopcheck.Behind
		}
	}
	return members
}

func (g *Group) awaitReplication(ctx context.Context, index uint64, since time.Time) []stopcheck.Member {
	behind := func(m stopcheck.Member) bool { return m.Replication == stopcheck.Behind }
	for {
		// Read the Raft configuration on every poll, because a learner may replace a voter during the wait.
		members := g.members(index, since)
		if !slices.ContainsFunc(members, behind) || !clock.Sleep(ctx, stragglerPoll) {
			return members
		}
	}
}

func (g *Group) members(index uint64, since time.Time) (members []stopcheck.Member) {
	for _, s := range g.Servers() {
		replication := g.replicationOf(s.ID, index, since)
		members = append(members, stopcheck.Member{ID: string(s.ID), Voter: s.Suffrage == raft.Voter, Replication: replication})
	}
	return members
}

func (g *Group) replicationOf(id raft.ServerID, index uint64, since time.Time) stopcheck.Replication {
	switch {
	case string(id) == g.cfg.Self:
		return stopcheck.Current
	case !g.InContact(string(id)):
		return stopcheck.Silent
	case g.LastContact(string(id)).Before(since), !g.HasEntry(id, index):
		return stopcheck.Behind
	}
	return stopcheck.Current
}
