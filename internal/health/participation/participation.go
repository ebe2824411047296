// Package participation decides whether a node takes part in a deployment or a rollback (I34). It is pure: the leader
// supplies its observations, and proposes the result.
package participation

import (
	"slices"
	"time"
)

// Reason says why a node takes no part.
type Reason string

// The reasons. The first two make a member unavailable, and the others skip it in one operation.
const (
	SilentInRaft Reason = "silent_in_raft"
	SilentOnGRPC Reason = "silent_on_grpc"
	Outvoted     Reason = "outvoted"      // it rejected a rollback that a majority accepted
	StillBehind  Reason = "still_behind"  // the last activation skipped it, and it has not caught up
	KeepsFailing Reason = "keeps_failing" // for example, because it cannot get the files
	TooSlow      Reason = "too_slow"
)

const (
	// MaxSilence is how long a node may be silent in Raft, or fail every request. A restart takes less.
	MaxSilence = 2 * time.Second
	// maxFailedCalls is how many status calls in a row make a node unavailable. A busy or paused node misses fewer (I33).
	maxFailedCalls = 3
	// RollbackGrace is how long a rollback waits for a minority. It leaves time to commit the activation within two seconds.
	RollbackGrace = 1500 * time.Millisecond
)

// Member is the leader's contact with a member of the Raft configuration.
type Member struct {
	ID          string
	Voter       bool
	RaftSilence time.Duration
	// FailedCalls counts the leader's status calls that have failed since the last successful one.
	FailedCalls int
}

// Unavailable returns the members that can take part in no operation, by id.
func Unavailable(members []Member) map[string]Reason {
	reasons := map[string]Reason{}
	var voters, responding int
	for _, m := range members {
		switch {
		case m.RaftSilence >= MaxSilence:
			reasons[m.ID] = SilentInRaft
		case m.FailedCalls >= maxFailedCalls:
			reasons[m.ID] = SilentOnGRPC
		case m.Voter:
			responding++
		}
		if m.Voter {
			voters++
		}
	}
	if 2*responding > voters {
		return reasons
	}
	// The fault is probably the leader's own, and no operation could start without these voters anyway.
	for _, m := range members {
		if m.Voter && reasons[m.ID] == SilentOnGRPC {
			delete(reasons, m.ID)
		}
	}
	return reasons
}

// Step is the staging or the verification of an operation.
type Step struct {
	Rollback bool
	// Voters is the number of voters in the Raft configuration.
	Voters int
	// Accepted has, for each voter that has accepted the step, how long ago it did.
	Accepted []time.Duration
	// Overdue means that the step's deadline has passed.
	Overdue bool
	// Others are the available participants that have not accepted it.
	Others []Participant
}

// Participant is a voter that has not accepted a step.
type Participant struct {
	ID       string
	Rejected bool
	// Behind means that the last activation skipped it, and that it has not caught up.
	Behind bool
	// Failing is the time from the first to the last of its consecutive failed requests.
	Failing time.Duration
}

// Verdict says how a step continues.
type Verdict struct {
	// Skipped has the participants for which it no longer waits, by id.
	Skipped map[string]Reason
	// Undecided means that rejections must not count yet, because a majority may still accept the rollback.
	Undecided bool
	// Recheck is the time after which the verdict changes without any event, or 0.
	Recheck time.Duration
}

// Judge returns the verdict on a step. Nobody is skipped before a majority of the voters has accepted it.
func Judge(s Step) Verdict {
	quorum := s.Voters/2 + 1
	if len(s.Accepted) < quorum {
		return Verdict{Undecided: s.Rollback && !s.Overdue && len(s.Accepted)+s.pending() >= quorum}
	}
	sinceMajority := slices.Sorted(slices.Values(s.Accepted))[len(s.Accepted)-quorum]
	verdict := Verdict{Skipped: map[string]Reason{}}
	for _, p := range s.Others {
		switch {
		case p.Rejected && s.Rollback:
			verdict.Skipped[p.ID] = Outvoted
		case p.Rejected: // this fails the deployment, which is what staging is for
		case p.Behind:
			verdict.Skipped[p.ID] = StillBehind
		case p.Failing >= MaxSilence:
			verdict.Skipped[p.ID] = KeepsFailing
		case s.Overdue, s.Rollback && sinceMajority >= RollbackGrace:
			verdict.Skipped[p.ID] = TooSlow
		case s.Rollback:
			verdict.Recheck = RollbackGrace - sinceMajority
		}
	}
	return verdict
}

// pending counts the participants that have not responded.
func (s Step) pending() (count int) {
	for _, p := range s.Others {
		if !p.Rejected {
			count++
		}
	}
	return count
}
