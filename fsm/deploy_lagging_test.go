package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I22: at the deadline of staging, a node that still makes progress is skipped. Silence and rejections fail the deployment.
func TestReplayLaggingNodeIsSkippedAtTheDeadline(t *testing.T) {
	const never = -1
	for name, test := range map[string]struct {
		format uint32
		staged []string
		// lastReport is when c reported last, in percent of the timeout.
		lastReport int64
		rejects    bool
		reason     string
	}{
		"still importing":        {format: fifthFormat, staged: []string{"a", "b"}, lastReport: 90},
		"silent for a timeout":   {format: fifthFormat, staged: []string{"a", "b"}, reason: "staging_timeout"},
		"never reported":         {format: fifthFormat, staged: []string{"a", "b"}, lastReport: never, reason: "staging_timeout"},
		"rejects at last":        {format: fifthFormat, staged: []string{"a", "b"}, lastReport: 90, rejects: true, reason: "staging_rejected"},
		"no majority has staged": {format: fifthFormat, staged: []string{"a"}, lastReport: 90, reason: "staging_timeout"},
		"before format 5":        {format: fourthFormat, staged: []string{"a", "b"}, lastReport: 90, reason: "staging_timeout"},
	} {
		t.Run(name, func(t *testing.T) {
			l := storeLab(t, 100)
			if test.format == fifthFormat {
				l.raise(test.format)
			}
			id := l.commit("production", "c1")
			l.ok(l.begin("production", id))
			l.respondToStaging(test.staged)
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

// I22: a voter that was skipped delays no further deployment, unless the majority needs it.
func TestReplaySkippedVoterIsSkippedAgain(t *testing.T) {
	for name, test := range map[string]struct {
		format          uint32
		staged, lagging []string
		skipped         bool
	}{
		"still lagging":         {sixthFormat, []string{"a", "b"}, []string{"c"}, true},
		"caught up":             {sixthFormat, []string{"a", "b"}, nil, false},
		"needed for a majority": {sixthFormat, []string{"a"}, []string{"c"}, false},
		"never skipped":         {sixthFormat, []string{"a", "c"}, []string{"b"}, false},
		"staged in time":        {sixthFormat, []string{"a", "b", "c"}, []string{"c"}, false},
		"before format 6":       {fifthFormat, []string{"a", "b"}, []string{"c"}, false},
	} {
		t.Run(name, func(t *testing.T) {
			l := storeLab(t, 100)
			l.raise(test.format)
			l.ok(l.begin("production", l.commit("production", "c1")))
			l.respondToStaging(threeVoters(), "c")
			l.ok(l.activate("production"))
			l.ok(l.finish("production", "a", "b"))
			l.ok(l.begin("production", l.commit("production", "c2")))
			l.respondToStaging(test.staged)
			l.ok(l.lead(&pb.RecordStaging{
				Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"), Lagging: test.lagging,
			}))
			op := l.env("production").Operation
			if slices.ContainsFunc(op.Participants, func(p fsm.Participant) bool { return p.Lagging }) != test.skipped {
				t.Fatalf("the participants are %+v", op.Participants)
			}
			if test.skipped || len(test.staged) == 3 {
				l.ok(l.activate("production"))
				if got := l.env("production").Skipped; slices.Contains(got, "c") != test.skipped {
					t.Errorf("left behind: %v", got)
				}
			}
		})
	}
}
