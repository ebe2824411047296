package incidents

import (
	"fmt"
	"slices"
)

// operator is what the person on call knows and expects. Its methods panic with a surprise if the cluster disappoints them.
type operator struct {
	history
	rules setup
	// undoneRevisions has the revisions that were stopped or rolled back, of layers that have not been deployed since.
	undoneRevisions set[partRevision]
	// hidden means that layer b was private, and that no deployment has published it since.
	hidden bool
	// reverted has the commits that Git took back. They must not start automatically.
	reverted set[*commit]
	// rollback is the version that a requested or automatic rollback should serve, or the zero value.
	rollback version
	// rollbackApproved means that somebody approved it, or that it needs no approval.
	rollbackApproved bool
	rollbackKind     rollbackKind
	// named is the version that the last request for a rollback named, although it was rolled back, or the zero value.
	named version
	// activations counts the versions that readers got since the first rollback, and lifted means that holds were lifted.
	activations uint32
	lifted      bool
}

// history is the part of the operator's knowledge that a backup has too.
type history struct {
	// served is what readers get, and had is what they got so far, less what rollbacks have undone.
	served version
	had    []version
	// undone has the rollbacks that led to the served version without a deployment in between, the latest last.
	undone []undoneRollback
	// steppedBack means that no deployment has changed what readers get since the last rollback.
	steppedBack bool
	// bad has the versions that were rolled back or failed, and were not served since.
	bad set[version]
	// restored has those that were rolled back after the backup that was restored. Lifting the holds clears them.
	restored set[version]
	// refused has those that somebody stopped. They must not start automatically.
	refused set[version]
	// approved has the approved versions, and warned those layers of theirs that the plan called rolled back.
	approved set[version]
	warned   set[warning]
	// paused has the callers whose pauses are in effect.
	paused set[string]
}

// undoneRollback is the version that a rollback left, with had and bad as they were before.
type undoneRollback struct {
	left version
	had  []version
	bad  set[version]
	// refused and revisions are the versions and revisions that this rollback refused. A return clears these refusals.
	refused   []version
	revisions []partRevision
}

type warning struct {
	version version
	layer   string
}

type rollbackKind int

const (
	manual rollbackKind = iota
	automatic
	// forward takes back a rollback.
	forward
)

type surprise string

func expect(holds bool, format string, args ...any) {
	if !holds {
		panic(surprise(fmt.Sprintf(format, args...)))
	}
}

func (h *history) condemned(v version) bool { return h.bad.has(v) || h.restored.has(v) }

// previousGood returns the zero value if readers never had another good version.
func (o *operator) previousGood() version {
	for _, v := range slices.Backward(o.had) {
		if v != o.served && !o.condemned(v) {
			return v
		}
	}
	return version{}
}

// rollbackTarget is what a person expects of a rollback: that readers notice it, if any good version allows that.
func (o *operator) rollbackTarget() version {
	for _, v := range slices.Backward(o.had) {
		if !v.looksLike(o.served) && !o.condemned(v) {
			return v
		}
	}
	return o.previousGood()
}

func (o *operator) stops(v version) {
	if v != o.served {
		o.refused.add(v)
	}
}

func (o *operator) approves(v version, p plan) {
	o.approved.add(v)
	o.warned.removeFunc(func(w warning) bool { return w.version == v })
	for _, layer := range p.rolledBack {
		o.warned.add(warning{v, layer})
	}
}

// takenBack reports whether a version changes a part of a layer that the head has as it is served. Nobody can tell what an
// invalid head has.
func (o *operator) takenBack(v, head version) bool {
	for p := range part(len(layerOf)) {
		if v.revisionOf(p) != o.served.revisionOf(p) && head.revisionOf(p) == o.served.revisionOf(p) && head.flaw != invalid {
			return true
		}
	}
	return false
}

// seesHeadMove forgets the approvals that were given before Git took a change back.
func (o *operator) seesHeadMove(from, to version) {
	o.approved.removeFunc(func(v version) bool { return o.takenBack(v, to) && !o.takenBack(v, from) && from.flaw != invalid })
	o.reverted.removeFunc(func(c *commit) bool { return c.version == to })
}

