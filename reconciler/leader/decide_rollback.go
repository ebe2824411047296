package leader

import (
	"bytes"
	"slices"

	"google.golang.org/protobuf/proto"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	"github.com/honua-io/honua-gitops/internal/model/dialects"
	"github.com/honua-io/honua-gitops/internal/parser"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// addPolicyComparison adds to the activation of a manual rollback what becomes of the policy (I24).
func addPolicyComparison(m *pb.Activate, state *fsm.State, env *fsm.Environment, op *fsm.Operation) {
	target := state.Deployment(op.TargetID)
	if op.Kind != fsm.Rollback || target == nil || op.Automatic {
		return
	}
	after := planning.PolicyAfterRollback(state, target)
	m.PolicyComparison = &pb.PolicyComparison{
		CurrentDigest: fsm.PolicyInForce(state, env.Name).Digest(),
		TargetDigest:  state.VersionPolicy(target).Digest(),
		Restore:       after.Restore,
	}
	if after.Stricter != nil {
		m.PolicyComparison.Stricter, _ = after.Stricter.Value() // if it fails, the current policy stays
	}
}

// addUndoneLayers adds to the activation of a rollback the waiting deployments that have the target's files. Format 13 also
// needs the layers that it takes from readers.
func addUndoneLayers(m *pb.Activate, versions *planning.Versions, state *fsm.State, env *fsm.Environment, op *fsm.Operation) {
	if op.Kind != fsm.Rollback {
		return
	}
	for _, id := range env.Waiting {
		if haveSameFiles(state, op.Digest, state.Deployment(id).Digest) {
			m.SameFiles = append(m.SameFiles, id)
		}
	}
	if state.FormatEnabled(format.Reviews) { // the state records the refusal itself, and its layers follow
		return
	}
	m.Undone = versions.StoredChanges(state, env.Name, op.Digest, activeDigest(env))
	if proto.Size(m) > maxActivationBytes { // nothing may stop a rollback
		m.Undone = []*pb.LayerChangeValue{{Name: fsm.AllLayers}}
	}
}

// haveSameFiles reports whether a waiting version differs from a rollback's target in nothing but its dialect, as a revert
// does after an upgrade.
func haveSameFiles(state *fsm.State, target, waiting string) bool {
	var both []planning.StoredVersion
	for _, digest := range []string{target, waiting} {
		stored := state.Version(digest)
		if stored == nil {
			return false
		}
		unpacked, err := planning.UnpackVersion(stored.Compressed, stored.RawSize)
		if err != nil {
			return false
		}
		both = append(both, unpacked)
	}
	a := both[0]
	b := both[1]
	sameFile := func(x, y parser.File) bool { return x.Path == y.Path && bytes.Equal(x.Content, y.Content) }
	obeysAccess := a.Dialect >= dialects.PrivateLayers // earlier dialects publish what the files hide
	return obeysAccess && slices.EqualFunc(a.Files, b.Files, sameFile) && slices.Equal(a.Data, b.Data) && bytes.Equal(a.Policy, b.Policy)
}
