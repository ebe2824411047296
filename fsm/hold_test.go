package fsm_test

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// changing makes a deployment change layers.
func changing(layers ...string) func(*pb.CreateDeployment) {
	return func(m *pb.CreateDeployment) {
		for _, name := range layers {
			m.Changes = append(m.Changes, &pb.LayerChangeValue{Name: name})
		}
	}
}

func (l *lab) heldLayers(environment string) (names []string) {
	for _, h := range l.env(environment).LayerHolds {
		names = append(names, h.Change.Name)
	}
	return names
}

func TestFormat13I39RefusalHoldsLayersUntilAnApprovedChangeCompletes(t *testing.T) {
	l := newLab(t, environment("development", plainPolicy()))
	l.deploy("development", "c1")
	refused := l.commit("development", "c2", changing("parks", "roads"))
	l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: refused, Reason: "wrong"}))
	l.ok(l.submit("ann", &pb.RequestPoll{Environment: "development", LiftHold: true}))
	if d := l.deployment(l.commit("development", "c3", changing("wells"))); d.State != fsm.Pending {
		t.Errorf("a change of another layer is %s", d.State)
	}
	d := l.deployment(l.commit("development", "c4", changing("roads")))
	if want := "roads is on hold, because " + refused + " was cancelled by ann: wrong"; d.State != fsm.AwaitingApproval || d.Held != want {
		t.Fatalf("a change of the held layer is %s: %q", d.State, d.Held)
	}
	l.ok(l.submit("bob", &pb.ApproveCommand{DeploymentId: d.ID}))
	l.run("development", d.ID)
	if got := l.heldLayers("development"); !slices.Equal(got, []string{"parks"}) {
		t.Errorf("afterwards, %q are on hold", got)
	}
}

// I5
func TestFormat13I39RollbackDropsOnlyTheApprovalsOfItsLayers(t *testing.T) {
	for layer, wantApprovals := range map[string]int{"roads": 0, "parks": 1} {
		l := newLab(t, environment("production", approvers(2)))
		for _, commit := range []string{"c1", "c2"} {
			id := l.commit("production", commit)
			overridden(l, id)
			l.run("production", id)
		}
		id := l.commit("production", "c3", changing(layer))
		approvedByBea(l, id)
		l.ok(l.rollback("production", ""))
		l.activateWithVerdicts("", &pb.Activate{Undone: []*pb.LayerChangeValue{{Name: "roads"}}})
		if d := l.is(id, fsm.AwaitingApproval); len(d.Approvals) != wantApprovals {
			t.Errorf("a change of %s has the approvals %+v", layer, d.Approvals)
		}
	}
}

func TestFormat13I39HoldCoversALayerThatNewlyReadsItsSource(t *testing.T) {
	hold := fsm.LayerHold{Change: fsm.LayerChange{Name: "roads", Sources: []string{"table"}}}
	for name, test := range map[string]struct {
		change fsm.LayerChange
		want   bool
	}{
		"renamed":            {fsm.LayerChange{Name: "streets", Sources: []string{"table"}, NewSources: true}, true},
		"an older neighbour": {fsm.LayerChange{Name: "lanes", Sources: []string{"table"}}, false},
		"another source":     {fsm.LayerChange{Name: "parks", Sources: []string{"file"}, NewSources: true}, false},
		"too many to list":   {fsm.LayerChange{Name: fsm.AllLayers}, true},
	} {
		if got := hold.Covers(test.change); got != test.want {
			t.Errorf("%s: covered is %t", name, got)
		}
	}
}

func TestFormat13I21ApprovalCountsWhileTheHeadIsAsItWas(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	id := l.commit("production", "c2")
	expect := func(head string, want fsm.DeploymentState) {
		t.Helper()
		m := &pb.CompareHead{Environment: "production", ExpectedSequence: l.env("production").Sequence, Head: head}
		if head != "own" {
			m.Corrections = []*pb.CorrectionValue{{DeploymentId: id, Digest: head, Summary: head}}
		}
		l.ok(l.lead(m))
		if d := l.deployment(id); d.State != want {
			t.Fatalf("with the head %s, it is %s, with the approvals %v", head, d.State, d.Approvals)
		}
	}
	approve := func() {
		l.ok(l.submit("ann", &pb.ApproveCommand{DeploymentId: id}))
		l.ok(l.submit("bob", &pb.ApproveCommand{DeploymentId: id}))
	}
	approve()
	expect("first", fsm.AwaitingApproval)
	expect("own", fsm.Pending)
	expect("first", fsm.AwaitingApproval)
	approve()
	expect("second", fsm.AwaitingApproval)
	expect("first", fsm.Pending)
}

