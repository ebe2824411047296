package fsm_test

import (
	"fmt"
	"strconv"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// pausesAfter plays steps in production, and lists its pauses, with the one in effect in brackets. "ann:2" is a pause
// that ends two hours after the start, "ann:0" one without an end, and "lost:7" the report of a lost activation.
func pausesAfter(t *testing.T, steps string) (*lab, string) {
	t.Helper()
	l := newLab(t)
	var backup []byte
	for step := range strings.FieldsSeq(steps) {
		who, what, _ := strings.Cut(step, ":")
		number, _ := strconv.ParseInt(what, 10, 64) // 0 for a word
		switch {
		case who == "lost":
			l.ok(l.lead(&pb.ReportLostActivation{NodeId: "b", Environment: "production", ActivationIndex: uint64(number)}))
		case who == "backup":
			backup = l.save()
		case who == "restore":
			l.ok(l.restore(l.bringBackup(backup, 1<<20), false))
		case what == "resume", what == "force":
			l.ok(l.submit(who, &pb.ResumeCommand{Environment: "production", Force: what == "force"}))
		case number == 0:
			l.ok(l.submit(who, &pb.PauseCommand{Environment: "production", Reason: "work"}))
		default:
			l.ok(l.submit(who, &pb.PauseCommand{Environment: "production", Reason: "work", UntilMs: start + number*hour}))
		}
	}
	name := func(p fsm.Pause) string {
		if p.Actor == fsm.LostDecisionActor {
			return "lost"
		}
		return fmt.Sprintf("%s:%d", strings.ToLower(p.Actor), max(0, p.Until-start)/hour)
	}
	var names []string
	pause := l.env("production").Pause
	for _, p := range pause.All() {
		names = append(names, name(p))
	}
	if pause != nil {
		names = append(names, "["+name(*pause)+"]")
	}
	return l, strings.Join(names, " ")
}

func TestLongestOfSeveralPausesIsInEffect(t *testing.T) {
	for steps, want := range map[string]string{
		"ann:1 bob:3 eve:2":                                "ann:1 bob:3 eve:2 [bob:3]",
		"ann:1 bob:2 eve:3":                                "ann:1 bob:2 eve:3 [eve:3]",
		"ann:3 bob:0 eve:4":                                "ann:3 bob:0 eve:4 [bob:0]",
		"ann:1 bob:3 eve:2 BOB:1":                          "ann:1 bob:1 eve:2 [eve:2]",
		"ann:1 bob:3 eve:2 bob:resume":                     "ann:1 eve:2 [eve:2]",
		"ann:1 ann:resume ann:2":                           "ann:2 [ann:2]",
		"ann:1 bob:3 eve:2 joe:force":                      "",
		"ann:2 backup ANN:1 restore":                       "ann:2 [ann:2]",
		"ann:1 backup ANN:2 restore":                       "ann:2 [ann:2]",
		"ann:0 backup ann:2 restore":                       "ann:0 [ann:0]",
		"ann:1 backup restore restore":                     "ann:1 [ann:1]",
		"ann:1 bob:3 backup eve:force restore":             "ann:1 bob:3 [bob:3]",
		"ann:1 bob:3 backup eve:force eve:2 bob:1 restore": "eve:2 bob:3 ann:1 [bob:3]",
	} {
		if _, got := pausesAfter(t, steps); got != want {
			t.Errorf("%s: got %q, want %q", steps, got, want)
		}
	}
}

func TestPauseExpiresAtItsEndAndLeavesTheLaterOnes(t *testing.T) {
	for elapsed, want := range map[int64]int{hour - 1: 3, hour: 2, 2*hour - 1: 2, 2 * hour: 1, 3 * hour: 0} {
		l, _ := pausesAfter(t, "ann:2 bob:1 eve:3")
		l.advance(elapsed)
		refused := l.lead(&pb.ExpirePause{Environment: "production"}).Err() != nil
		if got := l.env("production").Pause.All(); len(got) != want || refused != (want == 3) {
			t.Errorf("after %d ms, the expiry is refused: %t, and these stay: %+v", elapsed, refused, got)
		}
	}
}

func lostDecisionRecords(state *fsm.State) (count int) {
	for record := range state.Audit(0) {
		if record.Action == "environment.decision_lost" {
			count++
		}
	}
	return count
}

// I3: every node that has served a lost activation reports it, and may repeat its report.
func TestEachLostDecisionPausesOnceBesideThePausesOfPeople(t *testing.T) {
	for _, test := range []struct {
		steps, pauses string
		records       int
	}{
		{"lost:7 lost:7", "lost [lost]", 1},
		{"lost:7 lost:8", "lost lost [lost]", 2},
		{"lost:7 lost:8 lost:7 lost:8", "lost lost [lost]", 2},
		{"ann:1 lost:7", "ann:1 lost [lost]", 1},
		{"ann:0 lost:7 lost:7", "ann:0 lost [ann:0]", 1},
		{"lost:7 ann:1", "lost ann:1 [lost]", 1},
		{"lost:7 lost:8 bob:resume", "", 2},
		{"ann:1 lost:7 bob:resume", "ann:1 [ann:1]", 1},
		{"ann:1 lost:7 ann:resume", "", 1},
		{"lost:7 bob:resume lost:7", "lost [lost]", 2},
	} {
		l, pauses := pausesAfter(t, test.steps)
		if records := lostDecisionRecords(l.state); pauses != test.pauses || records != test.records {
			t.Errorf("%s: got %q and %d audit records, want %q and %d", test.steps, pauses, records, test.pauses, test.records)
		}
		if lost := l.env("production").DecisionLost(); lost != strings.Contains(test.pauses, "lost") {
			t.Errorf("%s: a decision is lost: %t", test.steps, lost)
		}
	}
}

// I3: the cluster may have lost the environment too.
func TestLostDecisionOfAnUnknownEnvironmentIsOnlyAudited(t *testing.T) {
	l := newLab(t)
	l.ok(l.lead(&pb.ReportLostActivation{NodeId: "b", Environment: "qa", ActivationIndex: 1}))
	if records := lostDecisionRecords(l.state); records != 1 || l.state.Environment("qa") != nil {
		t.Errorf("%d audit records, and the environment %+v", records, l.state.Environment("qa"))
	}
}
