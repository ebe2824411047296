package leader

import (
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decideComparisonInFormat13 compares the head on record with the active version and the waiting ones, if anything depends on that.
func decideComparisonInFormat13(in Inputs, env *fsm.Environment, d *Decisions) {
	isCompared := env.ComparedHead == in.State.HeadKey(env)
	if (isCompared && !mayAdoptRefusals(in.State, env)) || !dependsOnHead(in.State, env) {
		return
	}
	m := compareHead(in, env)
	if isCompared && m.GetInvalid() {
		return
	}
	d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_CompareHead{CompareHead: m}})
}

// mayAdoptRefusals reports whether refusals from before format 13 can now be converted to holds. The conversion is
// postponed while a deployment awaits approval because of an earlier rollback.
func mayAdoptRefusals(state *fsm.State, env *fsm.Environment) bool {
	return state.HasEarlierRefusals(env) && state.Version(env.LatestDigest) != nil && len(planning.AwaitingAfterRollback(state, env)) == 0
}

// compareHead returns what follows from the head on record. If the result is Invalid, only its corrections count: no hold
// becomes dormant, no layer is published, and earlier refusals stay as they are.
func compareHead(in Inputs, env *fsm.Environment) *pb.CompareHead {
	m := &pb.CompareHead{Environment: env.Name, ExpectedSequence: env.Sequence, Head: in.State.HeadKey(env), Invalid: true}
	m.Corrections = corrections(in.versions, in.State, env, env.LatestCommit, env.LatestDigest)
	active, err := in.versions.Stored(in.State, env.Name, activeDigest(env))
	head, _ := in.versions.Stored(in.State, env.Name, env.LatestDigest)
	if err != nil || head.Model == nil {
		return m
	}
	refusals := in.versions.EarlierRefusals(in.State, env, head)
	if !in.versions.HoldsReplaceAfterRollback(in.State, env, refusals) { // no upgrade starts a deployment (I5)
		return m
	}
	m.Invalid = false
	m.HiddenLayers = stillHidden(in, env, active.Model, head.Model)
	m.Changes = planning.FitChanges(planning.LayerChanges(active, head))
	m.EarlierRefusals = refusals
	if proto.Size(m) > maxActivationBytes && len(refusals) > 0 {
		m.EarlierRefusals = refusals[len(refusals)-1:]
		m.EarlierRefusals[0].Changes = []*pb.LayerChangeValue{{Name: fsm.AllLayers}}
	}
	return m
}

// dependsOnHead reports whether a comparison with the head could change anything.
func dependsOnHead(state *fsm.State, env *fsm.Environment) bool {
	mayBeCorrected := slices.ContainsFunc(env.Waiting, func(id string) bool {
		d := state.Deployment(id)
		return d.Digest != env.LatestDigest || d.Corrected != ""
	})
	return mayBeCorrected || hidesLayers(env) || len(env.LayerHolds) > 0 || state.HasEarlierRefusals(env)
}
