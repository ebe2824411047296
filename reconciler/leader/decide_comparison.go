package leader

import (
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/review"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// decideComparison records which layers stay private for the head on record (I40).
func decideComparison(in Inputs, env *fsm.Environment, d *Decisions) {
	isKnown := env.AwaitedPoll == 0 && env.LatestCommit != "" && env.LatestCommit == env.KnownHead()
	if !isKnown {
		return
	}
	if !in.State.FormatEnabled(format.Reviews) {
		decideComparisonInFormat13(in, env, d)
		return
	}
	if env.ComparedHead == in.State.HeadKey(env) || !hidesLayers(env) {
		return
	}
	m := &pb.CompareHead{Environment: env.Name, ExpectedSequence: env.Sequence, Head: in.State.HeadKey(env)}
	active, err := in.versions.Stored(in.State, env.Name, activeDigest(env))
	head, _ := in.versions.Stored(in.State, env.Name, env.LatestDigest)
	m.Invalid = err != nil || head.Model == nil // then no layer is published
	if !m.GetInvalid() {
		m.HiddenLayers = stillHidden(in, env, active.Model, head.Model)
	}
	d.propose("env/"+env.Name, &pb.Payload{Command: &pb.Payload_CompareHead{CompareHead: m}})
}

func hidesLayers(env *fsm.Environment) bool { return env.AwaitsHead || len(env.HiddenLayers) > 0 }

// decideConclusions stores the reviews that have changed, and the lists of refusals. It reports whether they are up to date.
func decideConclusions(in Inputs, env *fsm.Environment, d *Decisions) (current bool) {
	next := in.reviewer().Next(env)
	if next != nil {
		d.propose("env/"+env.Name, next)
	}
	return next == nil
}

func (in *Inputs) reviewer() review.Reader { return review.NewReader(in.State, in.versions) }