// I5
func TestApproverTakesBackOnlyTheirOwnApproval(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	id := l.commit("production", "c1")
	l.ok(l.submit("ann", &pb.ApproveCommand{DeploymentId: id}))
	l.ok(l.submit("bob", &pb.ApproveCommand{DeploymentId: id}))
	if r := l.submit("eve", &pb.UnapproveCommand{DeploymentId: id}); r.Refusal == nil || r.Refusal.Reason != "not_approved" {
		t.Errorf("a stranger gets %+v", r)
	}
	l.ok(l.submit("ann", &pb.UnapproveCommand{DeploymentId: id}))
	if d := l.deployment(id); d.State != fsm.AwaitingApproval || len(d.Approvals) != 1 || d.Approvals[0].Approver != "bob" || len(l.heldLayers("production")) > 0 {
		t.Errorf("it is %s, and approved by %v", d.State, d.Approvals)
	}
	l.ok(l.submit("ann", &pb.ApproveCommand{DeploymentId: id}))
	l.run("production", id)
	if r := l.submit("ann", &pb.UnapproveCommand{DeploymentId: id}); r.Refusal == nil || r.Refusal.Reason != "wrong_state" {
		t.Errorf("after the deployment: %+v", r)
	}
}

// I35
func TestReturnTakesBackEveryRollbackSinceItsTarget(t *testing.T) {
	l := newLab(t)
	var ids []string
	for _, commit := range []string{"c1", "c2", "c3", "c4"} {
		ids = append(ids, l.deploy("production", commit))
	}
	for _, target := range []string{"", "", ids[3]} {
		l.ok(l.rollback("production", target))
		l.run("production", "")
	}
	if holds := slices.Collect(l.state.Holds("production")); len(holds) > 0 {
		t.Errorf("%+v is still on hold", holds[0])
	}
	if target := l.state.PreviousVersion(l.env("production")); target.ID != ids[2] || target.State != fsm.Completed {
		t.Errorf("the default target is %s, which is %s; want %s", target.ID, target.State, ids[2])
	}
}

func TestFormat13I39ReturnLeavesTheHoldsOfAnEarlierRollback(t *testing.T) {
	for _, layer := range []string{"parks", "roads"} {
		l := newLab(t)
		rollBack := func(undone string) {
			l.ok(l.rollback("production", ""))
			l.activateWithVerdicts("", &pb.Activate{Undone: []*pb.LayerChangeValue{{Name: undone}}})
		}
		l.deploy("production", "c1")
		wrong := l.deploy("production", "c2")
		rollBack("roads")
		good := l.deploy("production", "c3")
		rollBack(layer)
		l.ok(l.rollback("production", good))
		l.run("production", "")
		holds := l.env("production").LayerHolds
		if len(holds) != 1 || holds[0].Change.Name != "roads" || holds[0].DeploymentID != wrong {
			t.Errorf("after a false alarm about %s, the holds are %+v", layer, holds)
		}
	}
}

func TestResumeEndsNoPauseOfAnotherPerson(t *testing.T) {
	l := newLab(t)
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "production", Reason: "incident"}))
	if ended := l.ok(l.submit("job", &pb.ResumeCommand{Environment: "production"})).EndedPausesOf(); len(ended) > 0 || l.env("production").Pause == nil {
		t.Errorf("the job has ended the pause of %q", ended)
	}
	if ended := l.ok(l.submit("job", &pb.ResumeCommand{Environment: "production", Force: true})).EndedPausesOf(); !slices.Equal(ended, []string{"ann"}) {
		t.Errorf("with force, it ends the pause of %q", ended)
	}
}
