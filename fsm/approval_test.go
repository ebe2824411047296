package fsm_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func (l *lab) approve(who, id string) fsm.Result {
	l.t.Helper()
	return l.submit(who, &pb.ApproveCommand{DeploymentId: id})
}

func TestI5NothingBeginsWithoutItsApprovals(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	id := l.commit("production", "c1")
	d := l.is(id, fsm.AwaitingApproval)
	if d.Required != 2 || d.ApprovalReasons[0] != fsm.ReasonPolicy || d.ApprovalExpires() != l.now+24*hour {
		t.Fatalf("the gate is %+v", d)
	}
	l.refused(l.begin("production", id), fsm.ClassPrecondition, "wrong_state")
	l.ok(l.approve("bea", id))
	l.ok(l.approve("bea", id))
	l.ok(l.approve("BEA", id))
	if d := l.is(id, fsm.AwaitingApproval); len(d.Approvals) != 1 {
		t.Fatalf("one approver counts %d times", len(d.Approvals))
	}
	l.ok(l.approve("cyd", id))
	l.is(id, fsm.Pending)
	l.ok(l.approve("bea", id)) // she approved before, so this changes nothing
	l.refused(l.approve("dan", id), fsm.ClassPrecondition, "wrong_state")
	l.run("production", id)
}

func TestI5WhoMayApprove(t *testing.T) {
	with := settings(environment("production", approvers(1)))
	with.Identities = map[string]string{"Gus@Example.org": "corp\\gus", "": "bea"} // no address is nobody's
	record := func(l *lab) string {
		return l.commit("production", "c1", func(m *pb.CreateDeployment) {
			m.InitiatedBy = "ida"
			m.Contributors = []*pb.ContributorValue{
				{Name: "Ann Author", Email: "ann@example.org", Role: "author", Commit: "c0ffee1"},
				{Name: "Kim", Role: "co-author"},
				{Name: "Gus", Email: "gus@example.org", Role: "co-author"},
			}
		})
	}
	for who, reason := range map[string]string{
		"ann@example.org": "contributor", "ANN AUTHOR": "contributor", "Ida": "contributor",
		`CORP\gus`: "contributor", "": "no_identity", fsm.Watcher: "no_identity", "bea": "",
	} {
		l := newLab(t)
		l.ok(l.submit("admin", &pb.SetSettings{Settings: with}))
		id := record(l)
		if r := l.approve(who, id); reason != "" {
			l.refused(r, fsm.ClassDenied, fsm.Code(reason))
			l.is(id, fsm.AwaitingApproval)
			if named := strings.Contains(r.Refusal.Message, "with commit c0ffee1"); named != strings.HasPrefix(strings.ToLower(who), "ann") {
				t.Errorf("%s: %s", who, r.Refusal.Message)
			}
		} else {
			l.ok(r)
		}
	}
}

// Each of many approvers counts once, for a deployment and for a rollback that needs approval.
func TestManyApprovers(t *testing.T) {
	policy := gatedPolicy()
	policy.RequiresApproval = true
	policy.MinimumApprovers = 6
	l := newLab(t, environment("production", policy))
	team := []string{"bea", "cyd", "dan", "eve", "fay", "gus"}
	everybody := func(id string) {
		for _, who := range team {
			l.ok(l.approve(who, id))
		}
	}
	for _, commit := range []string{"c1", "c2"} {
		id := l.commit("production", commit)
		everybody(id)
		for i, given := range l.deployment(id).Approvals {
			if given.Approver != team[i] {
				t.Errorf("approval %d is %s's", i, given.Approver)
			}
		}
		l.run("production", id)
		l.advance(minute)
	}
	subject := l.ok(l.rollback("production", "")).DeploymentID
	l.refused(l.submit("root", &pb.ApproveCommand{DeploymentId: subject, Override: true, Reason: " \t"}), fsm.ClassInvalid, "no_reason")
	everybody(subject)
	l.run("production", "")
}

