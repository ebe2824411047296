package fsm

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ClockTolerance is how far the replicated clock may be ahead, in milliseconds, before it is set back. A smaller error
// resolves itself as time passes.
const ClockTolerance = 60 * 1000

// correctTime sets the replicated clock back, because wrong clocks moved it ahead. Timers that began since then begin
// now, so that they expire after their full time. Expiry times that users chose, those of pauses and tokens, are
// unchanged. Requests from before are refused unless their results are remembered, so that nothing is done twice (I3).
//
// The correction itself may come from wrong clocks, so from format 12 it keeps the dates of the history (I38).
func (c *change) correctTime(command *pb.CorrectTime) (Result, error) {
	now := command.GetTimeMs()
	ahead := c.now() - command.GetTimeMs()
	if ahead <= ClockTolerance {
		return Result{}, refuse(ClassExists, CodeTimeRight, "the replicated clock is not ahead of this time by more than a minute")
	}
	c.meta.Now = now
	c.meta.RequestHorizon = now
	c.timersNotAfter(now)
	reason := "the cluster's time was ahead of the clocks of a majority"
	if c.meta.Format >= format.KeptHistory {
		c.workNotAfter(now)
		c.capturesNotAfter(now)
	} else {
		c.historyNotAfter(now)
		reason = "the clocks of a majority show that a leader's clock was ahead"
	}
	c.audit("cluster.time", "", "time", reason, fmt.Sprintf("set back by %d seconds", ahead/1000))
	return Result{Value: uint64(now)}, nil
}

// timersNotAfter clamps the times that a correction sets back in every format.
func (c *change) timersNotAfter(now int64) {
	c.meta.TermBegan = min(c.meta.TermBegan, now)
	c.pausesNotAfter(c.meta.pauses(), now)
	notAfter(&c.deployments, now, func(d *Deployment) []*int64 {
		if d.UpstreamStatus == nil {
			return []*int64{&d.TrialEnded}
		}
		upstream := *d.UpstreamStatus
		d.UpstreamStatus = &upstream
		return []*int64{&d.TrialEnded, &upstream.Served}
	})
	c.trialsNotAfter(now)
	notAfter(&c.layerRows, now, func(r *LayerRows) []*int64 { return []*int64{&r.DataChangedAt} })
	notAfter(&c.holds, now, func(h *Hold) []*int64 { return []*int64{&h.Since} })
	notAfter(&c.refusals, now, func(r *RefusedVersion) []*int64 { return []*int64{&r.Since} })
	notAfter(&c.nodes, now, func(n *Node) []*int64 { return []*int64{&n.Since} })
	notAfter(&c.requests, now, func(r *Request) []*int64 { return []*int64{&r.IssuedAt, &r.At} })
	notAfter(&c.events, now, func(e *Event) []*int64 { return []*int64{&e.At} })
	notAfter(&c.deliveries, now, func(d *Delivery) []*int64 { return []*int64{&d.ProblemSince, &d.LastDelivered} })
	for env := range c.environments.all("") {
		c.environmentNotAfter(*env, now)
	}
}

// workNotAfter clamps the times by which unfinished deployments, gates and the rotation of session keys are scheduled.
func (c *change) workNotAfter(now int64) {
	notAfter(&c.deployments, now, func(d *Deployment) []*int64 {
		switch {
		case d.waits():
			return []*int64{&d.Created, &d.AwaitingSince}
		case d.State == Applying:
			return []*int64{&d.Started}
		}
		return nil
	})
	notAfter(&c.activations, now, func(a *Activation) []*int64 {
		a.setBackTo = a.trialTime()
		return []*int64{&a.setBackTo}
	})
	notAfter(&c.reservations, now, func(r *Reservation) []*int64 {
		r.Progress = slices.Clone(r.Progress)
		return append(progressTimes(r.Progress), &r.At)
	})
	notAfter(&c.environments, now, func(env *Environment) (stamps []*int64) {
		if env.Operation != nil {
			op := *env.Operation
			op.Progress = slices.Clone(op.Progress)
			env.Operation = &op
			stamps = progressTimes(op.Progress)
		}
		if env.Planning != nil {
			planning := *env.Planning
			env.Planning = &planning
			stamps = append(stamps, &planning.Since)
		}
		return stamps
	})
	notAfter(&c.sessions, now, func(r *sessionRecord) []*int64 {
		if len(r.Key) == 0 { // a revoked session, whose time is its expiry
			return nil
		}
		return []*int64{&r.At}
	})
}

