package review

import (
	"cmp"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/change/planning"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Reader gathers facts from one state.
type Reader struct {
	state    *fsm.State
	versions *planning.Versions
	// created is the command that the leader is about to propose, or nil. Its commit counts as the head of its environment.
	created *pb.CreateDeployment
}

// NewReader returns a reader of a state. versions may be nil, which is slower.
func NewReader(state *fsm.State, versions *planning.Versions) Reader {
	return Reader{state: state, versions: versions}
}

// Review returns the review of a deployment that waits, or of a draft.
func (r Reader) Review(d *fsm.Deployment) *fsm.Review { return Review(r.facts(d), d) }

func (r Reader) facts(d *fsm.Deployment) Facts {
	env := r.state.Environment(d.Environment)
	facts := Facts{Refusals: r.refusalsOf(env, false), Correction: r.correction(env, d), Tests: Tests(r.state, d)}
	for upstream := range r.state.Chain(d) {
		facts.Refusals = append(facts.Refusals, r.refusalsOf(upstream, true)...)
	}
	if len(facts.Refusals) > 0 {
		changes, err := r.versions.Changes(r.state, env.Name, env.Base().Digest, d.Digest)
		facts.Changes = changes
		facts.ChangesUnknown = err != nil
	}
	return facts
}

// head returns the newest commit whose files are known, and the digest of its version.
func (r Reader) head(env *fsm.Environment) (commit, digest string) {
	if r.created.GetEnvironment() == env.Name {
		return r.created.GetCommit(), r.created.GetDigest()
	}
	return env.NewestRead()
}

// correction compares a deployment with the head. Nobody can tell what a head without a version does.
func (r Reader) correction(env *fsm.Environment, d *fsm.Deployment) planning.Correction {
	commit, digest := r.head(env)
	if commit == "" || digest == d.Digest {
		return planning.Correction{}
	}
	correction, err := r.versions.Correction(r.state, d, digest)
	if err != nil {
		return planning.Correction{Digest: planning.Digest(cmp.Or(digest, commit)), Summary: "is invalid, and may be meant to correct this one"}
	}
	return correction
}

// refusalsOf returns the refusals of an environment, for its own deployments or for those behind it.
func (r Reader) refusalsOf(env *fsm.Environment, upstream bool) (refusals []Refusal) {
	for _, refused := range r.RefusedVersions(env) {
		refusal := Refusal{RefusedVersion: refused, Upstream: upstream}
		refusal.MayBeReplaced = !fsm.PolicyInForce(r.state, env.Name).ApproveAfterRollback
		if upstream {
			refusal.Dormant = r.dormant(env, refused)
		}
		refusals = append(refusals, refusal)
	}
	return refusals
}
