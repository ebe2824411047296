package check

import (
	"slices"

	"github.com/honua-io/honua-gitops/fsm"
)

// goodCommits checks that a valid commit fails only because a client decided so, or because of faults that excuse it.
func goodCommits(v *Verdict, e *Evidence) {
	state := e.State()
	ended := map[string]uint64{} // the Raft index of the last change of each deployment
	for r := range state.Audit(0) {
		ended[r.Object] = r.Index
	}
	for _, environment := range e.Round.Environments {
		for d := range state.Deployments(environment.Name) {
			if slices.ContainsFunc(d.Participants, func(p fsm.Participant) bool { return p.Lagging }) {
				v.Skipped++
			}
			v.goodCommit(e, d, ended[d.ID])
		}
	}
}

// goodCommit checks one deployment, which ended at a Raft index.
func (v *Verdict) goodCommit(e *Evidence, d *fsm.Deployment, index uint64) {
	// If a client's rollback failed, the check of rollbacks judges that.
	byClient := slices.Contains([]string{"rejected", "cancelled", "rolled_back", reasonRollbackFailed}, d.ReasonCode) && len(d.Problems) == 0
	broken, ok := e.Round.Broken[d.Commit]
	invalid := ok && broken == d.Environment
	f := failure{code: d.ReasonCode, message: d.Error, index: index}
	switch {
	case d.ReasonCode == "", byClient, invalid:
	case e.excuses(f), e.excusesRejection(f):
		v.ExcusedCommits++
	default:
		v.fail("good commit", "%s of the valid commit %.8s failed with %s: %s", d.ID, d.Commit, d.ReasonCode, d.Error)
	}
}

// deployedOnce checks that only a rollback activates a deployment again. No client retries one in a round, and the branch
// never returns to a commit.
func deployedOnce(v *Verdict, e *Evidence) {
	for _, environment := range e.Round.Environments {
		first := map[string]uint64{}
		for _, a := range activations(e.State(), environment.Name) {
			if a.Kind != fsm.Deploy {
				continue
			}
			if index, ok := first[a.Commit]; ok {
				v.fail("I12", "activations %d and %d of %s both deployed commit %.8s", index, a.Index, environment.Name, a.Commit)
			}
			first[a.Commit] = a.Index
		}
	}
}
