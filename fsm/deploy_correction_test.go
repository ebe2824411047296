package fsm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// correctBy records a head that corrects a deployment of production. The head "own" corrects nothing.
func (l *lab) correctBy(head, id string) {
	l.t.Helper()
	m := &pb.CompareHead{Environment: "production", ExpectedSequence: l.env("production").Sequence, Head: head}
	if head != "own" {
		m.Corrections = []*pb.CorrectionValue{{DeploymentId: id, Digest: head, Summary: head}}
	}
	l.ok(l.lead(m))
}

// playApprovals plays steps on a deployment: "ann" approves, "-ann" unapproves, "!" overrides, and "@x" is a new head.
func (l *lab) playApprovals(id, steps string) {
	l.t.Helper()
	for step := range strings.FieldsSeq(steps) {
		switch step[0] {
		case '@':
			l.correctBy(step[1:], id)
		case '-':
			l.ok(l.submit(step[1:], &pb.UnapproveCommand{DeploymentId: id}))
		case '!':
			l.ok(l.submit("admin", &pb.ApproveCommand{DeploymentId: id, Override: true, Reason: "an outage"}))
		default:
			l.ok(l.submit(step, &pb.ApproveCommand{DeploymentId: id}))
		}
	}
}

func sortedApprovers(approvals []fsm.Approval) string {
	var names []string
	for _, a := range approvals {
		names = append(names, strings.ToLower(a.Approver))
	}
	slices.Sort(names)
	return strings.Join(names, " ")
}

// I5, I21
func TestFormat13ApprovalsCountOncePerPersonAndOnlyForTheirHead(t *testing.T) {
	for _, test := range []struct {
		steps, approvers string
		state            fsm.DeploymentState
	}{
		{"ann bob @x", "", fsm.AwaitingApproval},
		{"@x ann bob @x", "ann bob", fsm.Pending},
		{"@x ann bob @y @z @x", "ann bob", fsm.Pending},
		{"@x ann bob @y @x @y @x", "ann bob", fsm.Pending},
		{"@x ann @y bob", "bob", fsm.AwaitingApproval},
		{"@x ann @y bob @x", "ann", fsm.AwaitingApproval},
		{"@x ann @y bob eve @x", "ann", fsm.AwaitingApproval},
		{"@x ann @y bob @x eve @y", "bob", fsm.AwaitingApproval},
		// Whoever approves a corrected deployment also approves it without the correction.
		{"ann @x bob @own", "ann bob", fsm.Pending},
		{"ann @x bob @own @x", "bob", fsm.AwaitingApproval},
		{"ann @x ann @own", "ann", fsm.AwaitingApproval},
		{"ann @x ANN @y Ann @own", "ann", fsm.AwaitingApproval},
		// An approval that was taken back never counts again.
		{"ann bob -ANN", "bob", fsm.AwaitingApproval},
		{"ann bob -ann -bob", "", fsm.AwaitingApproval},
		{"ann bob -ann ann -ann", "bob", fsm.AwaitingApproval},
		{"ann bob @x -ann @own", "bob", fsm.AwaitingApproval},
		{"@x ann bob @y -ann @x", "bob", fsm.AwaitingApproval},
		{"ann @x ann -ann @own", "", fsm.AwaitingApproval},
		{"@x ann @y ann @z -ann @own", "", fsm.AwaitingApproval},
		{"ann bob @x -ann @own ann", "ann bob", fsm.Pending},
		// An override is for one head too.
		{"! @x", "", fsm.AwaitingApproval},
		{"@x ! @x", "", fsm.Pending},
		{"@x ! @own", "", fsm.Pending},
		{"@x ! @y", "", fsm.AwaitingApproval},
	} {
		l := newLab(t, environment("production", approvers(2)))
		id := l.commit("production", "c1")
		l.playApprovals(id, test.steps)
		if d := l.deployment(id); d.State != test.state || sortedApprovers(d.Approvals) != test.approvers {
			t.Errorf("%s: %s with the approvals of %q, want %s with %q",
				test.steps, d.State, sortedApprovers(d.Approvals), test.state, test.approvers)
		}
	}
}

func TestSecondUnapprovalIsRefused(t *testing.T) {
	for _, steps := range []string{"ann bob -ann", "ann bob @x -ann", "ann @x ann -ann"} {
		l := newLab(t, environment("production", approvers(2)))
		id := l.commit("production", "c1")
		l.playApprovals(id, steps)
		l.refused(l.submit("ann", &pb.UnapproveCommand{DeploymentId: id}), fsm.ClassPrecondition, "not_approved")
	}
}

// I5
func TestUnapprovalOfARollbackRemovesOnlyTheCallersApproval(t *testing.T) {
	for steps, want := range map[string]string{"bob eve -bob": "eve", "bob -BOB": "", "bob eve -bob bob": "bob eve"} {
		policy := plainPolicy()
		policy.RollbackRequiresApproval = true
		policy.MinimumApprovers = 3
		l := newLab(t, environment("production", policy))
		l.deploy("production", "c1")
		id := l.deploy("production", "c2")
		l.ok(l.rollback("production", ""))
		l.playApprovals(id, steps)
		if op := l.env("production").Operation; !op.Gated || sortedApprovers(op.Approvals) != want {
			t.Errorf("%s: the rollback is %+v, want it to wait with the approvals of %q", steps, op, want)
		}
		l.refused(l.submit("joe", &pb.UnapproveCommand{DeploymentId: id}), fsm.ClassPrecondition, "not_approved")
	}
}

func TestFormat13DeploymentKeepsTheNewestHundredSuspendedApprovals(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	id := l.commit("production", "c1")
	l.index += 200 // the lab skips its slowest checks in a long log
	suspended := 0
	for _, test := range []struct{ suspended, lost int }{{99, 0}, {100, 0}, {101, 1}, {102, 2}} {
		for ; suspended < test.suspended; suspended++ {
			l.playApprovals(id, fmt.Sprintf("@head%d ann", suspended))
		}
		for head, want := range map[int]bool{0: test.lost == 0, test.lost: true, suspended - 1: true} {
			fork := *l
			fork.playApprovals(id, fmt.Sprintf("@another @head%d", head))
			if counts := len(fork.deployment(id).Approvals) == 1; counts != want {
				t.Errorf("of %d suspended approvals, number %d counts again: %t", suspended, head, counts)
			}
		}
	}
}

func TestFormat13HeadCorrectsEachWaitingDeploymentByItself(t *testing.T) {
	for _, corrected := range [][]int{{0}, {1}, {0, 1}, {1, 0}} {
		l := newLab(t, environment("production", approvers(2)))
		older := l.commit("production", "c1")
		l.playApprovals(older, "ann bob")
		newer := l.commit("production", "c2")
		l.playApprovals(newer, "ann")
		ids := []string{older, newer}
		m := &pb.CompareHead{Environment: "production", ExpectedSequence: l.env("production").Sequence, Head: "x"}
		for _, i := range corrected {
			m.Corrections = append(m.Corrections, &pb.CorrectionValue{DeploymentId: ids[i], Digest: ids[i]})
		}
		l.ok(l.lead(m))
		for i, id := range ids {
			if d := l.deployment(id); (len(d.Approvals) == 0) != slices.Contains(corrected, i) {
				t.Errorf("the head corrects %v, and deployment %d has the approvals %+v", corrected, i, d.Approvals)
			}
		}
	}
}
