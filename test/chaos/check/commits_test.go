package check

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/test/chaos/schedule"
)

func TestWhatMayFailAValidCommit(t *testing.T) {
	e := roundWith(fault(schedule.Pause, 29, 32, "node1"), fault(schedule.Disk, 29, 32, "node1"))
	e.Round.Broken = map[string]string{"broken": "staging"}
	problems := []string{"node1: verification failed"}
	for name, test := range map[string]struct {
		deployment        fsm.Deployment
		findings, excused int
	}{
		"completed":                    {fsm.Deployment{}, 0, 0},
		"rejected by a client":         {fsm.Deployment{ReasonCode: "rejected"}, 0, 0},
		"rolled back by a client":      {fsm.Deployment{ReasonCode: "rolled_back"}, 0, 0},
		"rolled back automatically":    {fsm.Deployment{ReasonCode: "rolled_back", Problems: problems}, 1, 0},
		"a client's rollback failed":   {fsm.Deployment{ReasonCode: "rollback_failed"}, 0, 0},
		"an automatic rollback failed": {fsm.Deployment{ReasonCode: "rollback_failed", Error: node1Silent, Problems: problems}, 1, 0},
		"invalid":                      {fsm.Deployment{ReasonCode: "validation_failed", Commit: "broken", Environment: "staging"}, 0, 0},
		"invalid elsewhere":            {fsm.Deployment{ReasonCode: "validation_failed", Commit: "broken", Environment: "production"}, 1, 0},
		"the frozen node is silent":    {fsm.Deployment{ReasonCode: "staging_timeout", Error: node1Silent}, 1, 0},
		"the broken disk rejects it":   {fsm.Deployment{ReasonCode: "staging_rejected", Error: "node1: input/output error"}, 0, 1},
		"another node is silent":       {fsm.Deployment{ReasonCode: "staging_timeout", Error: "no answer at the deadline from node2"}, 1, 0},
	} {
		v := &Verdict{}
		v.goodCommit(e, &test.deployment, failureIndex)
		if len(v.Findings) != test.findings || v.ExcusedCommits != test.excused {
			t.Errorf("%s: %d excused, findings %v", name, v.ExcusedCommits, v.Findings)
		}
	}
}
