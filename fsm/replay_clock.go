package fsm

import (
	"slices"
)

// historyNotAfter clamps the timestamps of past deployments, approvals and activations to now. It runs only while
// entries of formats before 12 are replayed.
func (c *change) historyNotAfter(now int64) {
	notAfter(&c.deployments, now, func(d *Deployment) []*int64 {
		if d.Updated <= now {
			return nil
		}
		d.Approvals = slices.Clone(d.Approvals)
		stamps := append(approvalTimes(d.Approvals), &d.Created, &d.Started, &d.Updated, &d.CompletedAt, &d.AwaitingSince)
		d.History = slices.Clone(d.History)
		for i := range d.History {
			stamps = append(stamps, &d.History[i].At)
		}
		return stamps
	})
	notAfter(&c.rollbacks, now, func(r *rollbackRecord) []*int64 { return []*int64{&r.Outcome.At} })
	notAfter(&c.activations, now, func(a *Activation) []*int64 { return []*int64{&a.At} })
	notAfter(&c.tokens, now, func(t *Token) []*int64 { return []*int64{&t.Created} })
	c.layerTimesNotAfter(now)
	notAfter(&c.environments, now, func(env *Environment) (stamps []*int64) {
		if env.Active != nil {
			active := *env.Active
			env.Active = &active
			stamps = append(stamps, &active.At)
		}
		if env.LastOutcome != nil {
			outcome := *env.LastOutcome
			env.LastOutcome = &outcome
			stamps = append(stamps, &outcome.At)
		}
		if env.Operation != nil {
			op := *env.Operation
			op.Approvals = slices.Clone(op.Approvals)
			env.Operation = &op
			stamps = append(stamps, approvalTimes(op.Approvals)...)
		}
		return stamps
	})
}

func approvalTimes(approvals []Approval) (stamps []*int64) {
	for i := range approvals {
		stamps = append(stamps, &approvals[i].At)
	}
	return stamps
}

// layerTimesNotAfter corrects the times that a wrong clock gave to layers.
func (c *change) layerTimesNotAfter(now int64) {
	notAfter(&c.layerTimes, now, func(t *layerTimes) (stamps []*int64) {
		t.Layers = slices.Clone(t.Layers)
		for i := range t.Layers {
			stamps = append(stamps, &t.Layers[i].Updated)
		}
		return stamps
	})
}
