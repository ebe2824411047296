package applier

import (
	"fmt"
	"maps"
	"slices"
	"sync"

	"github.com/honua-io/honua-gitops/internal/health"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Members returns the members with which Raft works, and the index of the entry that committed them. Both are empty while
// the log has entries that are not applied, because one of those may have changed the members.
func (c *Checker) Members() (members string, configurationIndex uint64) {
	r := c.Group.Raft()
	if r == nil {
		return "", 0
	}
	applied := r.AppliedIndex()
	servers := c.Group.Servers()
	if applied < r.LastIndex() {
		return "", 0
	}
	return fmt.Sprint(servers), max(c.Applier.configurationIndex.Load(), c.Disk.SnapshotConfigurationIndex())
}

// memberCheck remembers which peers have other members than this node at the same configuration index (I36).
type memberCheck struct {
	mu sync.Mutex
	// rounds counts the consecutive comparisons in which each peer differed.
	rounds map[string]int
}

// confirmedRounds keeps a single difference from being reported. Raft and the applier learn of a change one after the other.
const confirmedRounds = 2

// compareMembers only reports a difference, because the majority that could decide it depends on the members. A peer that
// names no members is busy, and is skipped.
func (c *Checker) compareMembers(responses map[string]*pb.GetStateHashResponse) {
	own, index := c.Members()
	if own == "" {
		return
	}
	c.members.mu.Lock()
	defer c.members.mu.Unlock()
	rounds := map[string]int{}
	for id, response := range responses {
		sameIndex := response.GetMembers() != "" && response.GetConfigurationIndex() == index
		switch {
		case !sameIndex && c.members.rounds[id] >= confirmedRounds:
			rounds[id] = c.members.rounds[id]
		case sameIndex && response.GetMembers() != own:
			rounds[id] = c.members.rounds[id] + 1
			if rounds[id] == confirmedRounds {
				c.Logger.Error("this node's Raft members differ from those of another node",
					"peer", id, "configuration_index", index, "members", own, "peer_members", response.GetMembers())
			}
		}
	}
	c.members.rounds = rounds
}

// Warnings returns a message for the operator if a voter has other members than this node.
func (c *Checker) Warnings() (warnings []string) {
	c.members.mu.Lock()
	defer c.members.mu.Unlock()
	for _, id := range slices.Sorted(maps.Keys(c.members.rounds)) {
		if c.members.rounds[id] >= confirmedRounds {
			warnings = append(warnings, health.MembersDiffer.With(id).String())
		}
	}
	return warnings
}
