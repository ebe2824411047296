package sim

import (
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/gitsync"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// gatedEvery says which runs are about gates: those whose seed is one more than a multiple of it.
const gatedEvery = 30

// layerNames are the layers that variants can have, sorted. Staging never has the first one.
var layerNames = [...]string{"depots", "roads", "wells"}

// layerVersion is a layer with a title, or without one if it is missing.
type layerVersion struct{ name, title string }

// changedLayers returns what becomes of the layers that differ between two versions.
func (l *Library) changedLayers(from, to string) (changed []layerVersion) {
	for _, name := range layerNames {
		if title := l.layers[to][name]; title != l.layers[from][name] {
			changed = append(changed, layerVersion{name, title})
		}
	}
	return changed
}

// layerLog is what the log says of the layers of staging, in the time of the replicated clock.
type layerLog struct {
	activations []trial
	rejected    map[layerVersion]bool
	// passed have had a pass since the last restore.
	passed map[layerVersion]bool
	// observed is the end of the last minute without an entry.
	observed int64
}

// service returns when staging first served a version, since when it serves it now, and its longest time. Each is 0 if there is none.
func (b *book) service(v layerVersion, now int64) (first, current, longest int64) {
	before := ""
	for _, a := range append(slices.Clip(b.layers.activations), trial{since: now}) {
		if current > 0 {
			longest = max(longest, a.since-current)
		}
		title := b.w.library.layers[a.digest][v.name]
		switch {
		case a.digest == "" || title == before:
		case title != v.title:
			current = 0
		case first == 0:
			first = a.since
			current = a.since
		default:
			current = a.since
		}
		before = title
	}
	return first, current, longest
}

// unobserved reports whether the entry ends a minute without any.
func (t *transition) unobserved() bool { return t.next.Now()-t.prev.Now() >= outageMs }

// waitingWithUndoneLayers returns the waiting deployments that change a layer which a rollback has just undone (I39).
func (t *transition) waitingWithUndoneLayers(was, is *fsm.Environment) (ids []string) {
	if t.prev.Deployment(was.Operation.TargetID).Ordinal > t.prev.Deployment(was.Operation.DeploymentID).Ordinal { // a return
		return nil
	}
	library := t.b.w.library
	undone := map[string]bool{}
	for _, v := range library.changedLayers(digestOf(is.Active), digestOf(was.Active)) {
		undone[v.name] = true
	}
	for _, id := range is.Waiting {
		for _, v := range library.changedLayers(digestOf(is.Active), t.next.Deployment(id).Digest) {
			if undone[v.name] {
				ids = append(ids, id)
				break
			}
		}
	}
	return ids
}

// noteLayers notes what staging activates, rolls back and refuses, and forgets the approvals that a rollback ends.
func (t *transition) noteLayers(was, is *fsm.Environment) {
	op := was.Operation
	log := &t.b.layers
	if op == nil {
		return
	}
	rolledBack := op.Kind == fsm.Rollback && t.payload.GetActivate() != nil && is.LastActivation > was.LastActivation
	if rolledBack && !t.next.FormatEnabled(format.Reviews) { // later, the refusal has a key that approvers accept
		for _, id := range t.waitingWithUndoneLayers(was, is) {
			delete(t.b.votes, id)
			delete(t.b.overrides, id)
		}
	}
	if is.Name != "staging" {
		return
	}
	mark := func(from, to string, rejected bool) {
		marks := map[layerVersion]bool{}
		maps.Copy(marks, log.rejected) // a backup may have the old one
		for _, v := range t.b.w.library.changedLayers(from, to) {
			marks[v] = rejected
		}
		log.rejected = marks
	}
	hold := t.next.Hold(is.Name, op.Digest)
	switch {
	case is.LastActivation != was.LastActivation:
		log.activations = append(slices.Clip(log.activations), trial{op.Digest, t.next.Now()})
		mark(digestOf(was.Active), op.Digest, false)
		if op.Kind == fsm.Rollback && !t.rollsForward(was) {
			mark(op.Digest, was.Active.Digest, true)
		}
	case is.Operation == nil && op.Kind == fsm.Deploy && hold != nil && hold.Reason == "staging_rejected":
		mark(digestOf(was.Active), op.Digest, true)
	}
}

// planIsTrue checks that the plan of a deployment which begins leads from the active layers to its own (I18).
func (t *transition) planIsTrue(env *fsm.Environment, d *fsm.Deployment) {
	plan, err := plans.Decode(d.Plan)
	items := slices.Concat(plan.Added, plan.Removed)
	for _, change := range plan.Modified {
		items = append(items, change.Item)
	}
	var said, happens []string
	for _, item := range items {
		if item.Kind == plans.KindLayer {
			said = append(said, item.ID)
		}
	}
	removes := false
	for _, v := range t.b.w.library.changedLayers(digestOf(env.Active), d.Digest) {
		happens = append(happens, v.name)
		removes = removes || v.title == ""
	}
	slices.Sort(said)
	if err != nil || !slices.Equal(said, happens) || (removes && d.Risk < fsm.High) {
		t.broken("I18", "deployment %s changes %q, and its plan has %q with the risk %s (%v)", d.ID, happens, said, d.Risk, err)
	}
}

// passesByLayers checks each layer of a deployment that begins at a gate. It reports whether staging has served them all.
func (t *transition) passesByLayers(env *fsm.Environment, d *fsm.Deployment, gate *fsm.Gate) (tried bool) {
	w := t.b.w
	now := t.next.Now()
	if w.offBranch(env, d) {
		t.broken("gates", "deployment %s begins, and its commit has left the branch", d.ID)
	}
	if !w.misled && now-t.b.layers.observed < gate.HealthyFor {
		t.broken("gates", "deployment %s begins %d ms after a minute without a leader", d.ID, now-t.b.layers.observed)
	}
	tried = true
	for _, v := range w.library.changedLayers(digestOf(env.Active), d.Digest) {
		first, _, longest := t.b.service(v, now)
		switch {
		case w.alwaysGated && t.b.layers.rejected[v]:
			t.broken("gates", "deployment %s begins with %v, which staging rolled back or refused", d.ID, v)
		case first == 0:
			tried = false
			w.count("gates: not tried")
			if !slices.Contains(d.Evidence.Untried, v.name) {
				t.broken("gates", "deployment %s does not say that %v was not tried", d.ID, v)
			}
		case w.misled || !w.alwaysGated || longest >= gate.HealthyFor:
		case now-first < gate.HealthyFor:
			t.broken("gates", "deployment %s begins %d ms after staging first served %v", d.ID, now-first, v)
		case gate.Feeds == v.name:
			w.count("gates: feed replaced")
		case slices.ContainsFunc(t.b.votes[d.ID], func(v vote) bool { return v.at >= first+gate.HealthyFor }):
			w.count("gates: replaced, and approved")
		case slices.Contains(d.ApprovalReasons, fsm.ReasonCorrected) && d.Review != nil: // begins checks that people accepted it
			w.count("gates: replaced, and approved")
		case d.Corrected != "" && len(t.b.votes[d.ID]) > 0: // the approver saw what the head corrects (I21)
			w.count("gates: corrected, and approved")
		default:
			t.broken("gates", "deployment %s begins by itself, and staging served %v for %d ms only", d.ID, v, longest)
		}
	}
	return tried
}

func (w *world) offBranch(env *fsm.Environment, d *fsm.Deployment) bool {
	return d.InitiatedBy == fsm.Watcher && w.git.relation(env.KnownHead(), d.Commit) == gitsync.Rewritten
}

// corrects reports whether the command brings a new correction of a deployment, which voids its approvals (I21).
func (t *transition) corrects(d *fsm.Deployment) bool {
	for _, review := range t.payload.GetCreateDeployment().GetOtherReviews() {
		isNew := func(reason *pb.ReasonValue) bool { return !slices.Contains(d.Review.Keys(), reason.GetKey()) }
		if review.GetDeploymentId() == d.ID && slices.ContainsFunc(review.GetReasons(), isNew) {
			return true
		}
	}
	return slices.ContainsFunc(t.payload.GetCreateDeployment().GetCorrections(), func(c *pb.CorrectionValue) bool {
		return c.GetDeploymentId() == d.ID && c.GetDigest() != d.Corrected
	})
}

// keptAtGate checks that changes of other layers cost a deployment no time, and that only an approved one replaces an approved one.
func (t *transition) keptAtGate(was, is *fsm.Deployment) {
	if was == nil || was.Gate() == nil || !t.b.w.alwaysGated {
		return
	}
	if t.payload.GetObserveAncestry() != nil && is.State == fsm.Superseded {
		t.b.w.count("gates: left the branch")
		if t.b.w.git.relation(is.Head, is.Commit) != gitsync.Rewritten {
			t.broken("gates", "deployment %s is superseded, and its commit is on the branch", is.ID)
		}
	}
	isCorrected := func(d *fsm.Deployment) bool { return slices.Contains(d.ApprovalReasons, fsm.ReasonCorrected) }
	if w := t.b.w; isCorrected(is) && !isCorrected(was) { // callers who choose at random hardly ever come before the successor
		for _, c := range w.callers {
			w.after(w.between(10, 500), func() { c.ask(approve(is, false), func() {}) })
		}
	}
	if was.UpstreamStatus != nil && is.UpstreamStatus != nil && was.UpstreamStatus.Digest != is.UpstreamStatus.Digest {
		t.b.w.count("gates: a newer commit counts")
	}
	approved := was.State == fsm.Pending && was.Required > 0 && !t.corrects(was)
	if by := t.next.Deployment(is.SupersededBy); by != nil && approved && by.Ordinal > was.Ordinal {
		if by.State == fsm.AwaitingApproval && !slices.ContainsFunc(t.next.Environment(is.Environment).Waiting, func(id string) bool {
			d := t.next.Deployment(id)
			return d.State == fsm.Pending && d.Ordinal > was.Ordinal
		}) {
			t.broken("gates", "deployment %s is approved, and %s replaces it, which is not", is.ID, by.ID)
		}
	}
	e := is.Evidence
	other := t.next.Environment("staging")
	if !is.State.Waiting() || e == nil || t.b.w.misled || other.TrialIndex != other.LastActivation {
		return
	}
	changed := t.b.w.library.changedLayers(digestOf(t.next.Environment(is.Environment).Active), is.Digest)
	newest := int64(0)
	for _, v := range changed {
		_, current, _ := t.b.service(v, t.next.Now())
		if current == 0 {
			return
		}
		newest = max(newest, current)
	}
	if len(changed) > 0 && len(e.Tried) == len(changed) && len(e.Untried) == 0 {
		t.b.w.count("gates: the time runs on")
		if e.Since > newest || len(e.Replaced) > 0 {
			t.broken("gates", "staging has served %v since %d, and the evidence of %s is %+v", changed, newest, is.ID, e)
		}
	}
}

// pace returns the time until somebody acts again. People are slower in runs about gates, so that their time can pass.
func (w *world) pace(low, high int64) int64 {
	if w.alwaysGated {
		high *= 8
	}
	return w.between(low, high)
}

// isolate cuts every node off for longer than an outage.
func (w *world) isolate() {
	w.say("no node reaches another")
	for i, n := range w.nodes {
		n.group = i
	}
	w.contacts()
	w.after(outageMs+clockSlack, w.unite)
}
