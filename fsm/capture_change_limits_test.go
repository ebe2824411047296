package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func limited(risk fsm.Risk, signs ...string) *pb.CaptureComparison {
	return &pb.CaptureComparison{Risk: uint32(risk), Signs: signs, Limited: true}
}

// rejectLoad rejects a capture with the sign change-limit.
func (l captureLab) rejectLoad() {
	l.t.Helper()
	id := l.ok(l.readTable("", "a doubled table", limited(fsm.High, "change-limit"))).CaptureID()
	l.ok(l.submit("ann", &pb.RejectCaptureCommand{CaptureId: id, Reason: "loaded twice"}))
}

func (l captureLab) stateOfLoad(rows string, comparison *pb.CaptureComparison) fsm.CaptureState {
	l.t.Helper()
	id := l.ok(l.readTable("", rows, comparison)).CaptureID()
	return l.state.Capture(id).State
}

// I29: otherwise a slightly smaller copy of the rejected load would pass.
func TestReplayRejectionHoldsLaterCapturesUntilItIsSettled(t *testing.T) {
	for name, settle := range map[string]func(l captureLab){
		"a capture is approved": func(l captureLab) {
			id := l.state.CapturedTable("production", roads).Waiting
			l.ok(l.submit("ann", &pb.ApproveCaptureCommand{CaptureId: id}))
			l.ok(l.submit("bob", &pb.ApproveCaptureCommand{CaptureId: id}))
			l.ok(l.publishCapture(id))
		},
		"the table has the published rows": func(l captureLab) {
			l.ok(l.lead(&pb.RecordRead{Fence: l.tableFence(), CaptureId: l.state.CapturedTable("production", roads).Published()}))
		},
	} {
		l := newCaptureLab(t)
		l.raise(format.ChangeLimits)
		l.rejectLoad()
		if got := l.stateOfLoad("a smaller copy", limited(fsm.Low)); got != fsm.CaptureAwaitingApproval {
			t.Fatalf("after a rejection, a harmless capture is %s", got)
		}
		settle(l)
		if got := l.stateOfLoad("a good load", limited(fsm.Low)); got != fsm.CapturePending {
			t.Errorf("once %s, a harmless capture is %s", name, got)
		}
	}
}

func TestRejectionWithoutLimitsIsNotRemembered(t *testing.T) {
	l := newCaptureLab(t)
	id := l.ok(l.readTable("", "half of the rows", suspicious("count-dropped"))).CaptureID()
	l.ok(l.submit("ann", &pb.RejectCaptureCommand{CaptureId: id, Reason: "incomplete"}))
	if got := l.stateOfLoad("a good load", &pb.CaptureComparison{Risk: uint32(fsm.Low)}); got != fsm.CapturePending {
		t.Errorf("a version of 0.7.0 has a harmless capture that is %s", got)
	}
}

// activateLimits completes the deployment or rollback with the given id. It passes `limits` as the only element of
// Activate.ChangeLimits.
func (l *lab) activateLimits(id, limits string) {
	l.t.Helper()
	l.ok(l.begin("production", id))
	l.ok(l.stage("production", "a", "b", "c"))
	l.ok(l.lead(&pb.Activate{
		Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"),
		Voters: threeVoters(), ChangeLimits: []string{limits},
	}))
	l.ok(l.finish("production", "a", "b", "c"))
}

func TestI29RollbackAndRestoreRaiseNoLimit(t *testing.T) {
	for name, goBack := range map[string]func(l *lab, backup []byte){
		"rollback": func(l *lab, _ []byte) { l.activateLimits(l.ok(l.rollback("production", "")).DeploymentID, "lax") },
		"restore":  func(l *lab, backup []byte) { l.ok(l.restore(l.bringBackup(backup, 10_000), false)) },
	} {
		l := newLab(t)
		l.activateLimits(l.commit("production", "c1"), "lax")
		backup := l.save()
		l.activateLimits(l.commit("production", "c2"), "strict")
		goBack(l, backup)
		if got := l.env("production").Active.ChangeLimits; got != "lax\nstrict" {
			t.Errorf("after a %s, the limits are %q", name, got)
		}
	}
}
