package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// An environment always retains the active version, any version being deployed, and the last completed one.
// It also retains the rollback target, a limited number of earlier completed versions, and the newest failed
// versions, so that they can be retried.
const (
	maxCompletedVersions = 10
	maxOtherVersions     = 3
	maxRetainedBytes     = 256 << 20
	maxHolds             = 1000
	maxTransitions       = 64
	scanDeployments      = 256
)

// retain drops the versions and records that an environment no longer retains. Call it last; the caller stores env.
func (c *change) retain(env *Environment) {
	retained := c.retainedDigests(env)
	for _, digest := range retained {
		if !slices.Contains(env.Kept, digest) {
			c.refer(digest, 1)
		}
	}
	for _, digest := range env.Kept {
		if !slices.Contains(retained, digest) {
			c.refer(digest, -1)
		}
	}
	env.Kept = retained
	c.trimHistory(env)
}

func (c *change) refer(digest string, by int) {
	b := c.versions.get(digest)
	if b == nil {
		return
	}
	updated := *b
	updated.Refs = uint32(int(updated.Refs) + by)
	if updated.Refs == 0 {
		c.dropVersion(b)
		return
	}
	c.versions.put(&updated)
}

// retainedDigests lists the digests to retain, beginning with those that no limit applies to.
func (c *change) retainedDigests(env *Environment) []string {
	var retained []string
	var bytes int64
	add := func(digest string, bounded bool) bool {
		b := c.versions.get(digest)
		if b == nil || slices.Contains(retained, digest) {
			return false
		}
		if size := int64(len(b.Compressed)); !bounded || bytes+size <= maxRetainedBytes {
			bytes += size
			retained = append(retained, digest)
			return true
		}
		return false
	}
	if env.Active != nil {
		add(env.Active.Digest, false)
	}
	if env.Operation != nil {
		add(env.Operation.Digest, false)
	}
	for _, id := range append([]string{env.LastCompletedID, env.CurrentID}, env.Waiting...) {
		if d := c.deployments.get(id); d != nil {
			add(d.Digest, false)
		}
	}
	for r := range c.refusals.all(env.Name + "\x00") {
		if !r.Complete { // the leader has yet to compare the two
			add(r.Digest, false)
			add(r.Against, false)
		}
	}
	if c.meta.Format >= format.RetainedTarget {
		for _, target := range c.rollbackTargets(env) {
			add(target.Digest, true)
		}
	}
	completed := 0
	others := 0
	seen := 0
	for d := range c.deployments.by(byAge).back(env.Name+"\x00", join(env.Name, number(^uint64(0)))) {
		seen++
		if seen > scanDeployments || (completed >= maxCompletedVersions && others >= maxOtherVersions) {
			break
		}
		switch {
		case d.EverCompleted && completed < maxCompletedVersions:
			if add(d.Digest, true) || slices.Contains(retained, d.Digest) {
				completed++
			}
		case !d.EverCompleted && d.HasVersion && others < maxOtherVersions && add(d.Digest, true):
			others++
		}
	}
	return retained
}

// rollbackTargets returns the activations to which a rollback without a named target can go. They may be the same.
func (c *change) rollbackTargets(env *Environment) []*Activation {
	previous := c.previousActivation(env)
	if previous == nil {
		return nil
	}
	return []*Activation{previous, c.lastGoodActivation(env)}
}

// trimHistory drops the oldest records over the limit. It retains those of deployments that are active, under way,
// waiting, the last that completed, or the rollback target.
func (c *change) trimHistory(env *Environment) {
	limit := c.meta.Settings.historyLimit()
	var targets []*Activation
	if c.meta.Format >= format.RetainedTargetRecord {
		targets = c.rollbackTargets(env)
	}
	var drop []*Deployment
	seen := 0
	for d := range c.deployments.by(byAge).back(env.Name+"\x00", join(env.Name, number(^uint64(0)))) {
		seen++
		isTarget := func(a *Activation) bool { return a.DeploymentID == d.ID }
		if seen > limit && !inUse(env, d.ID) && !slices.ContainsFunc(targets, isTarget) {
			drop = append(drop, d)
		}
	}
	for _, d := range drop {
		c.deployments.drop(d.ID)
	}
	c.trimActivations(env, limit)
}

// trimHolds drops the oldest holds of an environment if there are too many.
// Holds stay longer than the records of their deployments.
func (c *change) trimHolds(env *Environment) {
	var oldest *Hold
	count := 0
	for h := range c.holds.all(env.Name + "\x00") {
		count++
		if oldest == nil || h.Since < oldest.Since {
			oldest = h
		}
	}
	if count > maxHolds {
		c.holds.drop(join(env.Name, oldest.Digest))
	}
}

func inUse(env *Environment, id string) bool {
	if env.Active != nil && env.Active.DeploymentID == id {
		return true
	}
	if op := env.Operation; op != nil && (op.DeploymentID == id || op.TargetID == id) {
		return true
	}
	return id == env.LastCompletedID || id == env.CurrentID || slices.Contains(env.Waiting, id)
}

func (c *change) trimActivations(env *Environment, limit int) {
	if op := env.Operation; op != nil && op.Kind == Rollback && c.meta.Format >= format.VisibleTargets {
		return // its completion holds the versions that it has passed over
	}
	keepFrom := ^uint64(0)
	if previous := c.previousActivation(env); previous != nil && c.meta.Format >= format.ServedTargets {
		keepFrom = previous.Index // the later ones say why they are not the target
	}
	if env.Active != nil && env.Active.Kind == Rollback && c.meta.Format >= format.RollingForward {
		keepFrom = min(keepFrom, c.firstUndone(env)) // they say which versions the rollback has left
	}
	var drop []*Activation
	seen := 0
	for a := range c.activations.back(env.Name+"\x00", join(env.Name, number(^uint64(0)))) {
		seen++
		if seen > limit && a.Index < keepFrom {
			drop = append(drop, a)
		}
	}
	for _, a := range drop {
		c.activations.drop(join(a.Environment, number(a.Index)))
	}
}

// firstUndone returns the index of the oldest retained activation that the active rollback has undone.
func (c *change) firstUndone(env *Environment) uint64 {
	first := env.Active.Index - 1
	for a := range c.activations.back(env.Name+"\x00", join(env.Name, number(first))) {
		if a.Digest == env.Active.Digest {
			break
		}
		first = a.Index
	}
	return first
}
