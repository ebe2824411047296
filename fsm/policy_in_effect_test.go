package fsm_test

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func namedPolicy(name string) func(*pb.CreateDeployment) {
	return func(m *pb.CreateDeployment) {
		m.NextPolicy = &pb.PolicyValue{AutoRollback: true, Canonical: []byte(name)}
	}
}

func comparison(current, target string, restore bool) *pb.PolicyComparison {
	digest := func(name string) string { return (&fsm.Policy{Canonical: []byte(name)}).Digest() }
	return &pb.PolicyComparison{CurrentDigest: digest(current), TargetDigest: digest(target), Restore: restore}
}

// stageRollback starts a rollback of production, and brings it up to its activation.
func (l *lab) stageRollback() {
	l.ok(l.rollback("production", ""))
	l.ok(l.begin("production", ""))
	l.ok(l.stage("production", "a", "b", "c"))
}

func (l *lab) activateCompared(verdict *pb.PolicyComparison) fsm.Result {
	return l.lead(&pb.Activate{
		Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"),
		Voters: []string{"a", "b", "c"}, PolicyComparison: verdict,
	})
}

func (l *lab) wantPolicy(name, commit string, retained bool) {
	l.t.Helper()
	active := l.env("production").Active
	got := string(fsm.PolicyInForce(l.state, "production").Canonical)
	if got != name || active.PolicySource() != commit || active.PolicyRetained != retained {
		l.t.Fatalf("policy %q of commit %q, retained: %t; want %q, %q, %t", got, active.PolicySource(), active.PolicyRetained, name, commit, retained)
	}
}

func TestI24RetainedPolicyStaysUntilTheNextDeployment(t *testing.T) {
	l := newLab(t)
	l.deploy("production", "c1", namedPolicy("lenient"))
	l.deploy("production", "c2", namedPolicy("strict"))
	l.stageRollback()
	for _, stale := range []*pb.PolicyComparison{nil, comparison("other", "lenient", true), comparison("strict", "other", true)} {
		l.refused(l.activateCompared(stale), fsm.ClassAborted, "stale_base")
	}
	l.ok(l.activateCompared(comparison("strict", "lenient", false)))
	l.ok(l.finish("production", "a", "b", "c"))
	l.wantPolicy("strict", "c2", true)
	backup := l.save()

	l.bring("production", l.commit("production", "c3", namedPolicy("failing")))
	l.ok(l.finish("production", "a: broken", "b", "c"))
	l.run("production", "")
	l.wantPolicy("strict", "c2", true)

	l.deploy("production", "c4")
	l.wantPolicy("plain", "", false)
	l.ok(l.restore(l.bringBackup(backup, 1<<16), false))
	l.wantPolicy("strict", "c2", true)
}

func TestI24PolicyOfTheSettingsIsNeverCopied(t *testing.T) {
	for _, restore := range []bool{false, true} {
		l := newLab(t)
		l.deploy("production", "c1", namedPolicy("own"))
		l.deploy("production", "c2")
		l.stageRollback()
		l.ok(l.activateCompared(comparison("plain", "own", restore)))
		l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", approvers(3)))}))
		if restore {
			l.wantPolicy("own", "c1", false)
		} else {
			l.wantPolicy("approvers=3", "", true)
		}
	}
}

func TestRollbackOutcomesAreBoundedAndSurviveARestore(t *testing.T) {
	l := newLab(t)
	limited := settings(environment("production", plainPolicy()))
	limited.HistoryLimit = 3
	l.ok(l.submit("admin", &pb.SetSettings{Settings: limited}))
	ids := []string{l.deploy("production", "c1"), l.deploy("production", "c2")}
	backup := l.save()
	var operations []uint64
	for i := range 3 {
		operations = append(operations, l.ok(l.rollback("production", ids[i%2])).Value)
		l.run("production", "")
	}
	interrupted := l.ok(l.rollback("production", ids[1])).Value
	l.ok(l.restore(l.bringBackup(backup, 1<<16), false))

	outcome := func(id uint64) *fsm.Outcome { return l.state.RollbackOutcome(l.env("production"), id) }
	if got := outcome(operations[0]); got != nil {
		t.Errorf("beyond the limit: %+v", got)
	}
	if got := outcome(operations[1]); got == nil || !got.OK || got.TargetID != ids[1] {
		t.Errorf("finished: %+v", got)
	}
	if got := outcome(interrupted); got == nil || got.OK {
		t.Errorf("interrupted: %+v", got)
	}
}

func TestReplayI24RollbackInstallsTheStricterPolicyFromFormat7(t *testing.T) {
	for enabled, want := range map[uint32]string{sixthFormat: "current", format.StricterPolicy: "combined"} {
		l := newLab(t)
		l.raise(enabled)
		l.deploy("production", "c1", namedPolicy("target"))
		l.deploy("production", "c2", namedPolicy("current"))
		l.stageRollback()
		verdict := comparison("current", "target", false)
		verdict.Stricter = &pb.PolicyValue{Canonical: []byte("combined")}
		l.ok(l.activateCompared(verdict))
		l.ok(l.finish("production", "a", "b", "c"))
		l.wantPolicy(want, "c2", true)
		l.ok(l.restore(l.bringBackup(l.save(), 1<<16), false))
		l.wantPolicy(want, "c2", true)
	}
}
