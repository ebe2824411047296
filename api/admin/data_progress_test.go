package admin

import (
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/bundle"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func (a *api) enableDataStore() {
	a.node.Lead(&pb.Payload{Command: &pb.Payload_ObserveNode{ObserveNode: &pb.ObserveNode{NodeId: "n1", Incarnation: "i1", Available: true, Format: fsm.FourthFormat}}})
	a.node.Lead(&pb.Payload{Command: &pb.Payload_RaiseFormat{RaiseFormat: &pb.RaiseFormat{Format: fsm.FourthFormat}}})
}

// A watch shows transfers and imports of its own environment, and only to those who ask for them.
func TestWatchShowsProgressWithData(t *testing.T) {
	a := serve(t)
	a.enableDataStore()
	report := func(environment string, operation uint64, step string, done int64) {
		a.node.Lead(&pb.Payload{Command: &pb.Payload_RecordProgress{RecordProgress: &pb.RecordProgress{
			NodeId: "n1", Incarnation: "i1", Environment: environment, Operation: operation, Step: step, Done: done, Total: 9,
		}}})
	}
	watch := func(progress bool) func() *pb.WatchDeploymentsResponse {
		stream, err := a.deployments.WatchDeployments(t.Context(), &pb.WatchDeploymentsRequest{Environment: "development", Progress: progress})
		next := func() (m *pb.WatchDeploymentsResponse) {
			if err == nil {
				m, err = stream.Recv()
			}
			if err != nil {
				t.Fatal(err)
			}
			return m
		}
		next() // the present
		return next
	}
	for _, environment := range []string{"production", "development"} {
		a.node.Lead(fsm.ReserveData(environment, "digest", "commit of "+environment, []bundle.Reference{{Path: "a", SHA256: bundle.Digest(nil), Size: 9}})[0])
		report(environment, 0, fsm.StepTransfer, 4)
	}
	plain, next := watch(false), watch(true)
	if m := next().GetTransfer(); m.GetCommit() != "commit of development" || m.GetNodes()[0].GetDoneBytes() != 4 {
		t.Errorf("the transfer is %v", m)
	}
	id := a.node.Create("development", "roads")
	report("development", a.node.Lead(&pb.Payload{Command: &pb.Payload_BeginStaging{BeginStaging: &pb.BeginStaging{
		Environment: "development", ExpectedSequence: a.node.Environment("development").Sequence, DeploymentId: id,
		Participants: []*pb.ParticipantValue{{NodeId: "n1", Incarnation: "i1"}}, Voters: []string{"n1"},
	}}}).Value, fsm.StepImport, 7)
	m := next()
	for m.GetEvent() != nil {
		m = next()
	}
	if d := m.GetDeployment(); d.GetId() != id || d.GetNodes()[0].GetData().GetStep() != "import" || d.GetNodes()[0].GetData().GetDoneBytes() != 7 {
		t.Errorf("the import is %v", m)
	}
	if m := plain(); m.GetEvent() == nil {
		t.Errorf("who did not ask gets %v", m)
	}
}
