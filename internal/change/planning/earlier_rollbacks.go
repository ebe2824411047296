package planning

import (
	"maps"
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	"github.com/honua-io/honua-gitops/internal/syntax/pinned"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Before format 13, no record names the layers that a rollback undid. They follow from the history of activations, and from
// the digests that format 12 stores.

// addUndone adds the layers that each rollback in the history changed, unless they have changed again since. Those
// are the holds that the cluster would have if it had always placed them.
func (s *refusalSearch) addUndone() {
	for rollback := range s.state.Activations(s.env.Name) {
		undone := s.state.Activation(s.env.Name, rollback.Index-1)
		if !rollback.Undoes() || undone == nil || !s.lacksLayers(undone) {
			continue
		}
		refused, refusedErr := s.version(undone.Digest)
		target, targetErr := s.version(rollback.Digest)
		if refusedErr != nil || targetErr != nil {
			if s.isLatest(undone) { // until now, every change has needed an approval
				s.addAll(undone.DeploymentID)
			}
			continue
		}
		before := target.parts()
		now := s.served.parts()
		names := slices.DeleteFunc(changedParts(before, refused.parts()), func(name string) bool { return !before[name].equal(now[name]) })
		s.add(undone.DeploymentID, refused, names)
	}
}

// lacksLayers reports whether an activation was rolled back without holds on its layers.
func (s *refusalSearch) lacksLayers(undone *fsm.Activation) bool {
	hold := s.state.Hold(s.env.Name, undone.Digest)
	return s.isLatest(undone) || (hold != nil && hold.LacksLayers())
}

// isLatest reports whether an activation was undone by a rollback that no deployment has followed.
func (s *refusalSearch) isLatest(undone *fsm.Activation) bool {
	return s.env.AfterRollback && undone.Index+1 == s.env.Base().Activation
}

// addWithdrawn adds the layers whose digests format 12 has stored. It refused those bytes even after a correction of the
// layer, and only a hold can take that over.
func (s *refusalSearch) addWithdrawn(candidates []Version) {
	withdrawn := maps.Collect(s.env.RolledBackLayers())
	if len(withdrawn) == 0 {
		return
	}
	unexplained := maps.Clone(withdrawn)
	for _, candidate := range candidates {
		names := map[string][]string{}
		for digest, name := range changedDigests(s.served, candidate) {
			if id := withdrawn[digest]; id != "" {
				names[id] = append(names[id], name)
				delete(unexplained, digest)
			}
		}
		for id, layers := range names {
			s.add(id, candidate, layers)
		}
	}
	missing := map[string]int{}
	for _, id := range unexplained {
		missing[id]++
	}
	for id, layers := range missing {
		s.addPlanned(id, layers)
	}
}

// changedDigests returns the digests of format 12 that a version has and the served one lacks, each with its layer. Both 0.12
// and 0.13 stored such digests, so it has the variants of both.
func changedDigests(served, next Version) map[uint64]string {
	layers := map[uint64]string{}
	for _, tables := range []pinned.Tables{pinned.Current, pinned.Unicode15} {
		before := served.With(tables).parts()
		after := next.With(tables).parts()
		for _, name := range changedParts(before, after) {
			unchanged := before[name].format12Digests(name)
			for i, digest := range after[name].format12Digests(name) {
				if digest != unchanged[i] {
					layers[digest] = name
				}
			}
		}
	}
	return layers
}

// addPlanned adds the layers of a deployment whose version is no longer retained. Its rollback undid at least that number
// of layers. If its plan cannot tell which ones, all are held.
func (s *refusalSearch) addPlanned(id string, atLeast int) {
	names := plannedLayers(s.state, s.state.Deployment(id))
	if len(names) < atLeast {
		s.addAll(id)
		return
	}
	for _, name := range names {
		s.changes[id] = append(s.changes[id], &pb.LayerChangeValue{Name: name})
	}
}

// plannedLayers returns the layers in the plan of a deployment that was rolled back to the base of that plan, or else nil.
// d may be nil.
func plannedLayers(state *fsm.State, d *fsm.Deployment) (names []string) {
	if d == nil || d.Base == nil {
		return nil
	}
	target := state.Deployment(d.RolledBackTo)
	plan, err := plans.Decode(d.Plan)
	if err != nil || target == nil || target.Digest != d.Base.Digest {
		return nil
	}
	items := slices.Concat(plan.Added, plan.Removed)
	for _, change := range plan.Modified {
		items = append(items, change.Item)
	}
	for _, item := range items {
		if item.Kind == plans.KindLayer {
			names = append(names, model.Fold(item.ID))
		}
	}
	return names
}