// I5: people cannot approve their own work by another letter case of their identity, whether in Git, in the settings or
// as the caller. Names and addresses of all roles count.
func TestI5OwnWorkInAnyLetterCase(t *testing.T) {
	for _, spelled := range []string{"gus@example.org", "Gus@Example.org", "GUS@EXAMPLE.ORG"} {
		for _, mapped := range []string{"gus@example.org", "Gus@Example.ORG"} {
			for _, caller := range []string{`corp\gus`, `CORP\Gus`, spelled, strings.ToLower(spelled)} {
				for _, as := range []*pb.ContributorValue{{Email: spelled}, {Name: spelled}} {
					l := newLab(t)
					with := settings(environment("production", approvers(1)))
					with.Identities = map[string]string{mapped: `corp\gus`}
					l.ok(l.submit("admin", &pb.SetSettings{Settings: with}))
					id := l.commit("production", "c1", func(m *pb.CreateDeployment) { m.Contributors = []*pb.ContributorValue{as} })
					l.refused(l.approve(caller, id), fsm.ClassDenied, "contributor")
				}
			}
		}
	}
}

func TestAuthorMayApproveWherePolicyAllows(t *testing.T) {
	policy := approvers(1)
	policy.ForbidAuthorApproval = false
	l := newLab(t, environment("production", policy))
	id := l.commit("production", "c1", func(m *pb.CreateDeployment) {
		m.Contributors = []*pb.ContributorValue{{Name: "ann", Role: "author"}}
	})
	l.ok(l.approve("ann", id))
	l.is(id, fsm.Pending)
}

func TestI5ApprovalIsBoundToCommitDigestAndPolicy(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	id := l.commit("production", "c1")
	d := l.deployment(id)
	for _, m := range []*pb.ApproveCommand{
		{ExpectedCommit: "c0"}, {ExpectedDigest: digestOf("c0")}, {ExpectedPolicyDigest: "00"},
	} {
		m.DeploymentId = id
		l.refused(l.submit("bea", m), fsm.ClassPrecondition, "changed")
	}
	l.ok(l.submit("bea", &pb.ApproveCommand{
		DeploymentId: id, ExpectedCommit: d.Commit, ExpectedDigest: d.Digest, ExpectedPolicyDigest: d.Policy.Digest(),
	}))
	l.ok(l.submit("bea", &pb.ApproveCommand{ // hexadecimal digits are the same in either letter case
		DeploymentId: id, ExpectedCommit: strings.ToUpper(d.Commit), ExpectedDigest: strings.ToUpper(d.Digest),
		ExpectedPolicyDigest: strings.ToUpper(d.Policy.Digest()),
	}))
}

func TestI5AnotherPolicyVoidsApprovals(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	id := l.commit("production", "c1")
	l.ok(l.approve("bea", id))
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", approvers(1)))}))
	if d := l.is(id, fsm.AwaitingApproval); len(d.Approvals) != 0 || d.Required != 1 {
		t.Fatalf("under the new policy: %d approvals of %d", len(d.Approvals), d.Required)
	}
	l.ok(l.approve("bea", id))
	l.is(id, fsm.Pending)
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", approvers(3)))}))
	l.is(id, fsm.AwaitingApproval)
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", plainPolicy()))}))
	l.is(id, fsm.Pending)
	l.run("production", id)
}

// A change of the policy file needs the approvals of the policy before it.
func TestPolicyInAVersionTakesEffectWithIt(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	id := l.commit("production", "c1", func(m *pb.CreateDeployment) { m.NextPolicy = plainPolicy() })
	l.is(id, fsm.AwaitingApproval)
	second := l.commit("production", "c2")
	l.ok(l.approve("bea", second))
	l.is(id, fsm.Superseded)
	l.run("production", second)

	third := l.commit("production", "c3", func(m *pb.CreateDeployment) { m.NextPolicy = plainPolicy() })
	l.ok(l.approve("bea", third))
	l.bring("production", third)
	if fsm.PolicyInForce(l.state, "production").RequiresApproval {
		t.Fatal("the policy of the active content is not in force")
	}
	l.ok(l.finish("production", "a", "b", "c"))
	l.is(l.commit("production", "c4"), fsm.Pending)
}

