package fsm

import (
	"cmp"
	"math"
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// In format 13, a refusal holds layers (I39), and marks the deployments that wait with them.

const (
	// noReturn is the Ordinal of a hold that no return ends, because more than a manual rollback speaks against the layer.
	noReturn = math.MaxUint64
	// maxLayerHolds limits the holds of an environment. Beyond it, one hold stands for all layers.
	maxLayerHolds = 1000
)

// Covers reports whether a change is one of the held layer, under its own name or a new one.
func (h *LayerHold) Covers(change LayerChange) bool {
	if h.Change.Name == change.Name || h.Change.Name == AllLayers || change.Name == AllLayers {
		return true
	}
	return change.NewSources && overlap(h.Change.Sources, change.Sources)
}

// Stops reports whether a change needs approval because of the hold. `afterRollback: auto` lets it pass if the rollback undid
// only changes to data files, and each of these files has changed again.
func (h *LayerHold) Stops(change LayerChange, policy *Policy) bool {
	mayPass := !policy.ApproveAfterRollback && h.Change.FilesOnly && change.Name != AllLayers
	knowsFiles := len(h.Change.Files) < MaxLayerFiles && len(change.Files) < MaxLayerFiles
	replaced := knowsFiles && !overlap(h.Change.Files, change.Files)
	return h.Covers(change) && !(mayPass && replaced)
}

// Refusal says who refused what, and why.
func (h *LayerHold) Refusal() string {
	return DescribeRefusal(h.DeploymentID, h.Reason, h.Actor, h.Message)
}

func overlap(a, b []string) bool {
	return slices.ContainsFunc(a, func(entry string) bool { return slices.Contains(b, entry) })
}

// LayerChangesOf converts the changes of a command.
func LayerChangesOf(values []*pb.LayerChangeValue) (changes []LayerChange) {
	for _, v := range values {
		changes = append(changes, LayerChange{
			Name: v.GetName(), Sources: v.GetSources(), NewSources: v.GetNewSources(), Files: v.GetFiles(), FilesOnly: v.GetFilesOnly(),
		})
	}
	return changes
}

// heldBecause describes the first hold of an environment that stops a deployment, or returns "".
func heldBecause(env *Environment, d *Deployment) string {
	for _, h := range env.LayerHolds {
		if slices.ContainsFunc(d.Changes, func(change LayerChange) bool { return h.Stops(change, d.Policy) }) {
			return h.Change.Name + " is on hold, because " + h.Refusal()
		}
	}
	return ""
}

// noteHeld updates the reason why holds stop a deployment, unless one was placed while it waited.
func noteHeld(env *Environment, d *Deployment) {
	if !d.heldWhileWaiting {
		d.Held = shorten(heldBecause(env, d))
	}
}

// holdsOf returns a hold like refusal for each of the changes.
func holdsOf(refusal LayerHold, changes []LayerChange) (holds []LayerHold) {
	refusal.Message = shorten(refusal.Message)
	for _, change := range changes {
		refusal.Change = change
		refusal.Change.FilesOnly = change.FilesOnly && refusal.Reason == holdRolledBack // no policy overrules a rejection
		holds = append(holds, refusal)
	}
	return holds
}

// placeHolds adds holds to an environment, which the caller stores. Deployments that change these layers, and wait here or
// downstream, lose their approvals and need one for good.
func (c *change) placeHolds(env *Environment, added []LayerHold) error {
	if len(added) == 0 {
		return nil
	}
	env.reviseHolds(env.LayerHolds)
	env.LayerHolds = mergeHolds(slices.Concat(env.LayerHolds, added))
	for i := range env.LayerHolds {
		h := &env.LayerHolds[i]
		if slices.ContainsFunc(added, func(a LayerHold) bool { return h.Covers(a.Change) }) {
			h.Revision = env.HoldsRevision
			h.Dormant = false
		}
	}
	for d := range c.waiting(env) {
		if err := c.holdWaiting(env, *d, env.Name, added); err != nil {
			return err
		}
	}
	for _, other := range slices.Collect(c.environments.all("")) {
		for d := range c.waiting(other) {
			if other.Name == env.Name || !slices.ContainsFunc(slices.Collect(c.rules().upstream(d)), env.is) {
				continue
			}
			if err := c.holdWaiting(other, *d, env.Name, added); err != nil {
				return err
			}
			c.decide(new(*c.environments.get(other.Name)))
		}
	}
	return nil
}

func (e *Environment) is(other *Environment) bool { return e.Name == other.Name }

// holdWaiting requests a new approval of a waiting deployment, if it changes a layer that was just refused in an environment.
func (c *change) holdWaiting(env *Environment, d Deployment, refusedIn string, added []LayerHold) error {
	i := slices.IndexFunc(added, func(h LayerHold) bool { return slices.ContainsFunc(d.Changes, h.Covers) })
	if i < 0 {
		return nil
	}
	d.Held = shorten(added[i].Change.Name + " was put on hold in " + refusedIn + ", because " + added[i].Refusal())
	d.heldWhileWaiting = true
	err := c.resetApprovals(env, &d, d.Held)
	c.deployments.put(&d)
	return err
}

// mergeHolds returns one hold for each layer, sorted by name. Later holds are newer.
func mergeHolds(holds []LayerHold) (merged []LayerHold) {
	slices.SortStableFunc(holds, func(a, b LayerHold) int { return cmp.Compare(a.Change.Name, b.Change.Name) })
	for _, h := range holds {
		if last := len(merged) - 1; last >= 0 && merged[last].Change.Name == h.Change.Name {
			merged[last] = merged[last].with(h)
		} else {
			merged = append(merged, h)
		}
	}
	if len(merged) <= maxLayerHolds {
		return merged
	}
	all := slices.MaxFunc(merged, func(a, b LayerHold) int { return cmp.Compare(a.Since, b.Since) })
	all.Change = LayerChange{Name: AllLayers}
	all.Ordinal = noReturn
	return []LayerHold{all}
}

// with merges two holds of one layer. The result stops every change that either of them stops. It keeps the refusal of h,
// unless no return ends the newer hold, or both are for the same deployment.
func (h LayerHold) with(newer LayerHold) LayerHold {
	merged := h
	switch {
	case newer.Ordinal == noReturn || newer.Ordinal == h.Ordinal:
		merged = newer
	case newer.Ordinal > h.Ordinal: // a deployment lies between the two rollbacks, so no return takes back both
		merged.Ordinal = noReturn
	}
	limited := func(list []string) []string { return list[:min(len(list), MaxLayerFiles)] }
	merged.Change.Sources = limited(union(h.Change.Sources, newer.Change.Sources))
	merged.Change.Files = limited(union(h.Change.Files, newer.Change.Files))
	merged.Change.FilesOnly = h.Change.FilesOnly && newer.Change.FilesOnly
	return merged
}

// reviseHolds replaces the holds. That outdates all plans, and the comparison with the head.
func (e *Environment) reviseHolds(holds []LayerHold) {
	e.LayerHolds = holds
	e.HoldsRevision++
	e.ComparedHead = ""
}

// endHolds ends the selected holds.
func (c *change) endHolds(env *Environment, why string, selected func(LayerHold) bool) {
	remaining := slices.DeleteFunc(slices.Clone(env.LayerHolds), selected)
	if len(remaining) < len(env.LayerHolds) && c.holdsLayers() {
		env.reviseHolds(remaining)
		c.audit("environment.end_hold", env.Name, env.Name, why, "")
	}
}

// endDeployedHolds ends the holds on the layers of a completed deployment, except those that its plan did not know.
func (c *change) endDeployedHolds(env *Environment, d *Deployment) {
	c.endHolds(env, "deployment "+d.ID+" completed", func(h LayerHold) bool {
		changes := func(change LayerChange) bool { return h.Covers(LayerChange{Name: change.Name}) }
		return d.Base != nil && h.Revision <= d.Base.Holds && slices.ContainsFunc(d.Changes, changes)
	})
}

// markHasLayers records that the hold of a version has led to the holds of its layers.
func (c *change) markHasLayers(env *Environment, digest string) {
	if known := c.holds.get(join(env.Name, digest)); known != nil && c.holdsLayers() {
		h := *known
		h.HasLayers = true
		c.holds.put(&h)
	}
}

// upstreamHold returns a hold that closes a deployment's gate, with its environment, or nil.
func (r rules) upstreamHold(d *Deployment) (environment string, hold *LayerHold) {
	for env := range r.upstream(d) {
		for i, h := range env.LayerHolds {
			if !h.Dormant && slices.ContainsFunc(d.Changes, h.Covers) {
				return env.Name, &env.LayerHolds[i]
			}
		}
	}
	return "", nil
}

// holdStopped holds the layers of a deployment that a person has rejected or cancelled.
func (c *change) holdStopped(env *Environment, d *Deployment, reason string) error {
	if d.Base != nil && d.Base.Holds > 0 { // else it was planned in an earlier format, and the leader has to find its layers
		c.markHasLayers(env, d.Digest)
	}
	refusal := LayerHold{Reason: d.ReasonCode, DeploymentID: d.ID, Actor: c.actor(), Message: reason, Since: c.now(), Ordinal: noReturn}
	return c.placeHolds(env, holdsOf(refusal, d.Changes))
}

// holdUndone holds the layers that a rollback takes from readers. It has just activated its target.
func (c *change) holdUndone(env *Environment, op *Operation, undone []LayerChange) error {
	if !c.holdsLayers() || op.Kind != Rollback || c.rolledForward(env) {
		return nil
	}
	refusal := LayerHold{Reason: holdRolledBack, DeploymentID: op.DeploymentID, Message: op.Cause, Since: c.now(), Ordinal: noReturn}
	if !op.Automatic {
		refusal.Actor = op.Actor
		refusal.Message = op.Reason
		refusal.Ordinal = c.deployments.get(op.DeploymentID).Ordinal
	}
	return c.placeHolds(env, holdsOf(refusal, undone))
}

// holdsLayers reports whether the enabled format is the one with LayerHolds.
func (c *change) holdsLayers() bool {
	return c.meta.Format >= format.LayerHolds && c.meta.Format < format.Reviews
}
