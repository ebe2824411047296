package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

const (
	// maxPeriods and maxRejected bound the lists of a trial.
	maxPeriods  = 16
	maxRejected = 256
	// removedRetention is how long the trial of a removed component is retained, in milliseconds. No gate lasts longer.
	removedRetention = 366 * 24 * 60 * 60 * 1000
)

// Trial returns what an environment at a gate has served of a component, or nil. The caller must not change it.
func (s *State) Trial(environment, component string) *Trial {
	return tablesOf(s).trials.get(join(environment, component))
}

func (t *Trial) component(p period) Component {
	return Component{Name: t.Name, Definition: p.Definition, Data: p.Data}
}

// current returns the component as it is served.
func (t *Trial) current() Component {
	if len(t.Periods) == 0 {
		return Component{Name: t.Name}
	}
	return t.component(t.Periods[len(t.Periods)-1])
}

// reject notes digests as rolled back or refused. Their earlier times do not count any more.
func (t *Trial) reject(digests []string) {
	for _, digest := range digests {
		if !slices.Contains(t.Rejected, digest) {
			t.Rejected = append(t.Rejected[max(0, len(t.Rejected)+1-maxRejected):], digest)
		}
		for i, p := range t.Periods {
			if t.component(p).Has(digest) {
				t.Periods[i].Healthy = 0
			}
		}
	}
}

// editTrial returns a copy of a trial to be altered and put back.
func (c *change) editTrial(environment, name string) *Trial {
	t := &Trial{Environment: environment, Name: name}
	if known := c.trials.get(join(environment, name)); known != nil {
		t.Periods = slices.Clone(known.Periods)
		t.Rejected = slices.Clone(known.Rejected)
	}
	return t
}

// updateTrials adds to the trials of an environment what it has activated and refused since the last call. The first
// call goes back as far as the versions are retained. It does nothing while a manifest is missing.
func (c *change) updateTrials(env *Environment) {
	if slices.ContainsFunc(env.Kept, func(digest string) bool { return c.manifest(env.Name, digest) == nil }) {
		return
	}
	index := env.TrialIndex
	for a := range c.activations.from(env.Name+"\x00", join(env.Name, number(index+1))) {
		m := c.manifest(env.Name, a.Digest)
		if m == nil {
			continue
		}
		if a.Index != index+1 && a.Kind != Restore { // nobody knows what was served in between
			for t := range c.trials.all(env.Name + "\x00") {
				c.trials.put(&Trial{Environment: t.Environment, Name: t.Name, Rejected: t.Rejected})
			}
		}
		c.beginPeriods(env, a, m)
		index = a.Index
	}
	c.noteRefusals(env)
	if (env.Health == Healthy || c.onlyLayersFail(env)) && env.Operation == nil {
		c.acceptServed(env)
	}
	if index != env.TrialIndex {
		updated := *env
		updated.TrialIndex = index
		c.environments.put(&updated)
	}
}

// beginPeriods begins a period for each component that an activation changes.
func (c *change) beginPeriods(env *Environment, a *Activation, m *Manifest) {
	var served []Component
	for t := range c.trials.all(env.Name + "\x00") {
		served = append(served, t.current())
	}
	at := a.trialTime()
	undone := c.undoneSince(a)
	outages := env.outagesByComponent()
	index := uint64(0)
	if c.meta.Format >= format.GateTests {
		index = a.Index
	}
	for previous, next := range ChangedComponents(served, m.Components) {
		t := c.editTrial(env.Name, next.Name)
		if n := len(t.Periods); n > 0 {
			last := &t.Periods[n-1]
			last.Until = at
			last.To = index
			last.ReplacedBy = a.DeploymentID
			if since := env.healthyDespite(outages[next.Name], at); since > 0 {
				last.Healthy = max(0, at-max(since, last.Since))
			}
			if last.Healthy > 0 {
				t.Rejected = slices.DeleteFunc(t.Rejected, previous.Has)
			}
		}
		for _, p := range t.Periods {
			if a.Undoes() && p.Since >= undone {
				t.reject(t.component(p).Brings(next))
			}
		}
		t.Periods = append(t.Periods, period{Definition: next.Definition, Data: next.Data, Since: at, From: index})
		c.trials.put(t)
	}
}

