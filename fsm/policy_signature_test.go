package fsm_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func signedOnly(mode string) *pb.EnvironmentValue {
	e := environment("production", plainPolicy())
	e.Verification = &pb.VerificationValue{Mode: mode}
	return e
}

func withSignature(status string) func(*pb.CreateDeployment) {
	return func(m *pb.CreateDeployment) {
		m.Signature = &pb.SignatureValue{Status: status, Commit: m.GetCommit(), Signer: "grace@example.com", Key: "SHA256:x", Detail: "why"}
	}
}

// If signatures are required, no commit without a good one is recorded as deployable, whatever a leader proposes.
func TestRequiredSignatures(t *testing.T) {
	l := newLab(t, signedOnly("required"))
	for commit, alter := range map[string]func(*pb.CreateDeployment){
		"c1": func(*pb.CreateDeployment) {}, "c2": withSignature("unsigned"), "c3": withSignature("expired"),
	} {
		l.upload(commit)
		m := l.creation("production", commit, commit)
		alter(m)
		l.refused(l.lead(m), fsm.ClassPrecondition, "verification_required")
	}
	d := l.deployment(l.commit("production", "c4", withSignature("good")))
	if d.Signature.Signer != "grace@example.com" || d.Signature.Key != "SHA256:x" {
		t.Errorf("%+v", d.Signature)
	}
	audited := false
	for r := range l.state.Audit(0) {
		audited = audited || strings.Contains(r.Detail, "signed by grace@example.com (SHA256:x)")
	}
	if !audited {
		t.Error("the signer is not in the audit")
	}
	l.run("production", d.ID)
}

// In the mode warn, all commits are accepted, and the results of the checks are recorded.
func TestSignaturesThatOnlyWarn(t *testing.T) {
	l := newLab(t, signedOnly("warn"))
	if d := l.is(l.commit("production", "c1", withSignature("unsigned")), fsm.Pending); d.Signature.Status != "unsigned" {
		t.Errorf("%+v", d.Signature)
	}
	l.refused(l.submit("ann", &pb.SetSettings{Settings: settings(signedOnly("perhaps"))}), fsm.ClassInvalid, "bad_verification")
}

// When signatures become required, waiting deployments without a good one fail, and earlier failed ones cannot be
// retried.
func TestSignaturesBecomeRequired(t *testing.T) {
	l := newLab(t, signedOnly("none"))
	old := l.commit("production", "c1")
	l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: old, Reason: "later"}))
	waiting := l.commit("production", "c2")
	l.ok(l.submit("ann", &pb.SetSettings{Settings: settings(signedOnly("required")), Reason: "policy"}))
	if d := l.is(waiting, fsm.Failed); d.ReasonCode != "verification_required" {
		t.Errorf("%s", d.ReasonCode)
	}
	for _, id := range []string{old, waiting} {
		l.refused(l.submit("ann", &pb.RetryCommand{DeploymentId: id}), fsm.ClassPrecondition, "verification_required")
		l.refused(l.submit("ann", &pb.RetryCommand{DeploymentId: id, Override: true, Reason: "now"}), fsm.ClassPrecondition, "verification_required")
	}
}

// unsignedCreation returns the command for a commit that is refused for its signature.
func (l *lab) unsignedCreation(commit, text string) *pb.CreateDeployment {
	m := l.creation("production", commit, text)
	withSignature("unsigned")(m)
	m.Problems = []string{"commit " + commit + " is not signed"}
	m.ReasonCode = "signature_unsigned"
	return m
}

// I12: a commit that is refused for its signature keeps its record when it is accepted later. The hold is on the
// commit, so the same version in a signed commit is deployed.
func TestI12RefusedSignatureIsTheSameRecord(t *testing.T) {
	l := newLab(t, signedOnly("required"))
	id := l.ok(l.lead(l.unsignedCreation("c1", "one"))).DeploymentID
	d := l.is(id, fsm.Failed)
	if d.Digest == "" || d.ReasonCode != "signature_unsigned" || l.state.Hold("production", "commit:c1") == nil || l.state.Hold("production", d.Digest) != nil {
		t.Fatalf("%+v", d)
	}
	l.refused(l.lead(l.unsignedCreation("c1", "one")), fsm.ClassPrecondition, "held")
	l.refused(l.submit("ann", &pb.RetryCommand{DeploymentId: id}), fsm.ClassPrecondition, "no_content")
	l.upload("one")
	other := l.creation("production", "c2", "one")
	withSignature("good")(other)
	l.run("production", l.ok(l.lead(other)).DeploymentID)

	l.ok(l.submit("ann", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	l.ok(l.lead(l.unsignedCreation("c1", "two"))) // the signer is still unknown
	second := l.state.DeploymentByDigest("production", "c1", digestOf("two"))
	l.ok(l.submit("ann", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	l.upload("two")
	good := l.creation("production", "c1", "two")
	withSignature("good")(good)
	if got := l.ok(l.lead(good)).DeploymentID; got != second.ID {
		t.Fatalf("%s is a second record beside %s", got, second.ID)
	}
	l.run("production", second.ID)
	if n := len(l.state.Deployment(second.ID).Problems); n != 0 {
		t.Errorf("%d problems are left", n)
	}
}

// I12: if a branch goes back to a commit that completed before signatures were required, the refusal is added to its
// record, once.
func TestI12CommitThatCompletedIsRefusedLater(t *testing.T) {
	l := newLab(t, signedOnly("none"))
	first := l.deploy("production", "c1")
	l.deploy("production", "c2")
	l.ok(l.submit("ann", &pb.SetSettings{Settings: settings(signedOnly("required")), Reason: "policy"}))
	if got := l.ok(l.lead(l.unsignedCreation("c1", "c1"))).DeploymentID; got != first {
		t.Fatalf("%s is a second record beside %s", got, first)
	}
	if d := l.is(first, fsm.Completed); d.ReasonCode != "signature_unsigned" || l.state.Hold("production", "commit:c1") == nil {
		t.Errorf("%+v", d)
	}
	l.refused(l.lead(l.unsignedCreation("c1", "c1")), fsm.ClassPrecondition, "held")
	l.refused(l.lead(l.unsignedCreation("c2", "c2")), fsm.ClassExists, "recorded") // the active deployment does not change
	l.ok(l.submit("ann", &pb.RollbackCommand{Environment: "production", ToDeploymentId: first, Reason: "it was better"}))
	l.run("production", "")
	if l.state.Hold("production", "commit:c1") != nil {
		t.Error("what is served by a rollback is held")
	}
}

// If the history is too long, anybody may have contributed. Therefore nobody can approve, and only an admin can
// override (I5).
func TestContributorsUnknown(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	id := l.commit("production", "c1", func(m *pb.CreateDeployment) { m.ContributorsUnknown = true })
	l.refused(l.approve("bea", id), fsm.ClassDenied, "contributors_unknown")
	l.is(id, fsm.AwaitingApproval)
	l.ok(l.submit("root", &pb.ApproveCommand{DeploymentId: id, Override: true, Reason: "read it all"}))
	l.is(id, fsm.Pending)

	open := approvers(1)
	open.ForbidAuthorApproval = false
	l = newLab(t, environment("production", open))
	id = l.commit("production", "c1", func(m *pb.CreateDeployment) { m.ContributorsUnknown = true })
	l.ok(l.approve("bea", id))
	l.is(id, fsm.Pending)
}
