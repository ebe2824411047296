package planning

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// EarlierRefusals returns the refusals that were recorded without their layers, as by Honua 0.12, the oldest first. A rollback
// has the layers that it undid, whether or not Git has reverted them (I39). Any refusal has those that the head, or a waiting
// deployment, still carries in the refused form. A refusal without layers is left out.
func (c *Versions) EarlierRefusals(state *fsm.State, env *fsm.Environment, head Version) (refusals []*pb.EarlierRefusalValue) {
	if !state.HasEarlierRefusals(env) {
		return nil
	}
	s := &refusalSearch{versions: c, state: state, env: env, changes: map[string][]*pb.LayerChangeValue{}}
	s.served, _ = s.version(env.Base().Digest) // if it cannot be read, every layer counts as changed
	upcoming := append(s.readable(waitingDigests(state, env)), head)
	s.addUndone()
	s.addWithdrawn(append(s.readable(env.Kept), upcoming...))
	s.addCarried(upcoming)
	for _, id := range slices.Sorted(maps.Keys(s.changes)) {
		refusal := DescribeRefusal(state, env, id)
		refusal.Changes = FitChanges(s.changes[id])
		refusals = append(refusals, refusal)
	}
	slices.SortStableFunc(refusals, func(a, b *pb.EarlierRefusalValue) int { return cmp.Compare(a.GetSinceMs(), b.GetSinceMs()) })
	return refusals
}

// refusalSearch finds the layers of an environment's earlier refusals.
type refusalSearch struct {
	versions *Versions
	state    *fsm.State
	env      *fsm.Environment
	served   Version
	// changes are the refused changes, by the id of the refused deployment.
	changes map[string][]*pb.LayerChangeValue
}

func (s *refusalSearch) version(digest string) (Version, error) {
	return s.versions.Stored(s.state, s.env.Name, digest)
}

// readable returns the versions with the given digests, apart from those that cannot be read.
func (s *refusalSearch) readable(digests []string) (versions []Version) {
	for _, digest := range digests {
		if version, err := s.version(digest); err == nil {
			versions = append(versions, version)
		}
	}
	return versions
}

func waitingDigests(state *fsm.State, env *fsm.Environment) (digests []string) {
	for _, id := range env.Waiting {
		digests = append(digests, state.Deployment(id).Digest)
	}
	return digests
}

// add records that a deployment's refusal covers the changes which a version makes to some layers. It records each layer once.
func (s *refusalSearch) add(id string, refused Version, names []string) {
	if len(names) == 0 {
		return
	}
	missing := map[string]bool{}
	for _, name := range names {
		missing[name] = true
	}
	for _, known := range s.changes[id] {
		delete(missing, known.GetName())
	}
	for _, change := range LayerChanges(s.served, refused) {
		if missing[change.GetName()] {
			s.changes[id] = append(s.changes[id], change)
		}
	}
}

// addAll records that the layers of a deployment's refusal are unknown.
func (s *refusalSearch) addAll(id string) {
	s.changes[id] = append(s.changes[id], &pb.LayerChangeValue{Name: fsm.AllLayers})
}

// addCarried adds the layers that one of the upcoming versions has as a refused version had them.
func (s *refusalSearch) addCarried(upcoming []Version) {
	for h := range s.state.Holds(s.env.Name) {
		if !h.LacksLayers() {
			continue
		}
		refused, err := s.version(h.Digest)
		if err != nil {
			continue
		}
		for _, next := range upcoming {
			s.add(h.DeploymentID, next, carriedParts(s.served, refused, next))
		}
	}
}

// HoldsReplaceAfterRollback reports whether the holds of earlier refusals can take over from Environment.AfterRollback, which
// their adoption clears. They cannot while they would release a deployment that waits for that reason, or drop its approvals.
func (c *Versions) HoldsReplaceAfterRollback(state *fsm.State, env *fsm.Environment, refusals []*pb.EarlierRefusalValue) bool {
	holds := fsm.EarlierHolds(refusals, state.Deployment)
	for _, d := range AwaitingAfterRollback(state, env) {
		changes := fsm.LayerChangesOf(c.StoredChanges(state, env.Name, env.Base().Digest, d.Digest))
		isHeld := slices.ContainsFunc(holds, func(h fsm.LayerHold) bool {
			return slices.ContainsFunc(changes, func(change fsm.LayerChange) bool { return h.Stops(change, d.Policy) })
		})
		if !isHeld || len(d.Approvals) > 0 || d.Overridden {
			return false
		}
	}
	return true
}

// AwaitingAfterRollback returns the waiting deployments that need approval because of Environment.AfterRollback.
func AwaitingAfterRollback(state *fsm.State, env *fsm.Environment) (waiting []*fsm.Deployment) {
	for _, id := range env.Waiting {
		if d := state.Deployment(id); env.AfterRollback && slices.Contains(d.ApprovalReasons, fsm.ReasonAfterRollback) {
			waiting = append(waiting, d)
		}
	}
	return waiting
}

// carriedParts returns the names of the parts in which the head has the definition, or one of the files, that a refused version
// would have changed.
func carriedParts(served, refused, head Version) (names []string) {
	now := served.parts()
	bad := refused.parts()
	newest := head.parts()
	for _, name := range changedParts(now, bad) {
		definition := bad[name].definition()
		badFiles := bad[name].changedFiles(now[name])
		sameDefinition := definition != now[name].definition() && definition == newest[name].definition()
		sameFile := slices.ContainsFunc(newest[name].changedFiles(now[name]), func(key string) bool { return slices.Contains(badFiles, key) })
		if sameDefinition || sameFile {
			names = append(names, name)
		}
	}
	return names
}

// DescribeRefusal returns what the history still says about the refusal of a deployment.
func DescribeRefusal(state *fsm.State, env *fsm.Environment, id string) *pb.EarlierRefusalValue {
	refusal := &pb.EarlierRefusalValue{DeploymentId: id, Reason: "rolled_back"}
	for h := range state.Holds(env.Name) {
		if h.DeploymentID == id {
			refusal.SinceMs = h.Since
		}
		if h.DeploymentID == id && h.IsRefusal() {
			refusal.Reason = h.Reason
		}
	}
	d := state.Deployment(id)
	if d == nil {
		return refusal
	}
	refusal.SinceMs = cmp.Or(refusal.GetSinceMs(), d.Updated)
	refusal.Message = d.Error
	if decision, found := strings.CutPrefix(d.Error, d.ReasonCode+" by "); found {
		refusal.Actor, refusal.Message, _ = strings.Cut(decision, ": ")
	} else if next := state.Activation(env.Name, d.Activation+1); next != nil && d.ReasonCode == "rolled_back" {
		refusal.Actor = next.Actor
	}
	return refusal
}
