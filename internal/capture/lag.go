package capture

import (
	"cmp"

	"github.com/honua-io/honua-gitops/fsm"
)

// The reasons why a table is behind its database.
const (
	LagLocked     = "locked"
	LagFailed     = "failed"
	LagWaiting    = "waiting"
	LagRejected   = "rejected"
	LagRolledBack = "rolled_back"
)

// Lag says why readers may not get what a table has in the database. It is zero if nothing is known to hold the table back.
type Lag struct {
	Reason string
	// Since is in Unix milliseconds.
	Since int64
}

// LagOf returns the most immediate reason why a table of the active version is behind, with the earliest time of all reasons.
func LagOf(state *fsm.State, t *fsm.CapturedTable) (lag Lag) {
	if t.Use == nil {
		return Lag{}
	}
	add := func(reason string, since int64) {
		if since != 0 {
			lag = Lag{Reason: cmp.Or(lag.Reason, reason), Since: min(cmp.Or(lag.Since, since), since)}
		}
	}
	add(LagLocked, t.LockedSince)
	add(LagFailed, t.FailedSince)
	if failed := state.Capture(t.Failed); failed != nil {
		add(LagFailed, failed.Created)
	}
	if waiting := state.Capture(t.Waiting); waiting.Scheduled() && (waiting.State == fsm.CaptureAwaitingApproval || Paused(state, t.Environment)) {
		add(LagWaiting, cmp.Or(waiting.HeldSince, waiting.Created))
	}
	add(LagRejected, t.RejectedAt)
	if rejected := state.Capture(t.Rejected); rejected != nil {
		add(LagRejected, rejected.HeldSince)
	}
	published := state.Capture(t.Published())
	if published != nil && published.RollbackTo != "" && (t.ReadAt <= published.PublishedAt || lag.Reason != "") {
		add(LagRolledBack, published.PublishedAt)
	}
	return lag
}

// Paused reports whether an environment publishes no capture automatically now.
func Paused(state *fsm.State, environment string) bool {
	return state.Environment(environment).Pause != nil || state.Meta().Freeze != nil || state.Settings().DryRun
}
