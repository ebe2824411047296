package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// respondToStaging records the responses of some nodes. Those that are full abstain.
func (l *lab) respondToStaging(nodes []string, full ...string) {
	m := &pb.RecordStaging{Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production")}
	for _, id := range nodes {
		a := &pb.AnswerValue{NodeId: id, Incarnation: id + "1", Accepted: true}
		if slices.Contains(full, id) {
			a.Accepted = false
			a.Abstained = true
			a.Problems = []string{"no room"}
		}
		m.Answers = append(m.Answers, a)
	}
	l.ok(l.lead(m))
}

func TestProgressPutsOffTheDeadline(t *testing.T) {
	for name, test := range map[string]struct {
		staged []string
		after  int64
		want   func(timeout int64) int64
	}{
		"while a minority has staged": {[]string{"a"}, 5000, func(timeout int64) int64 { return 5000 + timeout }},
		"not once a majority has":     {[]string{"a", "b"}, 5000, func(timeout int64) int64 { return timeout }},
		"for an hour at most":         {nil, 60*minute - 1, func(int64) int64 { return 60 * minute }},
	} {
		l := storeLab(t, 100)
		l.ok(l.begin("production", l.createFiles("production", "roads")))
		begun := l.now
		timeout := l.env("production").Operation.Deadline - l.now
		report := &pb.RecordProgress{NodeId: "c", Incarnation: "c1", Environment: "production", Operation: l.operation("production"), Step: fsm.StepImport}
		l.ok(l.lead(report))
		l.respondToStaging(test.staged)
		l.advance(test.after)
		l.ok(l.lead(report))
		if got := l.env("production").Operation.Deadline - begun; got != test.want(timeout) {
			t.Errorf("%s: the deadline is after %d ms, want %d", name, got, test.want(timeout))
		}
		report.Operation--
		l.refused(l.lead(report), fsm.ClassAborted, "stale_operation")
	}
}

func TestReplayNodesWithoutRoomAbstain(t *testing.T) {
	for name, test := range map[string]struct {
		lab    *lab
		full   []string
		reason string
	}{
		"a minority":      {storeLab(t, 100), []string{"c"}, ""},
		"a majority":      {storeLab(t, 100), []string{"b", "c"}, "no_room"},
		"before format 4": {dataLab(t, 100), []string{"c"}, "staging_rejected"},
	} {
		l := test.lab
		id := l.commit("production", "c1")
		l.ok(l.begin("production", id))
		l.respondToStaging(threeVoters(), test.full...)
		if got := l.deployment(id).ReasonCode; got != test.reason {
			t.Errorf("%s: the reason is %q", name, got)
		} else if got == "" {
			l.ok(l.activate("production"))
		}
	}
}

// While the files of a commit are on their way, the reservation shows how far each node has come.
func TestReplayProgressOfATransfer(t *testing.T) {
	l := storeLab(t, 100)
	report := func(node string, done int64) fsm.Result {
		l.advance(second)
		return l.lead(&pb.RecordProgress{NodeId: node, Incarnation: node + "1", Environment: "production", Step: fsm.StepTransfer, Done: done, Total: 5})
	}
	l.refused(report("b", 1), fsm.ClassAborted, "stale_operation")
	l.ok(l.reserve("production", "x", "roads"))
	begun := l.now
	l.ok(report("c", 1))
	l.ok(report("b", 2))
	l.ok(report("c", 3))
	l.refused(report("d", 4), fsm.ClassAborted, "stale_incarnation")
	if got := l.state.Reservation("production").Progress; !slices.Equal(got, []fsm.Progress{
		{NodeID: "c", Step: fsm.StepTransfer, Done: 3, Total: 5, Since: begun + second}, {NodeID: "b", Step: fsm.StepTransfer, Done: 2, Total: 5, Since: begun + 2*second},
	}) {
		t.Errorf("%+v", got)
	}
}
