package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	"github.com/honua-io/honua-gitops/internal/health/withdrawal"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestReplayI23EveryWithdrawalIsRecordedFromFormat12(t *testing.T) {
	for name, withdraw := range map[string]func(captureLab){
		"a capture's rollback": func(l captureLab) { l.ok(l.publishCapture(l.ok(l.rollBackRows("")).CaptureID())) },
		"an erasure":           func(l captureLab) { l.ok(l.erase(fsm.CaptureOrigin("roads", ""))) },
		"a removal of data":    func(l captureLab) { l.ok(l.removeRows("first rows")) },
		"a restore":            func(l captureLab) { l.ok(l.restore(l.bringBackup(l.save(), fsm.MaxChunk), false)) },
	} {
		for _, version := range []uint32{format.WithdrawalIndex - 1, format.WithdrawalIndex} {
			l := newCaptureLab(t)
			l.raise(version)
			l.load("second rows")
			if got := l.state.Meta().LastWithdrawal; got != 0 {
				t.Errorf("new rows are a withdrawal at %d", got)
			}
			withdraw(l)
			want := l.index
			if version < format.WithdrawalIndex {
				want = 0
			}
			if got := l.state.Meta().LastWithdrawal; got != want {
				t.Errorf("%s in format %d: %d, want %d", name, version, got, want)
			}
		}
	}
}

func TestI23NodeThatMissesACaptureRollbackReportsTheEarlierWithdrawal(t *testing.T) {
	l := newCaptureLab(t)
	var served *fsm.Capture
	tracker := withdrawal.Tracker{Served: func(*fsm.State) []withdrawal.Served {
		active := l.env("production").Active
		captures := []withdrawal.Capture{{Table: roads, ID: served.ID, SHA256: served.SHA256}}
		return []withdrawal.Served{{Environment: "production", Epoch: active.Epoch, Activation: active.Index, Captures: captures}}
	}}
	expect := func(when string, want uint64) {
		t.Helper()
		if got := tracker.Rank(l.state).Withdrawal; got != want {
			t.Errorf("%s: %d, want %d", when, got, want)
		}
	}
	rollBack := func() *fsm.Capture {
		id := l.ok(l.rollBackRows("")).CaptureID()
		l.ok(l.publishCapture(id))
		return l.state.Capture(id)
	}
	l.load("second rows")
	served = rollBack()
	first := l.index
	wrong := l.ok(l.readTable("", "wrong rows", suspicious())).CaptureID()
	l.ok(l.submit("bea", &pb.ApproveCaptureCommand{CaptureId: wrong, Override: true, Comment: "urgent"}))
	l.ok(l.publishCapture(wrong))
	expect("while it only lacks newer rows", first)

	served = l.state.Capture(wrong)
	current := rollBack()
	expect("while it serves the rows that were rolled back", first)
	served = current
	expect("after it has caught up", l.index)
}
