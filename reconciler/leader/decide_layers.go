package leader

import (
	"maps"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// maxActivationBytes leaves room for the envelope of a command. It holds the fingerprints of about 23,000 layers.
const maxActivationBytes = 256 << 10

// addLayers adds the layers of an operation's version to its activation, so that the state knows when each last changed. If
// the version cannot be read or has too many layers, it is activated without times.
func addLayers(m *pb.Activate, versions *planning.Versions, state *fsm.State, env *fsm.Environment, op *fsm.Operation) {
	next, err := versions.Stored(state, env.Name, op.Digest)
	if err != nil || next.Model == nil {
		return
	}
	sameData := layersWithSameData(versions, state, env, op)
	for id, fingerprint := range versions.LayerFingerprints(next.Model) {
		layer := &pb.LayerValue{Fingerprint: fingerprint.Full}
		previous := fingerprint
		if active, ok := sameData[id]; ok && active.Definition == fingerprint.Definition {
			previous = active
		}
		if stored := previous.Stored(state.LayerTimes(env.Name)); stored != fingerprint.Full {
			layer.Equivalent = stored
		}
		m.Layers = append(m.Layers, layer)
	}
	if proto.Size(m) > maxActivationBytes {
		m.Layers = nil
	}
}

// layersWithSameData returns the active layers whose files a deployment replaces without changing any visible feature. A new
// time would tell readers that hidden rows have changed. A rollback has no comparison of features, so it has no such layers.
func layersWithSameData(versions *planning.Versions, state *fsm.State, env *fsm.Environment, op *fsm.Operation) map[string]planning.LayerFingerprint {
	d := state.Deployment(op.TargetID)
	if op.Kind != fsm.Deploy || d == nil || d.Base == nil || d.Base.Digest != activeDigest(env) {
		return nil
	}
	plan, err := plans.Decode(d.Plan)
	if err != nil {
		return nil
	}
	same := map[string]bool{}
	for _, line := range plan.Modified {
		if line.Kind == plans.KindLayer && line.Data != nil && line.Data.Invisible() {
			same[line.ID] = true
		}
	}
	if len(same) == 0 {
		return nil
	}
	active, err := versions.Stored(state, env.Name, d.Base.Digest)
	if err != nil || active.Model == nil {
		return nil
	}
	layers := maps.Collect(versions.LayerFingerprints(active.Model))
	maps.DeleteFunc(layers, func(id string, _ planning.LayerFingerprint) bool { return !same[id] })
	return layers
}

// changedRestrictions returns the restrictions that an operation lifts when it is activated, and those that it adds beside
// the ones of its version. If that version cannot be read, all stay.
func changedRestrictions(versions *planning.Versions, state *fsm.State, env *fsm.Environment, op *fsm.Operation) (lifted []byte, added []string) {
	stored := state.Restrictions(env.Name)
	if op.Kind != fsm.Deploy {
		replaced, added := versions.RollbackRestrictionChanges(state, env, op.Digest)
		if len(replaced) > 0 {
			lifted = state.LiftedRestrictions(env.Name, func(entry string) bool { return replaced[entry] })
		}
		return lifted, added
	}
	if len(stored) == 0 {
		return nil, nil
	}
	next, err := versions.Stored(state, env.Name, op.Digest)
	if err != nil || next.Model == nil {
		return nil, nil
	}
	active, _ := versions.Stored(state, env.Name, activeDigest(env)) // without it, only what is stored is carried on
	lifts, added := plans.DeploymentRestrictions(stored, active.Model, next.Model)
	return state.LiftedRestrictions(env.Name, lifts), added
}
