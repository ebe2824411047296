package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/internal/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I35. The version completed once and has no hold, so only its latest activation speaks against it.
func TestDefaultRollbackTargetSkipsAVersionThatFailedVerification(t *testing.T) {
	l := newLab(t)
	l.raise(format.ServedTargets)
	first := l.deploy("production", "c1")
	l.deploy("production", "c2")
	l.deploy("production", "c3")
	l.ok(l.rollback("production", ""))
	l.bring("production", "")
	l.ok(l.finish("production", "a: 503", "b: 503", "c: 503"))
	l.deploy("production", "c4")
	l.ok(l.submit("ann", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	if target := l.ok(l.rollback("production", "")).Message; target != first {
		t.Errorf("the target is %s, want %s", target, first)
	}
}
