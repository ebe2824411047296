package fsm

import (
	"slices"
	"strings"
)

// maxListedNames bounds each list of an Evidence.
const maxListedNames = 100

func appendBounded[T any](list []T, entry T) []T {
	if len(list) == maxListedNames {
		return list
	}
	return append(list, entry)
}

// HasFeed reports whether a layer is one of the feeds.
func (g *Gate) HasFeed(layer string) bool {
	return slices.ContainsFunc(strings.FieldsFunc(g.Feeds, isSpace), func(feed string) bool { return pinnedEqualFold(feed, layer) })
}

func (e *Evidence) equal(o *Evidence) bool {
	if e == nil || o == nil {
		return e == o
	}
	return e.Since == o.Since && e.FaultSince == o.FaultSince && e.FaultEnded == o.FaultEnded &&
		slices.Equal(e.Tried, o.Tried) && slices.Equal(e.Untried, o.Untried) &&
		slices.Equal(e.Rejected, o.Rejected) && slices.Equal(e.Replaced, o.Replaced)
}

func (e *Evidence) outage() LayerOutage { return LayerOutage{Since: e.FaultSince, Ended: e.FaultEnded} }

// trialReader finds evidence in the trials of one environment.
type trialReader struct {
	c           *change
	environment string
	// byData finds a trial that has a data digest. It is built on first use.
	byData map[string]*Trial
	// used are the periods on which the evidence relies.
	used map[periodKey]bool
}

// evidence evaluates the changes of a deployment. It returns nil while a manifest is missing.
func (r *trialReader) evidence(env *Environment, d *Deployment) *Evidence {
	other := r.c.environments.get(r.environment)
	before := r.c.manifest(env.Name, env.Base().Digest)
	after := r.c.manifest(env.Name, d.Digest)
	if before == nil || after == nil || d.UpstreamStatus == nil || other == nil {
		return nil
	}
	if other.Active != nil && other.TrialIndex == 0 {
		return nil
	}
	e := &Evidence{}
	gate := d.Gate()
	served := d.UpstreamStatus.Served
	outages := other.outagesByComponent()
	for previous, next := range ChangedComponents(before.Components, after.Components) {
		brings := next.Brings(previous)
		t := r.counterpart(next)
		outage := e.outage().merge(outages[next.Name]).merge(outages[t.Name])
		e.FaultSince = outage.Since
		e.FaultEnded = outage.Ended
		if slices.ContainsFunc(brings, func(digest string) bool {
			return slices.Contains(t.Rejected, digest) || slices.Contains(r.named(next.Name).Rejected, digest)
		}) {
			e.Rejected = appendBounded(e.Rejected, next.Name)
			continue
		}
		p, tried := t.periodFor(d, next, brings)
		replaced := p.Until > 0 && p.Healthy < gate.HealthyFor
		if tried {
			e.Tried = appendBounded(e.Tried, next.Name)
			e.Since = max(e.Since, p.Since)
		} else {
			e.Untried = appendBounded(e.Untried, next.Name)
			replaced = next.isLayer() && p.Until > 0 && min(p.Healthy, p.Until-served) < gate.HealthyFor
		}
		r.used[periodKey{t.Name, p.Since}] = true
		if !replaced && next.Definition != "" {
			p.ReplacedBy, replaced = r.madePrivate(t.Name, p.Since, max(p.Since, served)+gate.HealthyFor)
			replaced = replaced && !slices.ContainsFunc(after.Components, func(c Component) bool { return c.Name == AccessPrefix+next.Name })
		}
		if replaced && !gate.HasFeed(next.Name) {
			e.Replaced = appendBounded(e.Replaced, Replacement{Name: next.Name, By: p.ReplacedBy})
		}
	}
	byCommit := len(e.Untried) > 0 || len(e.Tried) == 0
	switch {
	case byCommit && served > 0:
		e.Since = max(e.Since, served)
	case byCommit, len(e.Replaced) > 0 && served == 0 && !r.c.rules().lost(other, d): // the commit is still on its way there
		e.Since = 0
		e.Replaced = nil
	}
	return e
}

// madePrivate reports whether a layer has been private since a time between two others, and by which deployment. That corrects
// it like any other change, although its own component stays the same.
func (r *trialReader) madePrivate(layer string, after, before int64) (by string, found bool) {
	t := r.named(AccessPrefix + layer)
	if t.current().Definition == "" {
		return "", false
	}
	since := t.Periods[len(t.Periods)-1].Since
	if since <= after || since >= before {
		return "", false
	}
	for a := range r.c.activations.all(r.environment + "\x00") {
		if a.trialTime() == since {
			by = a.DeploymentID
		}
	}
	return by, true
}

func (r *trialReader) named(name string) *Trial {
	if t := r.c.trials.get(join(r.environment, name)); t != nil {
		return t
	}
	return &Trial{Name: name}
}

// counterpart returns the trial with the name of a component, unless its data were only served under another name.
func (r *trialReader) counterpart(next Component) *Trial {
	own := r.named(next.Name)
	if next.Data == "" || slices.ContainsFunc(own.Periods, func(p period) bool { return p.Data == next.Data }) {
		return own
	}
	if r.byData == nil {
		r.byData = map[string]*Trial{}
		for t := range r.c.trials.all(r.environment + "\x00") {
			for _, p := range t.Periods {
				if r.byData[p.Data] == nil {
					r.byData[p.Data] = t
				}
			}
			for _, digest := range t.Rejected {
				r.byData[digest] = t
			}
		}
	}
	if t := r.byData[next.Data]; t != nil {
		return t
	}
	return own
}

// periodFor returns the period on which a change of a deployment relies. If the change itself was not tried, what the other
// environment had at the same commit stands in for it.
func (t *Trial) periodFor(d *Deployment, next Component, brings []string) (p period, tried bool) {
	served := d.UpstreamStatus.Served
	if p, found := t.periodWith(next, brings, orDefault(served, d.Created), d.Gate().HealthyFor); found {
		return p, true
	}
	return t.periodAt(served), false
}

// periodWith returns a period that had all that a change brings: one that lasted long enough, or else the newest. A period
// that began after the commit has to have the very same component: otherwise it may be the correction.
func (t *Trial) periodWith(next Component, brings []string, committed, enough int64) (newest period, found bool) {
	for _, p := range t.Periods {
		had := t.component(p)
		if had != next && (p.Since > committed || slices.ContainsFunc(brings, func(digest string) bool { return !had.Has(digest) })) {
			continue
		}
		if p.Until > 0 && p.Healthy >= enough {
			return p, true
		}
		newest = p
		found = true
	}
	return newest, found
}

// periodAt returns the period that includes a time, or zero if there was none. One that is forgotten counts as too short.
func (t *Trial) periodAt(at int64) period {
	for _, p := range t.Periods {
		if p.Since <= at && (p.Until == 0 || at < p.Until) {
			return p
		}
	}
	if len(t.Periods) >= maxPeriods {
		return period{Until: at}
	}
	return period{}
}
