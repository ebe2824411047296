package planning

import (
	"cmp"
	"maps"
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// EarlierRefusals returns the refusals that were recorded without their layers, as by Honua 0.12, the oldest first. Each has the
// layers that a version still carries in the refused form, and is left out if there are none.
func (c *Versions) EarlierRefusals(state *fsm.State, env *fsm.Environment, head Version) (refusals []*pb.EarlierRefusalValue) {
	if !state.HasEarlierRefusals(env) {
		return nil
	}
	served, _ := c.Stored(state, env.Name, env.Base().Digest) // if it cannot be read, every layer counts as changed
	carried := carriedRollbacks(env, served, head)
	for h := range state.Holds(env.Name) {
		if refused, err := c.Stored(state, env.Name, h.Digest); err == nil && h.LacksLayers() {
			carried[h.DeploymentID] = append(carried[h.DeploymentID], carriedParts(served, refused, head)...)
		}
	}
	changes := LayerChanges(served, head)
	for _, id := range slices.Sorted(maps.Keys(carried)) {
		refusal := describeRefusal(state, env, id)
		refusal.Changes = FitChanges(slices.DeleteFunc(slices.Clone(changes), func(change *pb.LayerChangeValue) bool {
			return !slices.Contains(carried[id], change.GetName())
		}))
		if len(refusal.GetChanges()) > 0 {
			refusals = append(refusals, refusal)
		}
	}
	slices.SortStableFunc(refusals, func(a, b *pb.EarlierRefusalValue) int { return cmp.Compare(a.GetSinceMs(), b.GetSinceMs()) })
	return refusals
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

// carriedRollbacks returns, by the deployment that was rolled back, the layers of the head whose digests format 12 has recorded.
func carriedRollbacks(env *fsm.Environment, served, head Version) map[string][]string {
	rolledBack := maps.Collect(env.RolledBackLayers())
	now := served.parts()
	carried := map[string][]string{}
	for name, p := range head.parts() {
		before := now[name].format12Digests(name)
		for i, digest := range p.format12Digests(name) {
			if id := rolledBack[digest]; id != "" && digest != before[i] {
				carried[id] = append(carried[id], name)
			}
		}
	}
	return carried
}

// describeRefusal returns what the history still says about the refusal of a deployment.
func describeRefusal(state *fsm.State, env *fsm.Environment, id string) *pb.EarlierRefusalValue {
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
