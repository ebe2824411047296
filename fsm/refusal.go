package fsm

import (
	"cmp"
	"iter"
	"slices"
	"strconv"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// What a person refused goes live only if a person approves it (I39). The state machine records who refused which version,
// and the list of its changes that the leader supplies. What that means for a deployment is for its review to say.

// maxRefusedContent is the number of items of refused content that an environment remembers at least.
const maxRefusedContent = 10_000

// RefusedByRollback is the reason of a rollback's refusal.
const RefusedByRollback = holdRolledBack

// DescribeRefusal says who refused a deployment, and why. actor and message may be empty.
func DescribeRefusal(deploymentID, reason, actor, message string) string {
	text := deploymentID + " was " + reason
	if reason == RefusedByRollback {
		text = deploymentID + " was rolled back"
	}
	if actor != "" {
		text += " by " + actor
	}
	if message != "" {
		text += ": " + message
	}
	return text
}

// RefusedVersions yields the records of an environment's refusals.
func (s *State) RefusedVersions(environment string) iter.Seq[*RefusedVersion] {
	return tablesOf(s).refusals.all(environment + "\x00")
}

// RefusedVersion returns one record of a refusal, or nil.
func (s *State) RefusedVersion(environment, id, digest string) *RefusedVersion {
	return tablesOf(s).refusals.get(join(environment, id, digest))
}

// stop fails a deployment that a person has rejected or cancelled, and records the refusal. layers narrow it, if there are any.
func (c *change) stop(env *Environment, d *Deployment, code, message, reason string, layers ...string) error {
	if err := c.fail(env, d, code, message); err != nil {
		return err
	}
	if c.holdsLayers() {
		return c.holdStopped(env, d, reason)
	}
	if c.meta.Format >= format.Reviews {
		refusal := c.newRefusal(env, d.ID, code)
		refusal.Actor = c.actor()
		refusal.Message = shorten(reason)
		refusal.Layers = layers
		c.putRefusal(refusal, d.ID, d.Digest)
	}
	return nil
}

// newRefusal returns a refusal against the active version.
func (c *change) newRefusal(env *Environment, deploymentID, reason string) RefusedVersion {
	return RefusedVersion{
		Environment: env.Name, ID: deploymentID + "." + strconv.FormatUint(c.ordinal()-importedOrdinals, 10),
		Against: env.Base().Digest, Reason: reason, DeploymentID: deploymentID, Since: c.now(),
	}
}

// putRefusal stores a refusal for the version of a deployment, whose record may be gone.
func (c *change) putRefusal(refusal RefusedVersion, deploymentID, digest string) {
	refusal.Digest = digest
	refusal.contributorsUnknown = true
	if d := c.deployments.get(deploymentID); d != nil {
		refusal.visibleDigest = d.visibleDigest
		refusal.contributors = append(slices.Clip(d.Contributors), Contributor{Name: d.InitiatedBy})
		refusal.contributorsUnknown = d.ContributorsUnknown
	}
	c.refusals.put(&refusal)
}

// undoneBy returns the activations whose versions a rollback refuses: the active one, and then the deployments since its target
// that no rollback has undone yet. Of those that look alike, it returns the newest. Call it before the target is active.
func (c *change) undoneBy(env *Environment, op *Operation) (undone []*Activation) {
	if c.meta.Format < format.Reviews || op.Kind != Rollback || c.isReturn(env, op) {
		return nil
	}
	active := env.Active
	undone = append(undone, cmp.Or(c.activation(env, active.Index), &Activation{DeploymentID: active.DeploymentID, Digest: active.Digest}))
	for a, verdict := range c.pastActivations(env) {
		if a.Digest == op.Digest {
			break
		}
		listed := slices.ContainsFunc(undone, func(other *Activation) bool {
			return other.Digest == a.Digest || (a.visibleDigest != "" && other.visibleDigest == a.visibleDigest)
		})
		if a.Kind == Deploy && !listed && verdict != targetUndone && !a.failed {
			undone = append(undone, a)
		}
	}
	return undone
}

// refuseUndone records the refusal of a rollback, which has just activated its target.
func (c *change) refuseUndone(env *Environment, op *Operation, undone []*Activation) {
	if len(undone) == 0 {
		return
	}
	refusal := c.newRefusal(env, op.DeploymentID, holdRolledBack)
	refusal.Message = shorten(op.Cause)
	if !op.Automatic {
		refusal.Actor = op.Actor
		refusal.Message = shorten(op.Reason)
		refusal.Layers = op.Layers
	}
	for i, a := range undone {
		refusal.PassedOver = i > 0
		c.putRefusal(refusal, a.DeploymentID, a.Digest)
	}
}

// storeRefusal stores one part of the items of a refusal. The parts arrive in order, and the first one begins anew.
func (c *change) storeRefusal(command *pb.StoreRefusal) (Result, error) {
	env, err := c.fenced(command.GetEnvironment(), command.GetExpectedSequence())
	if err != nil {
		return Result{}, err
	}
	value := command.GetRefusal()
	key := join(env.Name, value.GetId(), value.GetDigest())
	if c.refusals.get(key) == nil { // the leader has found it
		c.putRefusal(RefusedVersion{
			Environment: env.Name, ID: value.GetId(), Against: value.GetAgainst(), Reason: value.GetReason(),
			DeploymentID: value.GetDeploymentId(), Actor: value.GetActor(), Message: shorten(value.GetMessage()), Since: value.GetSinceMs(),
		}, value.GetDeploymentId(), value.GetDigest())
		c.audit("environment.hold", env.Name, value.GetDeploymentId(), value.GetReason(), shorten(value.GetMessage()))
	}
	r := *c.refusals.get(key)
	offset := int(command.GetOffset())
	if r.Complete || (offset > 0 && offset != len(r.Items)) {
		return Result{}, refuse(ClassAborted, CodeChunkOutOfOrder, "item %d of refusal %s came when %d were there", offset, r.ID, len(r.Items))
	}
	r.Items = slices.Clip(r.Items[:offset])
	for _, item := range command.GetItems() {
		r.Items = append(r.Items, RefusedItem{Kind: ItemKind(item.GetKind()), Layer: item.GetLayer(), Digest: item.GetDigest()})
	}
	r.Complete = command.GetLast()
	c.updateRefusal(&r)
	c.forgetOldContent(env)
	c.retain(env)
	c.touch(env) // no review depends on whether the list is stored
	return result(env, ""), nil
}

// updateRefusal stores a record, or drops it if all its items have ended.
func (c *change) updateRefusal(r *RefusedVersion) {
	if r.Complete && !slices.ContainsFunc(r.Items, func(item RefusedItem) bool { return item.Kind != "" }) {
		c.refusals.drop(r.key())
		return
	}
	c.refusals.put(r)
}

// endItems ends the selected items of a record, and reports whether there were any.
func (c *change) endItems(r RefusedVersion, selected func(position int, item RefusedItem) bool) (ended bool) {
	r.Items = slices.Clone(r.Items)
	for i, item := range r.Items {
		if item.Kind != "" && selected(i, item) {
			r.Items[i] = RefusedItem{}
			ended = true
		}
	}
	if ended {
		c.updateRefusal(&r)
	}
	return ended
}

// forgetOldContent ends the content of the oldest refusals beyond the limit. Their holds stay, and no file replaces them any
// more, because it might be the refused one.
func (c *change) forgetOldContent(env *Environment) {
	newestFirst := func(a, b *RefusedVersion) int { return cmp.Compare(b.Since, a.Since) }
	remembered := 0
	oldest := int64(0)
	for _, r := range slices.SortedStableFunc(c.refusals.all(env.Name+"\x00"), newestFirst) {
		if remembered >= maxRefusedContent && r.Since < oldest && r.Complete {
			c.endItems(*r, func(_ int, item RefusedItem) bool { return item.Kind == ItemContent || item.Kind == ItemReplaceable })
			continue
		}
		oldest = r.Since
		for _, item := range r.Items {
			if item.Kind == ItemContent {
				remembered++
			}
		}
	}
}

// keepRefusals gives a restored state the refusals of both the cluster and the backup. saved is the format of the backup.
func (c *change) keepRefusals(before *State, saved uint32) {
	if c.meta.Format < format.Reviews {
		return
	}
	for present := range tablesOf(before).refusals.all("") {
		c.refusals.put(present.with(c.refusals.get(present.key())))
	}
	if saved < format.Reviews {
		c.beginReviews()
	}
	for present := range before.Environments() {
		restored := c.environments.get(present.Name)
		isAdopted := before.meta.Format >= format.Reviews && !present.AdoptsRefusals
		if restored == nil || isAdopted {
			continue
		}
		env := *restored
		env.LayerHolds = slices.Concat(env.LayerHolds, present.LayerHolds)
		env.AdoptsRefusals = true
		c.environments.put(&env)
	}
}

// with merges two copies of a record. An item ends only if it has ended in both. other may be nil.
func (r *RefusedVersion) with(other *RefusedVersion) *RefusedVersion {
	if other == nil || !other.Complete {
		return r
	}
	if !r.Complete {
		return other
	}
	merged := *r
	merged.Items = slices.Clone(r.Items)
	for i, item := range other.Items {
		switch {
		case item.Kind == "" || (i < len(r.Items) && r.Items[i] == item):
		case i < len(r.Items) && r.Items[i].Kind == "":
			merged.Items[i] = item
		default: // each has adopted the refusal on its own
			merged.Items = append(merged.Items, item)
		}
	}
	return &merged
}
