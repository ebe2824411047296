package admin

import (
	"errors"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/api/admin/admintest"
	"github.com/honua-io/honua-gitops/fsm"
	"github.com/honua-io/honua-gitops/fsm/versioncodec"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A watch shows transfers and imports of its own environment, and only to clients that request them.
func TestWatchShowsProgressWithData(t *testing.T) {
	a := serve(t)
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
		a.node.Lead(fsm.ReserveData(environment, "digest", "commit of "+environment, []versioncodec.Reference{{Path: "a", SHA256: versioncodec.Digest(nil), Size: 9}})[0])
		report(environment, 0, fsm.StepTransfer, 4)
	}
	plain := watch(false)
	next := watch(true)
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

func TestProgressIsShownUntilANodeHasStaged(t *testing.T) {
	op := &fsm.Operation{
		DeploymentID: "undone", TargetID: "target", Phase: fsm.Staging, Progress: []fsm.Progress{{NodeID: "n1", Done: 1}, {NodeID: "n2", Done: 2}},
		Participants: []fsm.Participant{{NodeID: "n1", Staged: fsm.AnswerYes}, {NodeID: "n2"}},
	}
	for about, want := range map[[2]string]int64{{"undone", "n2"}: 2, {"target", "n2"}: 2, {"other", "n2"}: 0, {"target", "n1"}: 0} {
		if got := stagingProgress(op, about[0], about[1]); got.GetDoneBytes() != want {
			t.Errorf("%q: %v", about, got)
		}
	}
	op.Phase = fsm.Verifying
	if got := stagingProgress(op, "target", "n2"); got != nil {
		t.Errorf("after the activation: %v", got)
	}
}

func TestWatchOfOneDeploymentShowsOnlyItsProgress(t *testing.T) {
	a := serve(t)
	id := a.node.Create("development", "roads")
	a.node.Lead(fsm.ReserveData("production", "digest", "commit", []versioncodec.Reference{dataReference("roads")})[0])
	a.state().Reservation("production").Progress = []fsm.Progress{{NodeID: "n1"}}
	a.node.Environment("development").Operation = &fsm.Operation{DeploymentID: id, TargetID: id, Progress: []fsm.Progress{{NodeID: "n1"}}}
	staging := "development " + admintest.Commit("roads")
	for watched, want := range map[string][]string{"": {staging, "production commit"}, id: {staging}, "another": nil} {
		var got []string
		w := &deploymentWatch{id: watched, covers: func(string) bool { return true }, progress: map[string]*pb.DataTransfer{}, send: func(m *pb.WatchDeploymentsResponse) error {
			got = append(got, m.GetTransfer().GetEnvironment()+" "+m.GetTransfer().GetCommit())
			return nil
		}}
		if err := errors.Join(w.sendProgress(a.state()), w.sendProgress(a.state())); err != nil || !slices.Equal(got, want) {
			t.Errorf("a watch of %q: %q, %v", watched, got, err)
		}
	}
}
