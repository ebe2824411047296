package leader

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/change/plans"
	"github.com/honua-io/honua-gitops/internal/model"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func (in *Inputs) goingBack(env *fsm.Environment) planning.GoingBack {
	return planning.GoingBack{State: in.State, Environment: env, Versions: in.versions, Files: in.FileColumns}
}

// addWithheld adds to the activation of a rollback what readers cannot see now (I40). Format 13 trusts a manual rollback.
func addWithheld(m *pb.Activate, in Inputs, env *fsm.Environment, op *fsm.Operation) {
	isGuarded := op.Automatic || in.State.FormatEnabled(format.GoingBack)
	if op.Kind != fsm.Rollback || op.Republish || !isGuarded {
		return
	}
	m.HiddenLayers = []string{fsm.AllLayers}
	if target, err := in.versions.Stored(in.State, env.Name, op.Digest); err == nil {
		m.HiddenLayers = planning.EncodeWithheld(in.goingBack(env).To(target.Model))
	}
}

// stillHidden returns what stays withheld for a valid head. In a new cluster, the first head stands for what readers could see.
// A head that people have refused neither hides nor publishes anything.
func stillHidden(in Inputs, env *fsm.Environment, active, head *model.Model) []string {
	if in.State.Hold(env.Name, env.LatestDigest).IsRefusal() {
		return env.HiddenLayers
	}
	refused := in.reviewer().RefusedLayers(env, env.LatestDigest)
	isRefused := func(layer string) bool { return refused[layer] || refused[fsm.AllLayers] }
	byHead := in.goingBack(env).Compare(active, head)
	withheld := planning.WithheldIn(env)
	if slices.Contains(env.HiddenLayers, fsm.AllLayers) {
		withheld = nil
		for layer := range model.OrEmpty(active).Layers() {
			withheld = append(withheld, plans.Withheld{Layer: model.Fold(layer.ID)})
		}
	}
	remaining := planning.StillWithheld(withheld, byHead, isRefused)
	if env.AwaitsHead {
		remaining = append(remaining, byHead...)
	}
	return planning.EncodeWithheld(remaining)
}
