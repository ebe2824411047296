package fsm

import (
	"slices"

	"github.com/honua-io/honua-gitops/internal/format"
)

// An environment always retains the active version, any version being deployed, and the last completed one.
// It also retains the rollback target, a limited number of earlier completed versions, and the newest failed
// versions, so that they can be retried.
const (
	keepCompleted   = 10
	keepOthers      = 3
	keepBytes       = 256 << 20
	maxHolds        = 1000
	maxTransitions  = 64
	scanDeployments = 256
)

// retain drops the contents and records that an environment does not keep any
// more. Call it last; the caller stores env.
func (c *change) retain(env *Environment) {
	kept := c.bundleDigests(env)
	for _, digest := range kept {
		if !slices.Contains(env.Kept, digest) {
			c.refer(digest, 1)
		}
	}
	for _, digest := range env.Kept {
		if !slices.Contains(kept, digest) {
			c.refer(digest, -1)
		}
	}
	env.Kept = kept
	c.trimHistory(env)
}

func (c *change) refer(digest string, by int) {
	b := c.bundles.get(digest)
	if b == nil {
		return
	}
	updated := *b
	updated.Refs = uint32(int(updated.Refs) + by)
	if updated.Refs == 0 {
		c.dropBundle(b)
		return
	}
	c.bundles.put(&updated)
}

// bundleDigests lists the digests to keep, beginning with those that must be kept.
func (c *change) bundleDigests(env *Environment) []string {
	var kept []string
	var bytes int64
	add := func(digest string, bounded bool) bool {
		b := c.bundles.get(digest)
		if b == nil || slices.Contains(kept, digest) {
			return false
		}
		if size := int64(len(b.Compressed)); !bounded || bytes+size <= keepBytes {
			bytes += size
			kept = append(kept, digest)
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
	if c.meta.Format >= format.RetainedTarget {
		if target := c.previousVersion(env); target != nil {
			add(target.Digest, true)
		}
	}
	completed, others, seen := 0, 0, 0
	for d := range c.deployments.by(byAge).back(env.Name+"\x00", join(env.Name, number(^uint64(0)))) {
		seen++
		if seen > scanDeployments || (completed >= keepCompleted && others >= keepOthers) {
			break
		}
		switch {
		case d.EverCompleted && completed < keepCompleted:
			if add(d.Digest, true) || slices.Contains(kept, d.Digest) {
				completed++
			}
		case !d.EverCompleted && d.HasContent && others < keepOthers && add(d.Digest, true):
			others++
		}
	}
	return kept
}

// trimHistory drops the oldest records over the limit. It keeps those of
// deployments that are active, under way, waiting, the last that completed, or the rollback target.
func (c *change) trimHistory(env *Environment) {
	limit := c.meta.Settings.historyLimit()
	var targetID string
	if target := c.previousVersion(env); target != nil && c.meta.Format >= format.RetainedTargetRecord {
		targetID = target.ID
	}
	var drop []*Deployment
	seen := 0
	for d := range c.deployments.by(byAge).back(env.Name+"\x00", join(env.Name, number(^uint64(0)))) {
		seen++
		if seen > limit && !inUse(env, d.ID) && d.ID != targetID {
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
	keepFrom := ^uint64(0)
	if previous := c.previousActivation(env); previous != nil && c.meta.Format >= format.ServedTargets {
		keepFrom = previous.Index // the later ones say why they are not the target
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
