package raftgroup

import (
	"time"

	"github.com/hashicorp/raft"

	"github.com/honua-io/honua-gitops/cluster/internal/failover"
)

// A node that joins replays old configurations. These can list its id as a voter, or even as the only voter, from before
// its disk was emptied. It therefore neither campaigns nor votes until its log contains its own registration (I15).

// abstentionTimeout keeps Raft from campaigning, for which it has no switch.
const abstentionTimeout = 100 * 365 * 24 * time.Hour

// AbstainUntil makes this node abstain until its log is as up to date as a position. Call it before Raft starts, with the
// configuration that Raft gets.
func (g *Group) AbstainUntil(admission failover.Position, config *raft.Config) {
	if g.hasReached(admission) {
		return
	}
	config.HeartbeatTimeout = abstentionTimeout
	config.ElectionTimeout = abstentionTimeout
	g.admission.Store(&admission)
}

// Abstains reports whether this node stays out of elections. Once it returns false, Raft has its normal timeouts.
func (g *Group) Abstains() bool {
	admission := g.admission.Load()
	if admission == nil {
		return false
	}
	if g.raft.Load() == nil || !g.hasReached(*admission) {
		return true
	}
	err := g.Reload(func(c *raft.ReloadableConfig) {
		c.HeartbeatTimeout = g.cfg.Timeouts.Heartbeat()
		c.ElectionTimeout = g.ElectionTimeout()
	})
	if err != nil {
		g.cfg.Logger.Warn("the election timeout cannot be changed", "error", err)
		return true
	}
	g.admission.Store(nil)
	return false
}

func (g *Group) hasReached(position failover.Position) bool {
	var own failover.Position
	own.Term, own.Index = g.cfg.Disk.LastEntry()
	return own.Compare(position) >= 0
}
