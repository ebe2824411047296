package handover

import (
	"slices"
	"time"

	"github.com/honua-io/honua-gitops/cluster/internal/storage"
)

// Trigger is the situation in which a leader hands over. It decides which voters may take over.
type Trigger int

const (
	// Planned is a shutdown, a removal or an operator's transfer.
	Planned Trigger = iota
	// Impaired means that the leader's control loop cannot deploy, and has named voters that can.
	Impaired
	// SlowDisk means that the leader's disk has been slow for a while.
	SlowDisk
	// Stalled means that the leader commits nothing.
	Stalled
	// StuckTask means that the leader task of an earlier term has not returned.
	StuckTask

	triggerCount
)

// eligibility says for each trigger whether an up-to-date voter may take over.
var eligibility = [triggerCount]func(Request, Survey, voterReport) bool{
	Planned: anyVoter,
	Stalled: anyVoter,
	Impaired: func(r Request, _ Survey, v voterReport) bool {
		return !r.avoids(v) && slices.Contains(r.Candidates, string(v.server.ID))
	},
	// A slow leader is better than one that cannot deploy, and than an election whose votes are not stored in time.
	SlowDisk: func(r Request, s Survey, v voterReport) bool {
		quorumWrite, hasQuorum := s.quorumWrite(s.leaderWrite)
		canElect := hasQuorum && quorumWrite <= maxVoterWrite
		muchFaster := v.measured && fasterBy*v.write < s.leaderWrite
		return canElect && muchFaster && !r.avoids(v) && !v.impaired
	},
	// Almost any voter is better than this node. But one whose own task is stuck would hand the leadership straight back.
	StuckTask: func(_ Request, _ Survey, v voterReport) bool {
		return !v.mayBeStuck()
	},
}

// avoids reports whether a voter's hold-down rules it out. A rollback cannot wait for that period to end.
func (r Request) avoids(v voterReport) bool {
	if r.rollbackWaits {
		return v.mayBeStuck()
	}
	return v.heldDown
}

// mayBeStuck reports whether the voter looks like one whose leader task has not returned.
func (v voterReport) mayBeStuck() bool { return v.impaired && v.heldDown }

func anyVoter(Request, Survey, voterReport) bool { return true }

// chooseSuccessor returns the eligible voter with the fastest disk. It chooses an impaired one only if there is no other.
func chooseSuccessor(r Request, s Survey) (successor voterReport, found bool) {
	for _, v := range s.responses {
		if !v.upToDate || !eligibility[r.Trigger](r, s, v) {
			continue
		}
		if !found || v.betterThan(successor) {
			successor = v
			found = true
		}
	}
	return successor, found
}

func (v voterReport) betterThan(other voterReport) bool {
	if v.impaired != other.impaired {
		return other.impaired
	}
	return v.cost() < other.cost()
}

// cost ranks voters by write latency. A voter that is unmeasured or in its hold-down period ranks behind all fast ones.
func (v voterReport) cost() time.Duration {
	if !v.measured || v.heldDown {
		return max(v.write, storage.SlowWrite)
	}
	return v.write
}

// ideal reports whether no other voter could be a notably better leader.
func (v voterReport) ideal() bool {
	return v.upToDate && v.measured && v.write < storage.SlowWrite && !v.heldDown && !v.impaired
}
