package leader

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"google.golang.org/protobuf/proto"
)

// decideComparison compares the head on record with the active version and the waiting ones, if anything depends on that. It
// comes before any other decision about the environment, so that no deployment begins unchecked.
func decideComparison(in Inputs, env *fsm.Environment, d *Decisions) {
	isKnown := env.AwaitedPoll == 0 && env.LatestCommit != "" && env.LatestCommit == env.KnownHead()
	if !isKnown || env.ComparedHead == in.State.HeadKey(env) || !dependsOnHead(in.State, env) {
		return
	}
	m := &pb.CompareHead{Environment: env.Name, ExpectedSequence: env.Sequence, Head: in.State.HeadKey(env)}
	m.Corrections = corrections(in.versions, in.State, env, env.LatestCommit, env.LatestDigest)
	active, err := in.versions.Stored(in.State, env.Name, activeDigest(env))
	head, _ := in.versions.Stored(in.State, env.Name, env.LatestDigest)
	m.Invalid = err != nil || head.Model == nil
	if !m.GetInvalid() {
		m.HiddenLayers = stillHidden(in.State, env, active.Model, head.Model)
		m.Changes = planning.FitChanges(planning.LayerChanges(active, head))
		m.EarlierRefusals = in.versions.EarlierRefusals(in.State, env, head)
	}
	if proto.Size(m) > maxActivationBytes && len(m.GetEarlierRefusals()) > 0 {
		m.EarlierRefusals = m.GetEarlierRefusals()[len(m.GetEarlierRefusals())-1:]
		m.EarlierRefusals[0].Changes = []*pb.LayerChangeValue{{Name: fsm.AllLayers}}
	}
	d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_CompareHead{CompareHead: m}})
}

// dependsOnHead reports whether a comparison with the head could change anything.
func dependsOnHead(state *fsm.State, env *fsm.Environment) bool {
	mayBeCorrected := slices.ContainsFunc(env.Waiting, func(id string) bool {
		d := state.Deployment(id)
		return d.Digest != env.LatestDigest || d.Corrected != ""
	})
	hides := env.AwaitsHead || len(env.HiddenLayers) > 0
	return mayBeCorrected || hides || len(env.LayerHolds) > 0 || state.HasEarlierRefusals(env)
}
