package fsm

import "math"

// Lasting is the end of a Span that has not ended.
const Lasting = math.MaxUint64

// GateChange is one component that a deployment changes, as the environment at its gate has served it.
type GateChange struct {
	Name string
	// Since is when that environment began to serve it, in Unix milliseconds.
	Since int64
	// Spans are the period on which the gate relies, and the later ones with the same content. They are empty if none is known.
	Spans []Span
}

// Span is a range of activations in which a component did not change.
type Span struct {
	// From began it, and To ended it. Redefined is the first activation after From that changed more than the data files.
	From, To, Redefined uint64
}

// GateChanges returns the changes of a waiting deployment. known is false until its trial has begun, and if the environment at
// its gate has refused one of them. It is a query: no command depends on it.
func (s *State) GateChanges(d *Deployment) (changes []GateChange, known bool) {
	if d.Evidence == nil || d.Evidence.Since == 0 || len(d.Evidence.Rejected) > 0 || d.UpstreamStatus == nil {
		return nil, false
	}
	before := s.Manifest(d.Environment, s.Environment(d.Environment).Base().Digest)
	after := s.Manifest(d.Environment, d.Digest)
	if before == nil || after == nil {
		return nil, false
	}
	reader := &trialReader{c: newChange(s, Entry{}, nil), environment: d.Gate().Environment}
	served := d.UpstreamStatus.Served
	for previous, next := range ChangedComponents(before.Components, after.Components) {
		t := reader.counterpart(next)
		p, tried := t.periodFor(d, next, next.Brings(previous))
		change := GateChange{Name: next.Name, Since: p.Since, Spans: t.spansLike(p)}
		if !tried {
			change.Since = served
		}
		if p == (period{}) { // the other environment lacks the component, so all that it served at the commit stands in for it
			change.Spans = []Span{{From: reader.activationAt(served), To: Lasting, Redefined: Lasting}}
		}
		changes = append(changes, change)
	}
	return changes, true
}

// spansLike returns a period, and the later ones with the same content. It leaves out those that ended before format 14.
func (t *Trial) spansLike(first period) (spans []Span) {
	for i, p := range t.Periods {
		if first.Since == 0 || p.Since < first.Since || p.From == 0 || t.component(p) != t.component(first) {
			continue
		}
		span := Span{From: p.From, To: Lasting, Redefined: Lasting}
		if p.To > 0 {
			span.To = p.To
		}
		for _, later := range t.Periods[i+1:] {
			if later.Definition != p.Definition {
				span.Redefined = min(span.Redefined, later.From)
			}
		}
		spans = append(spans, span)
	}
	return spans
}

// activationAt returns the activation that was active at a time, or the oldest one that is retained.
func (r *trialReader) activationAt(at int64) (index uint64) {
	for a := range r.c.activations.all(r.environment + "\x00") {
		if index == 0 || a.trialTime() <= at {
			index = a.Index
		}
	}
	return index
}
