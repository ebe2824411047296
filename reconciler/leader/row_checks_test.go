package leader

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestActivationWaitsForRowChecks(t *testing.T) {
	for _, failures := range [][]string{nil, {"3 rows fail"}} {
		r := newRig(t)
		r.create("c1", "c1")
		r.carryOut()
		r.answer(false, true, "a", "b", "c")
		r.carryOut()
		op := r.env().Operation
		r.in.rowChecks = map[string]rowCheck{"prod": {operation: op.ID - 1}}
		if d := r.decide(); len(d.Proposals) > 0 || !slices.Contains(d.Reviews, rowReview(r.env())) {
			t.Fatalf("without a result for this operation: %+v", d)
		}
		if !rowsPass(r.in, r.env(), &fsm.Operation{ID: op.ID, Kind: fsm.Rollback}, &Decisions{}) {
			t.Error("a rollback waits for checks")
		}
		r.in.rowChecks["prod"] = rowCheck{operation: op.ID, failures: failures}
		r.carryOut()
		d := r.store.State().Deployment(op.DeploymentID)
		if activated := r.env().Active != nil; activated != (failures == nil) || !slices.Equal(d.Problems, failures) {
			t.Errorf("with the failures %q, the deployment is %s: %q", failures, d.State, d.Problems)
		}
	}
}

func TestFaultsAreRecordedOnce(t *testing.T) {
	r := newRig(t)
	record := func(layers int) []fsm.ServingFault {
		t.Helper()
		status := &pb.GetNodeStatusResponse{NodeId: "b", Incarnation: "b1", Format: fsm.FormatVersion, Serves: []*pb.ServedContent{{
			Environment: "prod", Faults: []*pb.ServingFaultValue{{Layers: slices.Repeat([]string{"roads"}, layers)}},
		}}}
		report := func() *pb.ObserveNode { return newReport(r.store.State().Node("b"), status) }
		r.apply(observe(report()))
		if report() != nil {
			t.Errorf("a report of %d layers is proposed again", layers)
		}
		return r.store.State().Node("b").Faults
	}
	for _, layers := range []int{1, 10_000} {
		if faults := record(layers); len(faults) != 1 || len(faults[0].Layers) != layers {
			t.Errorf("%d layers are not on record", layers)
		}
	}
	if faults := record(100_000); len(faults) > 0 {
		t.Error("faults that exceed a command are on record")
	}
}
