package check

import (
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/history"
	"github.com/honua-io/honua-gitops/test/chaos/plan"
)

// Each deployment here ends at index 50, between the seconds 30 and 33.
func TestWhatMayFailAValidCommit(t *testing.T) {
	fault := func(kind plan.Kind, from, to time.Duration) history.Applied {
		return history.Applied{Fault: plan.Fault{Kind: kind}, Done: true, From: from * time.Second, To: to * time.Second}
	}
	failedRollback := func(message string, problems ...string) fsm.Deployment {
		return fsm.Deployment{ReasonCode: "rollback_failed", Error: "the rollback failed: " + message, Problems: problems}
	}
	const noAnswer = "no answer at the deadline from node1"
	const noMajority = "no majority of the voters staged it before the deadline"
	for _, test := range []struct {
		name       string
		deployment fsm.Deployment
		fault      history.Applied
		ok         bool
	}{
		{"completed", fsm.Deployment{}, fault(plan.Child, 30, 31), true},
		{"rejected by a client", fsm.Deployment{ReasonCode: "rejected"}, history.Applied{}, true},
		{"rolled back by a client", fsm.Deployment{ReasonCode: "rolled_back"}, history.Applied{}, true},
		{"rolled back after its verification", fsm.Deployment{ReasonCode: "rolled_back", Problems: []string{"no"}}, history.Applied{}, false},
		{"invalid", fsm.Deployment{ReasonCode: "validation_failed", Commit: "broken", Environment: "staging"}, history.Applied{}, true},
		{"invalid elsewhere", fsm.Deployment{ReasonCode: "validation_failed", Commit: "broken", Environment: "production"}, history.Applied{}, false},
		{"a killed child", fsm.Deployment{ReasonCode: "staging_rejected"}, fault(plan.Child, 30, 31), false},
		{"a throttled node", fsm.Deployment{ReasonCode: "staging_timeout"}, fault(plan.Throttle, 25, 35), false},
		{"a frozen node", fsm.Deployment{ReasonCode: "staging_timeout"}, fault(plan.Pause, 25, 29), true},
		{"a frozen node does not reject", fsm.Deployment{ReasonCode: "staging_rejected"}, fault(plan.Pause, 25, 35), false},
		{"a broken disk", fsm.Deployment{ReasonCode: "staging_rejected"}, fault(plan.Disk, 29, 32), true},
		{"a broken disk long before", fsm.Deployment{ReasonCode: "staging_rejected"}, fault(plan.Disk, 10, 14), false},
		{"a broken disk afterwards", fsm.Deployment{ReasonCode: "staging_rejected"}, fault(plan.Disk, 34, 36), false},
		{"a rollback times out during a restart", failedRollback(noAnswer), fault(plan.Restart, 29, 32), true},
		{"a rollback loses its majority", failedRollback(noMajority), fault(plan.Kill, 29, 32), true},
		{"a rollback times out without a fault", failedRollback(noAnswer), history.Applied{}, false},
		{"a rollback times out on a throttled node", failedRollback(noAnswer), fault(plan.Throttle, 25, 35), false},
		{"a rollback is rejected during a restart", failedRollback("node1: no"), fault(plan.Restart, 29, 32), false},
		{"a rollback times out after a failed verification", failedRollback(noAnswer, "no"), fault(plan.Restart, 29, 32), false},
	} {
		e := &Evidence{
			Round: history.Round{Length: time.Minute, Broken: map[string]string{"broken": "staging"}},
			Calls: []history.Call{
				at(30, 31, history.Call{Kind: history.ReadEnvironment, AppliedIndex: 49}),
				at(32, 33, history.Call{Kind: history.ReadEnvironment, AppliedIndex: 50}),
			},
			Faults: []history.Applied{test.fault},
		}
		v := &Verdict{}
		v.goodCommit(e, &test.deployment, 50)
		if (len(v.Findings) == 0) != test.ok {
			t.Errorf("%s: %v", test.name, v.Findings)
		}
	}
}
