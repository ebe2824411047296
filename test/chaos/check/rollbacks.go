package check

import (
	"slices"
	"strings"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/history"
)

// rollbacks checks that every accepted rollback activated its target and completed, unless faults excuse its failure.
// It reads the audit log, because a failed rollback leaves no trace on a completed deployment. The check of I3 shows that
// each acknowledged request is in that log, and that of I1 that the nodes followed the activations.
func rollbacks(v *Verdict, e *Evidence) {
	state := e.State()
	audit := slices.Collect(state.Audit(0))
	for i, r := range audit {
		if r.Action == primary[history.Rollback] {
			outcome := state.RollbackOutcome(state.Environment(r.Environment), r.Index)
			v.rollback(e, r, endOfStaging(r, audit[i+1:]), outcome)
		}
	}
}

// rollback judges one request by the record that ended its staging, and by its outcome. Both may be nil.
func (v *Verdict) rollback(e *Evidence, request, end *fsm.AuditRecord, outcome *fsm.Outcome) {
	v.Rollbacks++
	var problem string
	switch {
	case end == nil || outcome == nil:
		problem = "neither completed nor failed"
	case isRollbackFailure(end):
		if e.excuses(failure{code: stagingCode(end), message: end.Detail, index: end.Index}) {
			v.ExcusedRollbacks++
			return
		}
		problem = "failed: " + end.Detail
	case end.Reason != fsm.Rollback.String() || request.Detail != "to="+end.Object:
		problem = "was followed by another activation, that of " + end.Object
	case !outcome.OK:
		problem = "failed after its activation: " + outcome.Message
	default:
		return
	}
	v.fail("rollback", "the rollback of %s was accepted at index %d, and %s", request.Object, request.Index, problem)
}

// endOfStaging returns the first activation or failed rollback in the environment of a request. It returns nil if there
// is none before the next request.
func endOfStaging(request *fsm.AuditRecord, later []*fsm.AuditRecord) *fsm.AuditRecord {
	for _, r := range later {
		switch {
		case r.Environment != request.Environment:
		case r.Action == request.Action:
			return nil
		case r.Action == "environment.activate", isRollbackFailure(r):
			return r
		}
	}
	return nil
}

// reasonRollbackFailed is the reason code of a deployment whose verification was interrupted by a rollback that then failed.
const reasonRollbackFailed = "rollback_failed"

func isRollbackFailure(r *fsm.AuditRecord) bool {
	return r.Action == "deployment.rollback_failed" || (r.Action == "deployment.failed" && r.Reason == reasonRollbackFailed)
}

// stagingCode returns why a rollback could not be staged. With reasonRollbackFailed, only the message tells.
func stagingCode(r *fsm.AuditRecord) string {
	switch {
	case r.Reason != reasonRollbackFailed:
		return r.Reason
	case strings.HasPrefix(r.Detail, "the rollback failed: no answer at the deadline"):
		return "staging_timeout"
	case strings.HasPrefix(r.Detail, "the rollback failed: no majority of the voters"):
		return "no_majority"
	default:
		return "staging_rejected"
	}
}
