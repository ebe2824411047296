package fsm

import (
	"fmt"
	"slices"

	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// ClockTolerance is how far the replicated clock may be ahead, in milliseconds, before it is set back. A smaller error
// resolves itself as time passes.
const ClockTolerance = 60 * 1000

// correctTime sets the replicated clock back, because a leader with a wrong clock moved it ahead. Everything that
// happened since gets the present time, so that it expires after its full time. Expiry times that users chose, those of
// pauses and tokens, are unchanged. Requests from before are refused unless their results are remembered, so that
// nothing is done twice (I3).
func (c *change) correctTime(command *pb.CorrectTime) (Result, error) {
	now, ahead := command.GetTimeMs(), c.now()-command.GetTimeMs()
	if ahead <= ClockTolerance {
		return Result{}, refuse(ClassExists, "time_right", "the replicated clock is not ahead of this time by more than a minute")
	}
	c.meta.Now, c.meta.RequestHorizon = now, now
	c.pausesNotAfter(c.meta.pauses(), now)
	notAfter(&c.deployments, now, func(d *Deployment) []*int64 {
		if d.Updated <= now {
			return nil
		}
		stamps := []*int64{&d.Created, &d.Started, &d.Updated, &d.CompletedAt, &d.AwaitingSince}
		d.History = slices.Clone(d.History)
		for i := range d.History {
			stamps = append(stamps, &d.History[i].At)
		}
		d.Approvals = slices.Clone(d.Approvals)
		for i := range d.Approvals {
			stamps = append(stamps, &d.Approvals[i].At)
		}
		return stamps
	})
	// A deployment does not change when its commit is served elsewhere, so its own times do not tell.
	notAfter(&c.deployments, now, func(d *Deployment) []*int64 {
		if d.Crossing == nil || d.Crossing.Served <= now {
			return nil
		}
		crossing := *d.Crossing
		d.Crossing = &crossing
		return []*int64{&crossing.Served}
	})
	notAfter(&c.deployments, now, func(d *Deployment) []*int64 { return []*int64{&d.TrialEnded} })
	notAfter(&c.rollbacks, now, func(r *rollbackRecord) []*int64 { return []*int64{&r.Outcome.At} })
	c.trialsNotAfter(now)
	c.meta.TermBegan = min(c.meta.TermBegan, now)
	c.layerTimesNotAfter(now)
	notAfter(&c.activations, now, func(a *Activation) []*int64 { return []*int64{&a.At} })
	notAfter(&c.holds, now, func(h *Hold) []*int64 { return []*int64{&h.Since} })
	notAfter(&c.nodes, now, func(n *Node) []*int64 { return []*int64{&n.Since} })
	notAfter(&c.requests, now, func(r *Request) []*int64 { return []*int64{&r.IssuedAt, &r.At} })
	notAfter(&c.events, now, func(e *Event) []*int64 { return []*int64{&e.At} })
	notAfter(&c.deliveries, now, func(d *Delivery) []*int64 { return []*int64{&d.ProblemSince, &d.LastDelivered} })
	notAfter(&c.tokens, now, func(t *Token) []*int64 { return []*int64{&t.Created} })
	for env := range c.environments.all("") {
		c.environmentNotAfter(*env, now)
	}
	c.audit("cluster.time", "", "time", "the clocks of a majority show that a leader's clock was ahead",
		fmt.Sprintf("set back by %d seconds", ahead/1000))
	return Result{Value: uint64(now)}, nil
}

// notAfter clamps the timestamps of a table's records to now.
func notAfter[T any](in *table[T], now int64, stamps func(*T) []*int64) {
	for record := range in.all("") {
		updated, late := *record, false
		for _, at := range stamps(&updated) {
			if *at > now {
				*at, late = now, true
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

// environmentNotAfter stores an environment with its timestamps clamped to now. A running phase gets its full timeout again.
func (c *change) environmentNotAfter(env Environment, now int64) {
	env.Changed = c.entry.Index
	env.LastPoll, env.NextPoll, env.TurnedAt = min(env.LastPoll, now), min(env.NextPoll, now), min(env.TurnedAt, now)
	env.HealthySince, env.AilingSince = min(env.HealthySince, now), min(env.AilingSince, now)
	c.pausesNotAfter(env.pauses(), now)
	if env.Active != nil {
		active := *env.Active
		active.At = min(active.At, now)
		env.Active = &active
	}
	if env.LastOutcome != nil {
		outcome := *env.LastOutcome
		outcome.At = min(outcome.At, now)
		env.LastOutcome = &outcome
	}
	env.LayerOutages = slices.Clone(env.LayerOutages)
	for i := range env.LayerOutages {
		o := &env.LayerOutages[i]
		o.Since, o.Ended = min(o.Since, now), min(o.Ended, now)
	}
	env.Faults = slices.Clone(env.Faults)
	for i := range env.Faults {
		env.Faults[i].Since, env.Faults[i].Over = min(env.Faults[i].Since, now), min(env.Faults[i].Over, now)
	}
	if env.Operation != nil {
		op := *env.Operation
		op.Begun = min(op.Begun, now)
		op.Approvals = slices.Clone(op.Approvals)
		for i := range op.Approvals {
			op.Approvals[i].At = min(op.Approvals[i].At, now)
		}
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
