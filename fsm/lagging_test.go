package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I22: at the deadline of staging, a node that still makes progress is skipped. Silence and rejections fail the deployment.
func TestLaggingNodeIsSkippedAtTheDeadline(t *testing.T) {
	const never = -1
	for name, test := range map[string]struct {
		format uint32
		staged []string
		// lastReport is when c reported last, in percent of the timeout.
		lastReport int64
		rejects    bool
		reason     string
	}{
		"still importing":        {format: fsm.FifthFormat, staged: []string{"a", "b"}, lastReport: 90},
		"silent for a timeout":   {format: fsm.FifthFormat, staged: []string{"a", "b"}, reason: "staging_timeout"},
		"never reported":         {format: fsm.FifthFormat, staged: []string{"a", "b"}, lastReport: never, reason: "staging_timeout"},
		"rejects at last":        {format: fsm.FifthFormat, staged: []string{"a", "b"}, lastReport: 90, rejects: true, reason: "staging_rejected"},
		"no majority has staged": {format: fsm.FifthFormat, staged: []string{"a"}, lastReport: 90, reason: "staging_timeout"},
		"before format 5":        {format: fsm.FourthFormat, staged: []string{"a", "b"}, lastReport: 90, reason: "staging_timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			l := storeLab(t, 100)
			if test.format == fsm.FifthFormat {
				l.raise(test.format)
			}
			id := l.commit("production", "c1")
			l.ok(l.begin("production", id))
			l.answerStaging(test.staged)
			if test.lastReport != never {
				l.advance((l.env("production").Operation.Deadline - l.now) * test.lastReport / 100)
				l.ok(l.lead(&pb.RecordProgress{NodeId: "c", Incarnation: "c1", Environment: "production", Operation: l.operation("production"), Step: fsm.StepImport}))
			}
			l.advance(l.env("production").Operation.Deadline - l.now)
			late := &pb.RecordStaging{Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"), Deadline: true}
			if test.rejects {
				late.Answers = []*pb.AnswerValue{{NodeId: "c", Incarnation: "c1", Problems: []string{"no such table"}}}
			}
			l.ok(l.lead(late))
			if got := l.deployment(id).ReasonCode; got != test.reason {
				t.Fatalf("the reason is %q, want %q", got, test.reason)
			}
			if test.reason != "" {
				return
			}
			op := l.env("production").Operation
			if op.Participants[0].Lagging || !op.Participants[2].Lagging || op.Deadline <= l.now {
				t.Errorf("the operation is %+v", op)
			}
			l.ok(l.activate("production"))
		})
	}
}