func TestReasonsForApproval(t *testing.T) {
	policy := plainPolicy()
	policy.MinimumRisk = pb.RiskValue_RISK_VALUE_HIGH
	policy.ApproveRewrite = true
	policy.ApproveAfterRollback = true
	for _, test := range []struct {
		name   string
		alter  func(*pb.CreateDeployment)
		reason string
	}{
		{"medium risk", func(m *pb.CreateDeployment) { m.Risk = pb.RiskValue_RISK_VALUE_MEDIUM }, ""},
		{"a risk that nobody judged", func(m *pb.CreateDeployment) { m.Risk = 0 }, fsm.ReasonRisk},
		{"high risk", func(m *pb.CreateDeployment) { m.Risk = pb.RiskValue_RISK_VALUE_HIGH }, fsm.ReasonRisk},
		{"I13 rewritten", func(m *pb.CreateDeployment) { m.Rewritten = true }, fsm.ReasonRewritten},
	} {
		t.Run(test.name, func(t *testing.T) {
			l := newLab(t, environment("production", policy))
			d := l.deployment(l.commit("production", "c1", test.alter))
			switch {
			case test.reason == "" && d.State != fsm.Pending:
				t.Fatalf("it is %s for %v", d.State, d.ApprovalReasons)
			case test.reason != "" && (d.State != fsm.AwaitingApproval || len(d.ApprovalReasons) != 1 || d.ApprovalReasons[0] != test.reason):
				t.Fatalf("it is %s for %v, want %s", d.State, d.ApprovalReasons, test.reason)
			}
		})
	}
}

func TestReplayRollbackAsksForOneApproval(t *testing.T) {
	policy := plainPolicy()
	policy.ApproveAfterRollback = true
	l := newLab(t, environment("production", policy))
	l.raise(twelfthFormat)
	l.deploy("production", "c1")
	l.deploy("production", "c2")
	l.ok(l.rollback("production", ""))
	l.run("production", "")
	id := l.commit("production", "c3")
	if d := l.is(id, fsm.AwaitingApproval); d.ApprovalReasons[0] != fsm.ReasonAfterRollback {
		t.Fatalf("it waits for %v", d.ApprovalReasons)
	}
	l.ok(l.approve("bea", id))
	l.run("production", id)
	l.is(l.commit("production", "c4"), fsm.Pending)
}