// undoneSince returns when the version that an activation brings back was replaced. A rollback undoes all that came since.
func (c *change) undoneSince(back *Activation) (since int64) {
	for a := range c.activations.back(back.Environment+"\x00", join(back.Environment, number(back.Index-1))) {
		if a.Digest == back.Digest {
			return since
		}
		since = a.trialTime()
	}
	return 0
}

// noteRefusals rejects the changes of the versions that nodes or people have refused.
func (c *change) noteRefusals(env *Environment) {
	for known := range c.manifests.all(env.Name + "\x00") {
		hold := c.holds.get(join(env.Name, known.Digest))
		if hold == nil || hold.Since == known.Refused || !refusesVersion(hold.Reason) {
			continue
		}
		base := c.manifest(env.Name, env.Base().Digest)
		if d := c.deployments.get(hold.DeploymentID); d != nil && d.Base != nil && c.manifest(env.Name, d.Base.Digest) != nil {
			base = c.manifest(env.Name, d.Base.Digest)
		}
		if base == nil {
			continue
		}
		for previous, next := range ChangedComponents(base.Components, known.Components) {
			t := c.editTrial(env.Name, next.Name)
			t.reject(next.Brings(previous))
			c.trials.put(t)
		}
		m := *known
		m.Refused = hold.Since
		c.manifests.put(&m)
	}
}

// refusesVersion reports whether the reason of a hold says something about the version, unlike a timeout.
func refusesVersion(reason string) bool {
	return slices.Contains([]string{"staging_rejected", "verification_failed", "rollback_failed", "rejected", "cancelled"}, reason)
}

// acceptServed clears the rejection of what an environment serves without a fault.
func (c *change) acceptServed(env *Environment) {
	outages := env.outagesByComponent()
	for known := range c.trials.all(env.Name + "\x00") {
		if served := known.current(); outages[known.Name].Since == 0 && slices.ContainsFunc(known.Rejected, served.Has) {
			t := c.editTrial(env.Name, known.Name)
			t.Rejected = slices.DeleteFunc(t.Rejected, served.Has)
			c.trials.put(t)
		}
	}
}

// periodKey identifies a period among those of an environment.
type periodKey struct {
	name  string
	since int64
}

// trimTrials drops the old periods on which no waiting deployment relies.
func (c *change) trimTrials(environment string, used map[periodKey]bool) {
	for known := range c.trials.all(environment + "\x00") {
		n := len(known.Periods)
		if n > 0 && known.current().Definition == "" && c.now()-known.Periods[n-1].Since > removedRetention {
			c.trials.drop(join(environment, known.Name))
			continue
		}
		old := known.Periods[:max(0, n-maxPeriods)]
		retained := slices.DeleteFunc(slices.Clone(old), func(p period) bool { return !used[periodKey{known.Name, p.Since}] })
		if len(retained) < len(old) {
			t := *known
			t.Periods = append(retained, known.Periods[len(old):]...)
			c.trials.put(&t)
		}
	}
}

// trialsNotAfter corrects the times that a wrong clock gave to trials.
func (c *change) trialsNotAfter(now int64) {
	notAfter(&c.trials, now, func(t *Trial) (stamps []*int64) {
		t.Periods = slices.Clone(t.Periods)
		for i := range t.Periods {
			stamps = append(stamps, &t.Periods[i].Since, &t.Periods[i].Until)
		}
		return stamps
	})
	notAfter(&c.manifests, now, func(m *Manifest) []*int64 { return []*int64{&m.Refused} })
	c.reviewAllLater()
}