func progressTimes(reports []Progress) (stamps []*int64) {
	for i := range reports {
		stamps = append(stamps, &reports[i].Since, &reports[i].Updated)
	}
	return stamps
}

// capturesNotAfter clamps the timers of captured tables, and of the captures that wait. Capture.Taken must stay, because
// erasures are compared with it (I30).
func (c *change) capturesNotAfter(now int64) {
	notAfter(&c.capturedTables, now, func(t *CapturedTable) []*int64 {
		return []*int64{&t.FailedSince, &t.LockedSince, &t.RejectedAt}
	})
	notAfter(&c.captures, now, func(capture *Capture) []*int64 {
		if capture.State != CapturePending && capture.State != CaptureAwaitingApproval {
			return nil
		}
		return []*int64{&capture.Created, &capture.HeldSince}
	})
	notAfter(&c.captures, now+captureDay, func(capture *Capture) []*int64 { return []*int64{&capture.MutedUntil} })
}

// notAfter clamps the timestamps of a table's records to now.
func notAfter[T any](in *table[T], now int64, stamps func(*T) []*int64) {
	for record := range in.all("") {
		updated := *record
		late := false
		for _, at := range stamps(&updated) {
			if *at > now {
				*at = now
				late = true
			}
		}
		if late {
			in.put(&updated)
		}
	}
}

// pausesNotAfter clamps the times at which pauses began and ended. Before format 12, it changes only the pause in effect.
func (c *change) pausesNotAfter(scope pauseScope, now int64) {
	if known := *scope.inEffect; known != nil {
		pause := *known
		pause.Since = min(pause.Since, now)
		if pause.all != nil && c.meta.Format >= format.OwnResumes {
			pause.all = &pauseList{known.list()}
			for i, own := range pause.all.Pauses {
				pause.all.Pauses[i].Since = min(own.Since, now)
			}
		}
		*scope.inEffect = &pause
	}
	if known := *scope.ended; known != nil {
		ended := slices.Clone(known.Pauses)
		for i := range ended {
			ended[i].At = min(ended[i].At, now)
		}
		*scope.ended = &endedPauses{ended}
	}
}

// environmentNotAfter stores an environment with its timers clamped to now. A running phase gets its full timeout again.
func (c *change) environmentNotAfter(env Environment, now int64) {
	env.Changed = c.entry.Index
	env.LastPoll = min(env.LastPoll, now)
	env.NextPoll = min(env.NextPoll, now)
	env.TurnedAt = min(env.TurnedAt, now)
	env.HealthySince = min(env.HealthySince, now)
	env.DegradedSince = min(env.DegradedSince, now)
	c.pausesNotAfter(env.pauses(), now)
	env.LayerOutages = slices.Clone(env.LayerOutages)
	for i := range env.LayerOutages {
		o := &env.LayerOutages[i]
		o.Since = min(o.Since, now)
		o.Ended = min(o.Ended, now)
	}
	env.Faults = slices.Clone(env.Faults)
	for i := range env.Faults {
		env.Faults[i].Since = min(env.Faults[i].Since, now)
		env.Faults[i].Over = min(env.Faults[i].Over, now)
	}
	if env.Operation != nil {
		op := *env.Operation
		op.Begun = min(op.Begun, now)
		if target := c.deployments.get(op.TargetID); target != nil && op.Deadline > 0 {
			op.Deadline = now + c.policyOf(&env, target).stagingTimeout()
			if op.Phase == Verifying {
				op.Deadline = now + c.policyOf(&env, target).healthCheckTimeout()
			}
			if op.Gated {
				op.Deadline = op.Begun + c.policyOf(&env, nil).approvalTimeout()
			}
		}
		env.Operation = &op
	}
	c.environments.put(&env)
}
