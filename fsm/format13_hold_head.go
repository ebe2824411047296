package fsm

import (
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// HasEarlierRefusals reports whether an environment has refusals whose layers are not on record, as before format 13.
func (s *State) HasEarlierRefusals(env *Environment) bool {
	for h := range s.Holds(env.Name) {
		if h.LacksLayers() {
			return true
		}
	}
	return env.AfterRollback || len(env.rolledBack) > 0
}

// LacksLayers reports whether the version was refused or failed its verification, and its layers were not held for that.
func (h *Hold) LacksLayers() bool {
	return !h.HasLayers && (h.IsRefusal() || h.Reason == "verification_failed")
}

// adoptRefusals turns the refusals whose layers were not on record into holds. The leader has found their layers.
func (c *change) adoptRefusals(env *Environment, refusals []*pb.EarlierRefusalValue) error {
	for _, h := range slices.Collect(c.holds.all(env.Name + "\x00")) {
		if h.LacksLayers() {
			c.markHasLayers(env, h.Digest)
		}
	}
	env.rolledBack = nil
	env.AfterRollback = false
	for _, r := range refusals {
		c.audit("environment.hold", env.Name, r.GetDeploymentId(), r.GetReason(), "the head still carries what was refused")
		env.Sequence++
	}
	return c.placeHolds(env, EarlierHolds(refusals, c.deployments.get))
}

// EarlierHolds returns the holds that earlier refusals turn into. deployment finds a record, or returns nil.
func EarlierHolds(refusals []*pb.EarlierRefusalValue, deployment func(id string) *Deployment) (holds []LayerHold) {
	for _, r := range refusals {
		refusal := LayerHold{
			Reason: r.GetReason(), DeploymentID: r.GetDeploymentId(), Actor: r.GetActor(), Message: r.GetMessage(),
			Since: r.GetSinceMs(), Ordinal: noReturn,
		}
		if d := deployment(refusal.DeploymentID); d != nil && d.ReasonCode == holdRolledBack {
			refusal.Ordinal = d.Ordinal
		}
		holds = append(holds, holdsOf(refusal, LayerChangesOf(r.GetChanges()))...)
	}
	return holds
}

// keepLayerHolds gives each restored environment the holds of both the cluster and the backup. Deployments of the backup
// have not met those that were placed later.
func (c *change) keepLayerHolds(before *State) error {
	if !c.holdsLayers() {
		return nil
	}
	for _, restored := range slices.Collect(c.environments.all("")) {
		env := *c.environments.get(restored.Name)
		var later []LayerHold
		if present := before.Environment(env.Name); present != nil {
			env.HoldsRevision = max(env.HoldsRevision, present.HoldsRevision)
			later = slices.DeleteFunc(slices.Clone(present.LayerHolds), func(h LayerHold) bool {
				return slices.ContainsFunc(env.LayerHolds, func(saved LayerHold) bool {
					return saved.Change.Name == h.Change.Name && saved.Revision == h.Revision && saved.Since == h.Since
				})
			})
		}
		env.HoldsRevision = max(env.HoldsRevision, 1) // the backup may have an earlier format
		env.ComparedHead = ""
		if err := c.placeHolds(&env, later); err != nil {
			return err
		}
		c.environments.put(&env)
	}
	return nil
}

// compareHoldsWithHead records which holds are dormant (I39), and which waiting deployments are corrected (I21).
func (c *change) compareHoldsWithHead(env *Environment, command *pb.CompareHead) error {
	if !command.GetInvalid() {
		if err := c.adoptRefusals(env, command.GetEarlierRefusals()); err != nil {
			return err
		}
	}
	changes := LayerChangesOf(command.GetChanges())
	env.LayerHolds = slices.Clone(env.LayerHolds)
	for i, h := range env.LayerHolds {
		env.LayerHolds[i].Dormant = !command.GetInvalid() && !slices.ContainsFunc(changes, h.Covers)
	}
	c.corrections = command.GetCorrections()
	return c.correct(env)
}
