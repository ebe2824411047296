package fsm_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// inFifthFormat returns a lab in which production serves c1, and messages go to a chat.
func inFifthFormat(t *testing.T, policy *pb.PolicyValue) *lab {
	l := newLab(t, environment("production", plainPolicy()))
	l.raise(fifthFormat)
	l.deploy("production", "c1")
	notifying := settings(environment("production", policy))
	notifying.Notifications = []*pb.NotificationValue{hook("chat")}
	l.ok(l.submit("admin", &pb.SetSettings{Settings: notifying}))
	return l
}

func (l *lab) see(head string, untagged ...string) {
	l.t.Helper()
	l.ok(l.lead(&pb.ObserveHead{Branch: "main", Head: head, Environments: []string{"production"}, Untagged: untagged}))
}

// approvedAtHead returns an approved deployment of the head c2.
func approvedAtHead(t *testing.T) (*lab, string) {
	l := inFifthFormat(t, approvers(1))
	l.see("c2")
	id := l.commit("production", "c2")
	approvedByBea(l, id)
	return l, id
}

func TestI21NothingBeginsUntilItsCommitIsFoundBehindTheHead(t *testing.T) {
	for _, onBranch := range []bool{true, false} {
		l, id := approvedAtHead(t)
		l.see("c3")
		l.refused(l.begin("production", id), fsm.ClassPrecondition, fsm.CodeAncestryUnknown)
		l.refused(l.lead(&pb.ObserveAncestry{DeploymentId: id, Head: "c2", OnBranch: true}), fsm.ClassAborted, "stale_head")
		l.ok(l.lead(&pb.ObserveAncestry{DeploymentId: id, Head: "c3", OnBranch: onBranch}))
		if onBranch {
			l.run("production", id)
			continue
		}
		l.is(id, fsm.Superseded)
		if len(l.env("production").Waiting) > 0 || l.env("production").LatestCommit == "c3" {
			t.Errorf("%+v", l.env("production"))
		}
	}
}

func TestI21HeadReturnsToTheCommit(t *testing.T) {
	l, id := approvedAtHead(t)
	l.see("c3")
	l.ok(l.lead(&pb.ObserveAncestry{DeploymentId: id, Head: "c3", OnBranch: true}))
	l.see("c2")
	l.run("production", id)
}

func TestI21DeploymentThatLostItsTag(t *testing.T) {
	l, id := approvedAtHead(t)
	l.see("c2", id)
	if d := l.is(id, fsm.Superseded); !strings.Contains(d.History[len(d.History)-1].Message, "no longer names commit c2") {
		t.Errorf("%+v", d.History)
	}
}

func TestI21ExemptDeployments(t *testing.T) {
	for name, prepare := range map[string]func(l *lab, id string){
		"an override":          overridden,
		"a running deployment": func(l *lab, id string) { l.ok(l.begin("production", id)) },
	} {
		t.Run(name, func(t *testing.T) {
			l, id := approvedAtHead(t)
			prepare(l, id)
			l.see("c3", id)
			l.refused(l.lead(&pb.ObserveAncestry{DeploymentId: id, Head: "c3"}), fsm.ClassAborted, "stale_head")
			if l.env("production").Operation == nil {
				l.ok(l.begin("production", id))
			}
			l.is(id, fsm.Applying)
		})
	}
}

func TestHeadOfAnotherBranchIsIgnored(t *testing.T) {
	l, id := approvedAtHead(t)
	l.ok(l.lead(&pb.ObserveHead{Branch: "other", Head: "c3", Environments: []string{"production"}, Untagged: []string{id}}))
	l.is(id, fsm.Pending)
	if l.env("production").Head != "c2" {
		t.Errorf("the head is %s", l.env("production").Head)
	}
	moved := environment("production", approvers(1))
	moved.Branch = "other"
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(moved)}))
	if head := l.env("production").Head; head != "" {
		t.Errorf("the head %s of the earlier branch stays", head)
	}
}

func correcting(id, digest string) func(*pb.CreateDeployment) {
	return func(m *pb.CreateDeployment) {
		m.Corrections = []*pb.CorrectionValue{{DeploymentId: id, Digest: digest, Summary: "withholds " + digest}}
	}
}

func TestFormat13I21CorrectedDeploymentNeedsANewApproval(t *testing.T) {
	l, id := approvedAtHead(t)
	l.commit("production", "c3", correcting(id, "shelters"))
	d := l.is(id, fsm.AwaitingApproval)
	if len(d.Approvals) > 0 || d.AskedAgain != "withholds shelters" || !slices.Contains(d.ApprovalReasons, fsm.ReasonCorrected) {
		t.Errorf("%+v", d)
	}
	for e := range l.state.Undelivered("chat") {
		if e.EarlierID != "" {
			t.Errorf("a message says that %s starts automatically", e.EarlierID)
		}
	}
	approvedByBea(l, id)
	l.commit("production", "c4", correcting(id, "shelters"))
	l.is(id, fsm.Pending) // people have decided about that
	l.commit("production", "c5", correcting(id, "shelters and wells"))
	l.is(id, fsm.AwaitingApproval)
}

