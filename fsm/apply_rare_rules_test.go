package fsm_test

import (
	"fmt"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

func TestDeploymentsOfARetiredEnvironmentTakeNoCommands(t *testing.T) {
	l := newLab(t, environment("production", plainPolicy()), environment("staging", plainPolicy()))
	id := l.commit("staging", "c1")
	l.ok(l.begin("staging", id))
	l.ok(l.stage("staging", "a: no"))
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", plainPolicy()))}))
	l.refused(l.submit("ann", &pb.RetryCommand{DeploymentId: id}), fsm.ClassNotFound, "unknown_environment")
}

func TestDataFileCannotBeRemovedWhileItIsStaged(t *testing.T) {
	l := storeLab(t, 100)
	id := l.createFiles("production", "roads")
	l.ok(l.begin("production", id))
	remove := &pb.RemoveData{Sha256: l.dataFile("roads").SHA256, Reason: "personal data"}
	l.refused(l.submit("admin", remove), fsm.ClassPrecondition, "data_in_use")
	l.ok(l.stage("production", "a: no"))
	l.ok(l.submit("admin", remove))
}

// A retry would have nothing to stage.
func TestRetryNeedsVersionThatIsStillRetained(t *testing.T) {
	l := storeLab(t, 100)
	id := l.createFiles("production", "roads")
	l.ok(l.begin("production", id))
	l.ok(l.stage("production", "a: no"))
	l.ok(l.submit("admin", &pb.RemoveData{Sha256: l.dataFile("roads").SHA256, Reason: "personal data"}))
	l.refused(l.submit("ann", &pb.RetryCommand{DeploymentId: id}), fsm.ClassPrecondition, "no_content")
}

func TestVerificationDoesNotBringBackARemovedNode(t *testing.T) {
	l := newLab(t)
	id := l.commit("production", "c1")
	l.bring("production", id)
	finish := &pb.FinishDeployment{
		Environment: "production", Operation: l.operation("production"), Answers: l.responses(threeVoters()),
	}
	l.ok(l.lead(&pb.ForgetNode{NodeId: "c"}))
	finish.ExpectedSequence = l.env("production").Sequence
	l.ok(l.lead(finish))
	if node := l.state.Node("c"); node != nil {
		t.Errorf("%+v", node)
	}
}

// The time that a deployment has spent in one environment says nothing about another.
func TestGateForgetsItsEvidenceWhenItNamesAnotherEnvironment(t *testing.T) {
	g := newLayered(t)
	id := g.both(mistake)
	g.watch(hour - minute)
	if d := g.deployment(id); d.UpstreamStatus == nil || d.Evidence == nil {
		t.Fatalf("staging has not tried it: %+v", d)
	}
	g.ok(g.submit("admin", &pb.SetSettings{Settings: settings(gatedBy("lab"), environment("staging", plainPolicy()), environment("lab", plainPolicy()))}))
	if d := g.deployment(id); d.UpstreamStatus != nil || d.Evidence != nil {
		t.Errorf("it keeps %+v and %+v", d.UpstreamStatus, d.Evidence)
	}
	g.watch(minute)
	g.closed(id)
}

// The branch can move on before a poll of a commit is recorded. Its deployment then finds its twin in staging by the commit.
func TestGateFindsTheTwinOfACommitThatNoPollRecorded(t *testing.T) {
	g := newLayered(t)
	g.advance(second)
	ids := map[string]string{}
	poll := &pb.ObservePoll{Branch: "main", Head: "later"}
	for _, name := range []string{"staging", "production"} {
		g.upload(name + mistake)
		ids[name] = g.ok(g.lead(g.creation(name, "unpolled", name+mistake))).DeploymentID
		poll.Findings = append(poll.Findings, &pb.PollFinding{Environment: name, Commit: "later", Digest: digestOf(fmt.Sprint(name, correction))})
	}
	g.advance(second)
	g.ok(g.lead(poll))
	got := g.deployment(ids["production"]).UpstreamStatus
	if want := g.deployment(ids["staging"]).Digest; got == nil || got.Digest != want {
		t.Errorf("it waits for %+v, want the digest %s", got, want)
	}
}

func TestI16RetryWithAnOverrideIsAudited(t *testing.T) {
	for _, override := range []bool{false, true} {
		l := newLab(t)
		id := l.commit("production", "c1")
		l.ok(l.begin("production", id))
		l.ok(l.stage("production", "a: no"))
		l.ok(l.submit("ann", &pb.RetryCommand{DeploymentId: id, Override: override, Reason: "outage"}))
		explained := slices.ContainsFunc(l.deployment(id).History, func(line fsm.Transition) bool { return line.Message == "retried by ann: outage" })
		if !explained || l.audited("deployment.override", "outage") != override {
			t.Errorf("override %t: the reason is in the history: %t; or the audit is wrong", override, explained)
		}
	}
}

// One of two approvers has decided when the environment is rolled back. The deployment may bring the mistake back.
func TestReplayI5RollbackAlsoDropsPartialApprovals(t *testing.T) {
	l := newLab(t, environment("production", approvers(2)))
	l.raise(twelfthFormat)
	for _, commit := range []string{"c1", "c2"} {
		id := l.commit("production", commit)
		overridden(l, id)
		l.run("production", id)
	}
	id := l.commit("production", "c3")
	approvedByBea(l, id)
	l.is(id, fsm.AwaitingApproval)
	l.ok(l.rollback("production", ""))
	l.run("production", "")
	if d := l.is(id, fsm.AwaitingApproval); len(d.Approvals) > 0 {
		t.Errorf("the approvals %+v stay", d.Approvals)
	}
}