func TestLiftingTheHoldOfARewrittenBranchApprovesIt(t *testing.T) {
	policy := plainPolicy()
	policy.ApproveRewrite = true
	policy.ForbidAuthorApproval = true
	l := newLab(t, environment("production", policy))
	id := l.commit("production", "c1", func(m *pb.CreateDeployment) {
		m.Rewritten = true
		m.Contributors = []*pb.ContributorValue{{Name: "ann"}}
	})
	l.ok(l.submit("ann", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	l.is(id, fsm.AwaitingApproval) // contributors cannot approve their own work this way either
	l.ok(l.submit("bea", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	l.is(id, fsm.Pending)
	l.ok(l.submit("cyd", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	for r := range l.state.Audit(0) {
		if r.Action == "deployment.approve" && r.Actor != "bea" {
			t.Errorf("%s approved what was approved", r.Actor)
		}
	}
}

func TestRejectAndApproveRace(t *testing.T) {
	for _, rejectFirst := range []bool{true, false} {
		l := newLab(t, environment("production", approvers(1)))
		id := l.commit("production", "c1")
		approve := &pb.ApproveCommand{DeploymentId: id}
		reject := &pb.RejectCommand{DeploymentId: id, Reason: "not today"}
		if rejectFirst {
			l.ok(l.submit("bea", reject))
			l.refused(l.submit("cyd", approve), fsm.ClassPrecondition, "wrong_state")
			if d := l.is(id, fsm.Failed); d.ReasonCode != "rejected" || l.state.Hold("production", d.Digest) == nil {
				t.Fatalf("the record is %+v", d)
			}
			continue
		}
		l.ok(l.submit("cyd", approve))
		l.refused(l.submit("bea", reject), fsm.ClassPrecondition, "wrong_state")
		l.is(id, fsm.Pending)
	}
}

func TestApprovalOfARejectedDeploymentIsRefused(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	id := l.commit("production", "c1")
	l.ok(l.approve("bea", id))
	l.ok(l.submit("cyd", &pb.RejectCommand{DeploymentId: id, Reason: "no"}))
	l.refused(l.approve("bea", id), fsm.ClassPrecondition, "wrong_state")
	l.refused(l.submit("cyd", &pb.RejectCommand{DeploymentId: id, Reason: " "}), fsm.ClassInvalid, "no_reason")
	l.ok(l.submit("ann", &pb.RetryCommand{DeploymentId: id}))
	if d := l.is(id, fsm.AwaitingApproval); len(d.Approvals) != 0 {
		t.Fatal("an approval outlived the rejection")
	}
	l.refused(l.approve("ann", id), fsm.ClassDenied, "contributor") // whoever retries a deployment is its initiator
}

func TestApprovalExpires(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	id := l.commit("production", "c1")
	expire := func() fsm.Result {
		return l.lead(&pb.ExpireApproval{Environment: "production", ExpectedSequence: l.env("production").Sequence, DeploymentId: id})
	}
	l.advance(24*hour - 1)
	l.refused(expire(), fsm.ClassAborted, "not_expired")
	l.newTerm()
	l.advance(1)
	l.ok(expire())
	d := l.is(id, fsm.Failed)
	if d.ReasonCode != "approval_timeout" || l.env("production").Counters.ApprovalTimeouts != 1 || l.state.Hold("production", d.Digest) == nil {
		t.Fatalf("the record is %+v", d)
	}
	l.refused(expire(), fsm.ClassAborted, "not_expired")
	id = "nonsense"
	l.refused(expire(), fsm.ClassAborted, "not_expired")
}

func TestOverride(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	id := l.commit("production", "c1", func(m *pb.CreateDeployment) { m.InitiatedBy = "admin" })
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "production", Reason: "freeze"}))
	l.refused(l.submit("admin", &pb.ApproveCommand{DeploymentId: id, Override: true, Reason: " "}), fsm.ClassInvalid, "no_reason")
	l.ok(l.submit("admin", &pb.ApproveCommand{DeploymentId: id, Override: true, Reason: "fire"}))
	if !l.audited("deployment.override", "fire") {
		t.Fatal("the override is not in the audit")
	}
	l.run("production", id)
	l.serves("production", id)
	if l.deployment(id).Overridden {
		t.Fatal("an override counts for one attempt")
	}
	l.refused(l.submit("admin", &pb.ApproveCommand{DeploymentId: id, Override: true, Reason: "again"}), fsm.ClassPrecondition, "wrong_state")
}

// A deployment that awaits approval only because of an earlier rollback continues automatically once something new is
// served.
func TestReplayApprovalRequestEndsWithItsReason(t *testing.T) {
	policy := plainPolicy()
	policy.ApproveAfterRollback = true
	l := newLab(t, environment("production", policy))
	l.raise(twelfthFormat)
	l.deploy("production", "c1")
	l.deploy("production", "c2")
	l.ok(l.rollback("production", ""))
	l.run("production", "")
	third := l.commit("production", "c3")
	l.ok(l.approve("bea", third))
	l.ok(l.begin("production", third))
	fourth := l.commit("production", "c4")
	l.is(fourth, fsm.AwaitingApproval)
	l.ok(l.stage("production", "a", "b", "c"))
	l.ok(l.activate("production"))
	if d := l.is(fourth, fsm.Pending); d.Required != 0 || len(d.ApprovalReasons) != 0 {
		t.Errorf("it is not asked for, and the record has %+v", d)
	}
}

// Approvals under the same policy still count when one of the reasons for them is gone.
func TestApprovalsOutliveAReasonThatWentAway(t *testing.T) {
	policy := approvers(1)
	policy.ApproveAfterRollback = true
	l := newLab(t, environment("production", policy))
	l.approved("production", "c1")
	l.approved("production", "c2")
	l.ok(l.rollback("production", ""))
	l.run("production", "")
	third := l.commit("production", "c3")
	l.ok(l.approve("bea", third))
	l.ok(l.begin("production", third))
	fourth := l.commit("production", "c4")
	l.ok(l.approve("bea", fourth))
	l.ok(l.stage("production", "a", "b", "c"))
	l.ok(l.activate("production"))
	if d := l.is(fourth, fsm.Pending); len(d.Approvals) != 1 || len(d.ApprovalReasons) != 1 {
		t.Fatalf("it was approved, and is %+v", d)
	}
}

// serveApproved lets production serve commits one after the other, each after an approval.
func (l *lab) serveApproved(commits ...string) {
	l.t.Helper()
	for _, commit := range commits {
		id := l.commit("production", commit)
		l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: id}))
		l.run("production", id)
		l.advance(minute)
	}
}

