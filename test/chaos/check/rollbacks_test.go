package check

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
)

func TestAcceptedRollbackCompletesOrIsExcused(t *testing.T) {
	type audit = []*fsm.AuditRecord
	record := func(action, object, reason, detail string) *fsm.AuditRecord {
		return &fsm.AuditRecord{Index: failureIndex, Environment: "staging", Action: action, Object: object, Reason: reason, Detail: detail}
	}
	timeout := func(message string) audit {
		return audit{record("deployment.rollback_failed", "bad", "staging_timeout", message)}
	}
	whileVerifying := func(message string) audit {
		return audit{record("deployment.failed", "bad", "rollback_failed", "the rollback failed: "+message)}
	}
	request := record("environment.rollback", "bad", "", "to=good")
	activation := record("environment.activate", "good", fsm.Rollback.String(), "")
	elsewhere := &fsm.AuditRecord{Environment: "production", Action: "environment.activate"}
	invalidCommit := record("deployment.failed", "next", "validation_failed", "")
	completed := &fsm.Outcome{OK: true}
	failed := &fsm.Outcome{}
	e := roundWith(fault(schedule.Restart, 29, 32, "node1", "node2"), fault(schedule.Disk, 29, 32, "node1"))
	for name, test := range map[string]struct {
		later             audit
		outcome           *fsm.Outcome
		findings, excused int
	}{
		"completed":                       {audit{elsewhere, invalidCommit, activation}, completed, 0, 0},
		"dropped":                         {nil, nil, 1, 0},
		"completed without an activation": {nil, completed, 1, 0},
		"only the next one was activated": {audit{request, activation}, completed, 1, 0},
		"another target":                  {audit{record("environment.activate", "older", fsm.Rollback.String(), "")}, completed, 1, 0},
		"replaced by a deployment":        {audit{record("environment.activate", "good", fsm.Deploy.String(), "")}, completed, 1, 0},
		"never verified":                  {audit{activation}, nil, 1, 0},
		"failed its verification":         {audit{activation}, failed, 1, 0},
		"a majority was restarted":        {timeout(node1Silent), failed, 0, 1},
		"one broken disk rejects it":      {audit{record("deployment.rollback_failed", "bad", "staging_rejected", "node1: no")}, failed, 1, 0},
		"a timeout during verification":   {whileVerifying(node1Silent), failed, 0, 1},
		"a rejection during verification": {whileVerifying("node1: no"), failed, 1, 0},
	} {
		v := &Verdict{}
		v.rollback(e, request, endOfStaging(request, test.later), test.outcome)
		if v.Rollbacks != 1 || len(v.Findings) != test.findings || v.ExcusedRollbacks != test.excused {
			t.Errorf("%s: %d of %d excused, findings %v", name, v.ExcusedRollbacks, v.Rollbacks, v.Findings)
		}
	}
}
