package check

import (
	"slices"
	"strings"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/plan"
)

// goodCommits checks that a valid commit fails only because a client decided so, or because of a fault that may fail it. A
// killed child and a throttled node never may.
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
	byClient := slices.Contains([]string{"rejected", "cancelled", "rolled_back"}, d.ReasonCode) && len(d.Problems) == 0
	broken, ok := e.Round.Broken[d.Commit]
	invalid := ok && broken == d.Environment
	switch {
	case d.ReasonCode == "", byClient, invalid:
	case e.faultBefore(index, causesOf(underlyingCode(d))):
		v.Excused++
	default:
		v.fail("good commit", "%s of the valid commit %.8s failed with %s: %s", d.ID, d.Commit, d.ReasonCode, d.Error)
	}
}

// underlyingCode returns the reason code by which a failure is judged. All failed rollbacks share one code, so the error
// message is needed to tell whether a client's rollback timed out.
func underlyingCode(d *fsm.Deployment) string {
	failedVerification := len(d.Problems) > 0
	switch {
	case d.ReasonCode != "rollback_failed", failedVerification:
		return d.ReasonCode
	case strings.HasPrefix(d.Error, "the rollback failed: no answer at the deadline"):
		return "staging_timeout"
	case strings.HasPrefix(d.Error, "the rollback failed: no majority of the voters"):
		return "no_majority"
	default:
		return d.ReasonCode
	}
}

// causesOf returns the kinds of faults that may fail a valid commit with a reason code.
func causesOf(code string) []plan.Kind {
	switch code {
	case "staging_timeout", "no_majority": // voters were silent, or the leader's clock jumped past the deadline
		return []plan.Kind{
			plan.Kill, plan.Leader, plan.Pause, plan.Restart, plan.Partition, plan.Loss, plan.Delay, plan.Disk, plan.Power,
			plan.Clock, plan.Window, plan.Transfer,
		}
	case "approval_timeout":
		return []plan.Kind{plan.Clock}
	case fsm.ReasonNoRoom, "staging_rejected": // a voter could not store the version
		return []plan.Kind{plan.Disk}
	default:
		return nil
	}
}

// aftermath is how long after its end a fault may still fail a deployment.
const aftermath = 5 * time.Second

// faultBefore reports whether a fault of one of the kinds was under way when a Raft entry was written, or shortly before. The
// calls of the clients tell when that was, because the nodes' clocks may be wrong.
func (e *Evidence) faultBefore(index uint64, kinds []plan.Kind) bool {
	earliest, latest := time.Duration(0), e.Round.Length
	for _, c := range e.Calls {
		switch {
		case c.Outcome != history.OK || c.AppliedIndex == 0:
		case c.AppliedIndex >= index:
			latest = min(latest, c.Returned)
		case c.Read():
			earliest = max(earliest, c.Called)
		}
	}
	return slices.ContainsFunc(e.Faults, func(f history.Applied) bool {
		return f.Done && slices.Contains(kinds, f.Kind) && f.From <= latest && f.To+aftermath >= earliest
	})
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
