package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// createWithNewReading records a commit whose plan has a new reading, in an environment whose policy needs no approval.
func (l *lab) createWithNewReading(commit string) *fsm.Deployment {
	l.t.Helper()
	l.upload(commit)
	creation := l.creation("production", commit, commit)
	creation.NewReading = true
	return l.deployment(l.ok(l.lead(creation)).DeploymentID)
}

// I5: no policy lets an upgrade change what readers get.
func TestNewReadingNeedsApprovalUnderAnyPolicy(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1")
	d := l.createWithNewReading("c2")
	if d.State != fsm.AwaitingApproval || !slices.Equal(d.ApprovalReasons, []string{fsm.ReasonNewReading}) {
		t.Fatalf("it is %s, with the reasons %q", d.State, d.ApprovalReasons)
	}
	l.ok(l.approve("bea", d.ID))
	if refusal := l.state.MayBegin(l.deployment(d.ID)); refusal != nil {
		t.Errorf("after the approval: %v", refusal)
	}
}

// I5, I18: the reason follows the plan, because it depends on the active version.
func TestReplanAddsAndDropsANewReading(t *testing.T) {
	for _, newReading := range []bool{true, false} {
		l, id := overtaken(t, pb.RiskValue_RISK_VALUE_LOW, undecided)
		command := l.replanning(id)
		command.NewReading = newReading
		l.ok(l.lead(command))
		if reasons := l.deployment(id).ApprovalReasons; slices.Contains(reasons, fsm.ReasonNewReading) != newReading {
			t.Errorf("with a new reading: %t, the reasons are %q", newReading, reasons)
		}
	}
}

// I11: 0.12.0 does not know the field, so it must have no effect while a node may run that release.
func TestReplayIgnoresANewReadingBeforeItsFormat(t *testing.T) {
	l := newLab(t)
	l.raise(format.NewReadings - 1)
	if d := l.createWithNewReading("c1"); d.State != fsm.Pending || d.NewReading {
		t.Errorf("it is %s, with a new reading: %t", d.State, d.NewReading)
	}
}
