package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I41
func TestResultsOfTestsSurviveAFailoverButNoRestore(t *testing.T) {
	l := newLab(t)
	first := l.deploy("production", "c1")
	l.deploy("production", "c2")
	waiting := l.commit("production", "c3")
	l.refused(l.submit("ci", &pb.ReportTestCommand{DeploymentId: waiting, Test: "smoke"}), fsm.ClassPrecondition, fsm.CodeNotServed)

	// The job repeats its request, because the leader died before it responded.
	report := &pb.ReportTestCommand{DeploymentId: first, Test: "smoke", Passed: true}
	header := fsm.Header{RequestID: "report", IssuedAt: l.now, ProposedAt: l.now, Caller: &pb.Caller{Identity: "ci"}}
	l.ok(l.apply(header, report))
	l.newTerm()
	l.ok(l.apply(header, report))
	results := slices.Collect(l.state.TestResults("production"))
	if len(results) != 1 || results[0].Activation != 1 || results[0].Through != 2 || results[0].Actor != "ci" {
		t.Fatalf("the results are %+v", results)
	}
	l.replayed()

	l.ok(l.restore(l.bringBackup(l.save(), 1000), false))
	l.refused(l.submit("ci", report), fsm.ClassPrecondition, fsm.CodeNotServed)
	if results := slices.Collect(l.state.TestResults("production")); len(results) > 0 {
		t.Errorf("after a restore, the results are %+v", results)
	}
}