// The corrected deployment stays in its state, because the policy still requires an approval.
func TestReplayI16RevertedCorrectionIsAudited(t *testing.T) {
	l, id := approvedAtHead(t)
	l.raise(twelfthFormat)
	l.commit("production", "c3", correcting(id, "shelters"))
	l.poll("production", "c4", "c2") // the branch returns to it
	d := l.is(id, fsm.AwaitingApproval)
	if d.Corrected != "" || !l.audited("deployment.approval_reason_cleared", fsm.ReasonCorrected) {
		t.Errorf("corrected by %q, last audit record %+v", d.Corrected, lastAudit(l))
	}
}

func TestReplayCorrectionsWaitForTheFifthFormat(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	l.raise(fourthFormat)
	id := l.commit("production", "c1")
	approvedByBea(l, id)
	l.commit("production", "c2", correcting(id, "shelters"))
	l.is(id, fsm.Pending)
}

// At a gate a deployment outlives its successors also if no policy requires approvals, and feeds are no exception.
func TestReplayI21CorrectionAtAGate(t *testing.T) {
	g := newLayered(t, func(p *pb.PolicyValue) { p.After.Feeds = []string{"roads"} })
	g.raise(twelfthFormat)
	id := g.both(mistake)
	g.commit("production", "c9", correcting(id, "roads"))
	if d := g.is(id, fsm.AwaitingApproval); d.Required != 1 {
		t.Errorf("%+v", d)
	}
	next := g.commit("production", "c10")
	g.commit("production", "c11")
	if g.deployment(next).State == fsm.Pending || g.deployment(id).State != fsm.AwaitingApproval {
		t.Errorf("the corrected deployment must not hold the place of one that can pass: %q", g.env("production").Waiting)
	}
	if waiting := g.env("production").Waiting; len(waiting) != 3 {
		t.Errorf("%q wait", waiting)
	}
	g.poll("production", "c12", "production"+mistake) // the branch returns to it
	if d := g.is(id, fsm.Pending); d.Corrected != "" || len(d.ApprovalReasons) > 0 {
		t.Errorf("%+v", d)
	}
}

// I5, I21: a new plan that is riskier only by narrowing exposure needs no new approval. One that the newest commit
// corrects does.
func TestReplayNewPlanThatNarrowsOrIsCorrected(t *testing.T) {
	for name, test := range map[string]struct {
		format uint32
		alter  func(m *pb.ReplanDeployment)
		want   fsm.DeploymentState
	}{
		"narrowing":         {fifthFormat, func(m *pb.ReplanDeployment) { m.NarrowingExempt = true }, fsm.Pending},
		"before the format": {fourthFormat, func(m *pb.ReplanDeployment) { m.NarrowingExempt = true }, fsm.AwaitingApproval},
		"and another risk": {fifthFormat, func(m *pb.ReplanDeployment) {
			m.NarrowingExempt = true
			m.NewRisks = []string{"a risk"}
		}, fsm.AwaitingApproval},
		"corrected": {fifthFormat, func(m *pb.ReplanDeployment) {
			m.NarrowingExempt = true
			m.Correction = &pb.CorrectionValue{DeploymentId: m.GetDeploymentId(), Digest: "d", Summary: "withheld"}
		}, fsm.AwaitingApproval},
	} {
		t.Run(name, func(t *testing.T) {
			l, id := overtaken(t, pb.RiskValue_RISK_VALUE_LOW, undecided)
			if test.format == fifthFormat {
				l.raise(test.format)
			}
			m := l.replanning(id)
			m.Risk = pb.RiskValue_RISK_VALUE_HIGH
			test.alter(m)
			l.ok(l.lead(m))
			if d := l.is(id, test.want); d.Risk != fsm.High || (d.DecidedRisk != fsm.RiskNone) != (test.want == fsm.Pending) {
				t.Errorf("%+v", d)
			}
		})
	}
}

func TestReplayActivationAddsRestrictionsFromTheFifthFormatOn(t *testing.T) {
	for format, want := range map[uint32][]string{fourthFormat: nil, fifthFormat: {"layer a s"}} {
		l := newLab(t, environment("production", plainPolicy()))
		l.raise(format)
		l.ok(l.begin("production", l.commit("production", "c1")))
		l.ok(l.stage("production", "a", "b", "c"))
		l.ok(l.lead(&pb.Activate{
			Environment: "production", ExpectedSequence: l.env("production").Sequence, Operation: l.operation("production"),
			Voters: []string{"a", "b", "c"}, Restrictions: []string{"layer a s"},
		}))
		if got := l.state.Restrictions("production"); !slices.Equal(got, want) {
			t.Errorf("format %d: %q", format, got)
		}
	}
}

// A deployment that loses its approval to a correction must not take the place of one that stays approved.
func TestFormat13I21CorrectionAtAGateKeepsAnOlderApproval(t *testing.T) {
	g := newLayered(t, withApproval)
	older := g.both(mistake)
	approvedByBea(g.lab, older)
	newer := g.both(correction) // staging replaces the change of the older one
	approvedByBea(g.lab, newer)
	g.commit("production", "c9", correcting(newer, "roads"))
	if d := g.is(older, fsm.Pending); len(d.Approvals) != 1 {
		t.Errorf("%+v", d)
	}
	g.is(newer, fsm.Superseded)
}
