package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func newErasureLab(t *testing.T) captureLab {
	t.Helper()
	l := newCaptureLab(t)
	l.raise(format.Erasures)
	return l
}

func (l captureLab) erase(origins ...string) fsm.Result {
	l.t.Helper()
	return l.ask("admin", &pb.EraseCapturesCommand{Environment: "production", Layer: "roads", Origins: origins, Reason: "a request"})
}

func (l captureLab) servesErased() bool {
	return l.state.Erased(l.state.Capture(l.state.CapturedTable("production", roads).Published()))
}

func TestI30ErasureKeepsOnlyTheServedCapture(t *testing.T) {
	l := newErasureLab(t)
	first := l.state.CapturedTable("production", roads).Published()
	served := l.load("second rows")
	waiting := l.ok(l.readTable("", "half of the rows", suspicious("count-dropped"))).Message
	l.refused(l.erase(), fsm.ClassInvalid, "not_captured")
	l.ok(l.erase(fsm.CaptureOrigin("roads", "another database"), fsm.CaptureOrigin("rivers", "")))
	if l.servesErased() || !l.state.Capture(first).Retained {
		t.Fatal("the erasure of other tables covers this one")
	}

	request := l.ok(l.erase(fsm.CaptureOrigin("roads", ""))).Value
	for id, want := range map[string]bool{first: false, waiting: false, served: true} {
		if got := l.state.Capture(id).Retained; got != want {
			t.Errorf("capture %s is retained: %t", id, got)
		}
	}
	if table := l.state.CapturedTable("production", roads); !l.servesErased() || table.Requested != request || l.state.DataRemovedAt() != request {
		t.Errorf("no read or no cleaning follows: %+v", table)
	}
}

// The reads here have the time 0, as if the leader's clock were far behind.
func TestI30OnlyALaterReadEndsAnErasure(t *testing.T) {
	l := newErasureLab(t)
	served := l.state.CapturedTable("production", roads).Published()
	before := l.state.Meta().Ordinal
	l.ok(l.erase(fsm.CaptureOrigin("roads", "")))
	l.refused(l.readTable("", "other rows", suspicious()), fsm.ClassPrecondition, fsm.ReasonErased)
	l.ok(l.lead(&pb.RecordRead{Fence: l.tableFence(), CaptureId: served, Ordinal: before}))
	if !l.servesErased() {
		t.Fatal("a read from before the erasure has renewed the capture")
	}
	l.ok(l.lead(&pb.RecordRead{Fence: l.tableFence(), CaptureId: served, Ordinal: l.state.Meta().Ordinal}))
	if l.servesErased() {
		t.Error("a later read has not renewed the capture")
	}
}

func TestI30RestoreRefusesAnErasedCapture(t *testing.T) {
	l := newErasureLab(t)
	first := l.state.CapturedTable("production", roads).Published()
	backup := l.save()
	l.load("second rows")
	l.ok(l.erase(fsm.CaptureOrigin("roads", "")))
	digest := l.bringBackup(backup, 10_000)
	use := &pb.CaptureUse{Environment: "production", Table: roads, CaptureId: first, Sequence: l.tableFence().GetSequence()}
	l.refused(l.ask("ann", &pb.RestoreBackup{UploadId: "u", Digest: digest, Reason: "a drill", Captures: []*pb.CaptureUse{use}}),
		fsm.ClassAborted, fsm.ReasonErased)
}
