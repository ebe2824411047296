package fsm_test

import (
	"testing"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// I3: a node whose own state has diverged may report an activation that the cluster has.
func TestOnlyAMissingActivationPausesItsEnvironment(t *testing.T) {
	for name, test := range map[string]struct {
		change func(*pb.ReportLostActivation)
		lost   bool
	}{
		"the recorded activation": {func(*pb.ReportLostActivation) {}, false},
		"a later activation":      {func(r *pb.ReportLostActivation) { r.ActivationIndex++ }, true},
		"another deployment":      {func(r *pb.ReportLostActivation) { r.DeploymentId += "-2" }, true},
		"another commit":          {func(r *pb.ReportLostActivation) { r.Commit = "c2" }, true},
	} {
		l := newLab(t)
		id := l.deploy("production", "c1")
		report := &pb.ReportLostActivation{
			NodeId: "b", Environment: "production", ActivationIndex: l.env("production").Active.Index,
			DeploymentId: id, Commit: l.deployment(id).Commit,
		}
		test.change(report)
		l.ok(l.lead(report))
		if lost := l.env("production").DecisionLost(); lost != test.lost {
			t.Errorf("%s: a decision is lost: %t", name, lost)
		}
	}
}