// Whoever approves a deployment does not approve the rollback that waits beside it.
func TestApprovalsAreForOneThing(t *testing.T) {
	p := approvers(1)
	p.RollbackRequiresApproval = true
	l := newLab(t, environment("production", p))
	l.serveApproved("c1", "c2")
	next := l.commit("production", "c3")
	l.ok(l.submit("ann", &pb.RollbackCommand{Environment: "production", Reason: "broken"}))
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: next}))
	if op := l.env("production").Operation; !op.Gated || len(op.Approvals) != 0 || len(l.deployment(next).Approvals) != 1 {
		t.Errorf("the rollback is %+v, the deployment has %v", op, l.deployment(next).Approvals)
	}
}

// The policy that a commit brings counts only as long as nothing is active: later, the one in effect decides.
func TestOwnPolicyOfALaterCommit(t *testing.T) {
	l := newLab(t)
	strict := func(m *pb.CreateDeployment) { m.NextPolicy = approvers(1) }
	first := l.commit("production", "c1", strict)
	l.is(first, fsm.AwaitingApproval)
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: first}))
	l.run("production", first)
	l.advance(minute)
	if d := l.deployment(l.commit("production", "c2", func(m *pb.CreateDeployment) { m.NextPolicy = approvers(2) })); d.Required > 1 || len(d.Policies()) != 1 {
		t.Errorf("it needs %d approvals", d.Required)
	}
}

// Approvals outlive the first activation, and a change of the policy does not forget who approved before an override.
func TestFormat13ApprovalsThatStay(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	first := l.commit("production", "c1")
	l.ok(l.approve("bea", first))
	l.ok(l.begin("production", first))
	second := l.commit("production", "c2")
	l.ok(l.approve("cyd", second))
	l.ok(l.stage("production", "a", "b", "c"))
	l.ok(l.activate("production"))
	l.is(second, fsm.Pending)

	l = newLab(t, environment("production", approvers(2)))
	overridden := l.commit("production", "c1")
	l.ok(l.approve("bea", overridden))
	l.ok(l.submit("admin", &pb.ApproveCommand{DeploymentId: overridden, Override: true, Reason: "outage"}))
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", approvers(3)))}))
	if d := l.is(overridden, fsm.Pending); len(d.Approvals) != 1 {
		t.Errorf("the approvals are %+v", d.Approvals)
	}
}

// An approval from before a rollback does not count after it, if the policy requires approvals after rollbacks. An
// override does: whoever gave it decided about everything.
func TestReplayApprovalsFromBeforeARollback(t *testing.T) {
	p := approvers(1)
	p.ApproveAfterRollback = true
	for _, override := range []bool{false, true} {
		l := newLab(t, environment("production", p))
		l.serveApproved("c1", "c2")
		next := l.commit("production", "c3")
		l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: next, Override: override, Reason: "agreed"}))
		l.ok(l.submit("ann", &pb.RollbackCommand{Environment: "production", Reason: "broken"}))
		l.run("production", "")
		want := fsm.AwaitingApproval
		if override {
			want = fsm.Pending
		}
		if d := l.is(next, want); !override && len(d.Approvals) > 0 {
			t.Errorf("it still has the approvals %+v", d.Approvals)
		}
	}
}

// Whoever repeats an approval must not take a deployment for served that was rolled back since.
func TestRepeatedApprovalOfARolledBackDeployment(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	var id string
	for _, commit := range []string{"c1", "c2"} {
		id = l.commit("production", commit)
		l.ok(l.approve("bea", id))
		l.run("production", id)
	}
	l.ok(l.approve("bea", id))
	l.ok(l.rollback("production", ""))
	l.run("production", "")
	l.refused(l.approve("bea", id), fsm.ClassPrecondition, "wrong_state")
}

func TestOnlyAPendingApprovalRequestExpires(t *testing.T) {
	for _, d := range []fsm.Deployment{{State: fsm.Pending, AwaitingSince: start}, {State: fsm.AwaitingApproval}} {
		if d.ApprovalExpires() != 0 || d.ReminderDue() != 0 {
			t.Errorf("%+v", d)
		}
	}
}