func (o *operator) seesDeploymentStart(c *commit, p plan, head version) {
	v := c.version
	approved := o.approved.has(v)
	expect(!o.refused.has(v), "%s was refused, and starts without a decision", v)
	expect(!o.reverted.has(c), "%s starts after Git has taken it back", v)
	expect(approved || !o.takenBack(v, head), "%s starts after Git has taken back one of its layers", v)
	expect(len(o.paused) == 0, "%s starts during a pause", v)
	expect(approved || !o.rules.approvals, "%s starts without an approval", v)
	expect(approved || !o.hidden || v.private(), "%s publishes a private layer without an approval", v)
	rewritten := len(o.had) > 0 && !c.finds(func(ancestor *commit) bool { return ancestor.version == o.served })
	expect(approved || !rewritten || o.rules.trusting, "%s starts after a force push, without an approval", v)
	for _, layer := range o.undoneLayers(v) {
		expect(p.warnsOf(layer), "%s brings back the refused layer %s, and its plan does not say so", v, layer)
		informed := approved && o.warned.has(warning{v, layer})
		expect(informed, "%s brings back the refused layer %s, and nobody approved that", v, layer)
	}
	o.approved.remove(v)
}

// undoneLayers returns the layers that a version would bring back in a revision that was rolled back.
func (o *operator) undoneLayers(v version) (layers []string) {
	for p, layer := range layerOf {
		if f := v.revisionOf(part(p)); f != o.served.revisionOf(part(p)) && o.undoneRevisions.has(f) {
			layers = append(layers, layer)
		}
	}
	return layers
}

func (o *operator) seesReadersGet(v version) {
	isRollback := o.rollback != version{}
	o.steppedBack = isRollback || (o.steppedBack && v.looksLike(o.served))
	if isRollback || o.activations > 0 {
		o.activations++
	}
	if isRollback {
		o.seesRollback(v)
	} else {
		o.undoneRevisions.removeFunc(func(f partRevision) bool { return v.touches(o.served, f) })
		o.hidden = false
		o.undone = nil
	}
	o.hidden = o.hidden || v.private()
	o.served = v
	o.had = append(slices.Clip(o.had), v)
	o.bad.remove(v)
	o.restored.remove(v)
	o.refused.remove(v)
	if v.flaw != failing {
		return
	}
	o.bad.add(v)
	if !o.rules.noAutoRollback {
		o.expectsRollback(o.previousGood(), automatic)
	}
}

func (o *operator) expectsRollback(to version, kind rollbackKind) {
	o.rollback = to
	o.rollbackKind = kind
	o.named = version{}
	if kind == forward {
		o.named = to
	}
	o.rollbackApproved = kind == automatic || !o.rules.rollbackApprovals
}

func (o *operator) seesRollback(to version) {
	expect(to == o.rollback, "the rollback from %s serves %s, not %s", o.served, to, o.rollback)
	expect(o.rollbackApproved, "the rollback had no approval")
	o.rollback = version{}
	if o.rollbackKind == forward {
		o.seesReturn()
		return
	}
	u := undoneRollback{left: o.served, had: o.had, bad: o.bad, refused: []version{o.served}, revisions: o.served.changes(to)}
	for o.had[len(o.had)-1] != to {
		undone := o.had[len(o.had)-1]
		if o.rollbackKind == manual && undone.looksLike(o.served) {
			u.refused = append(u.refused, undone)
		}
		o.bad.add(undone)
		o.had = o.had[:len(o.had)-1]
	}
	o.refused.add(u.refused...)
	o.undoneRevisions.add(u.revisions...)
	o.undone = append(slices.Clip(o.undone), u)
}

// seesReturn takes back the latest rollbacks, and no other refusal.
func (o *operator) seesReturn() {
	before := o.undone[0]
	o.had = before.had
	o.bad.removeFunc(func(v version) bool { return v.flaw != failing && !before.bad.has(v) })
	for _, u := range o.undone {
		o.refused.removeOnce(u.refused...)
		o.undoneRevisions.removeOnce(u.revisions...)
	}
	o.undone = nil
}

// mayHaveForgottenRollbacks reports whether the cluster may have lost both records of a rollback: its hold was lifted,
// and its activations have left the short history.
func (o *operator) mayHaveForgottenRollbacks() bool {
	return o.lifted && o.rules.historyLimit > 0 && o.activations > o.rules.historyLimit
}

// seesRestore returns to what a backup has, except for pauses and for the verdicts on versions that readers had then.
func (o *operator) seesRestore(backup history) {
	before := o.history
	o.history = backup
	o.undone = nil
	o.rollback = version{}
	o.hidden = o.hidden || o.served.private()
	o.paused.add(before.paused...)
	for _, v := range backup.had {
		if before.condemned(v) && !backup.bad.has(v) {
			o.restored.add(v)
		}
	}
}

func (o *operator) pauses(caller string) {
	o.paused.add(caller)
}

// resumes ends the caller's own pause, and no other.
func (o *operator) resumes(caller string) { o.paused.remove(caller) }
