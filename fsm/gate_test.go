package fsm_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// pair is a cluster in which production waits for staging for an hour.
type pair struct{ *lab }

func newPair(t testing.TB) *pair {
	t.Helper()
	l := newLab(t, environment("production", plainPolicy()), environment("staging", plainPolicy()))
	l.raise(thirdFormat)
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(gatedBy("staging"), environment("staging", plainPolicy())), Reason: "gate"}))
	return &pair{lab: l}
}

// gatedBy returns production with a policy that makes it wait for another environment for an hour.
func gatedBy(other string) *pb.EnvironmentValue {
	gate := plainPolicy()
	gate.Canonical = []byte("after " + other)
	gate.After = &pb.GateValue{Environment: other, HealthyForMs: hour}
	return environment("production", gate)
}

// push records a commit that changes both environments, and returns its deployments.
func (p *pair) push(commit string) (production, staging string) {
	p.t.Helper()
	p.advance(second)
	production = p.commit("production", commit)
	staging = p.commit("staging", commit)
	p.head(commit, commit)
	return production, staging
}

// head records the poll of a commit with the version that staging has there.
func (p *pair) head(commit, staging string) {
	p.t.Helper()
	p.ok(p.lead(&pb.ObservePoll{Branch: "main", Head: commit, NextPollMs: p.now + 30*second, Findings: []*pb.PollFinding{
		{Environment: "production", Commit: commit, Digest: digestOf(commit)}, {Environment: "staging", Commit: commit, Digest: digestOf(staging)},
	}}))
}

// quiet records a poll that found nothing new.
func (p *pair) quiet(commit string) {
	p.t.Helper()
	p.ok(p.lead(&pb.ObservePoll{Branch: "main", Head: commit, NextPollMs: p.now + 30*second}))
}

func (p *pair) gateStatus(id string) fsm.GateStatus {
	p.t.Helper()
	return p.state.GateStatus(p.deployment(id), p.now)
}

func (p *pair) closed(id string) {
	p.t.Helper()
	p.refused(p.begin("production", id), fsm.ClassPrecondition, fsm.CodeGate)
}

// serve lets staging serve a deployment, with healthy nodes.
func (p *pair) serve(id string) {
	p.t.Helper()
	p.run("staging", id)
}

// health records whether a node can read the data of staging.
func (p *pair) health(good bool) {
	p.t.Helper()
	env := p.env("staging")
	p.ok(p.lead(&pb.ObserveNode{NodeId: "a", Incarnation: "a1", Available: true, Format: thirdFormat, Serves: []*pb.ServedValue{{
		Environment: "staging", Epoch: env.Active.Epoch, ActivationIndex: env.Active.Index, Digest: env.Active.Digest, Healthy: good, Message: "the table is gone",
	}}}))
}

func TestReplayGateOpensAfterTheTime(t *testing.T) {
	p := newPair(t)
	production, staging := p.push("c1")
	p.closed(production)
	p.serve(staging)
	if got := p.gateStatus(production); got.Open || got.Opens != p.now+hour {
		t.Errorf("%+v", got)
	}
	p.advance(hour - 1)
	p.closed(production)
	p.advance(1)
	p.run("production", production)
	p.serves("production", production)
}

// A commit that changes nothing for staging counts at once, if staging serves that version.
func TestReplayGateForACommitThatStagingHasAlready(t *testing.T) {
	p := newPair(t)
	_, staging := p.push("c1")
	p.serve(staging)
	p.advance(hour)
	production := p.commit("production", "c2")
	p.head("c2", "c1")
	if got := p.gateStatus(production); got.Opens != p.now+hour {
		t.Errorf("%+v", got)
	}
}

func TestOverridePassesTheGate(t *testing.T) {
	p := newPair(t)
	production, _ := p.push("c1")
	p.ok(p.submit("admin", &pb.ApproveCommand{DeploymentId: production, Override: true, Reason: "outage"}))
	p.run("production", production)
}

// Newer healthy commits do not restart the wait.
func TestNewerCommitsDoNotRestartTheWait(t *testing.T) {
	p := newPair(t)
	first, staging := p.push("c1")
	p.serve(staging)
	opens := p.gateStatus(first).Opens
	for _, commit := range []string{"c2", "c3"} {
		p.advance(10 * minute)
		_, staging := p.push(commit)
		p.serve(staging)
	}
	if got := p.gateStatus(first); got.Opens != opens {
		t.Errorf("it opens %d ms later", got.Opens-opens)
	}
}

// What staging rolled back, refused or skipped never passes.
func TestReplayLostCommitsNeverPass(t *testing.T) {
	for name, lose := range map[string]func(*pair, string){
		"rolled back": func(p *pair, staging string) {
			p.serve(staging)
			r := p.ok(p.submit("admin", &pb.RollbackCommand{Environment: "staging", Reason: "broken"}))
			p.run("staging", r.DeploymentID)
		},
		"refused": func(p *pair, staging string) {
			p.ok(p.begin("staging", staging))
			p.ok(p.stage("staging", "a: no such table", "b", "c"))
		},
		"skipped": func(p *pair, _ string) { p.push("c3") },
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			_, staging := p.push("c1")
			p.serve(staging)
			p.advance(minute)
			production, staging := p.push("c2")
			lose(p, staging)
			p.advance(24 * hour)
			if got := p.gateStatus(production); got.Open || !got.Lost {
				t.Errorf("%+v", got)
			}
		})
	}
}

// A commit that fails its verification never passes, also if it stays active because there is nothing to go back to.
func TestReplayCommitThatFailedNeverPasses(t *testing.T) {
	p := newPair(t)
	production, staging := p.push("c1")
	p.bring("staging", staging)
	p.ok(p.finish("staging", "a: the table is empty", "b", "c"))
	p.is(staging, fsm.Failed)
	p.health(true)
	p.quiet("c1")
	if got := p.gateStatus(production); got.Opens > 0 || !got.Lost {
		t.Errorf("after the data were mended: %+v", got)
	}
	_, staging = p.push("c2")
	p.serve(staging)
	p.advance(24 * hour)
	if got := p.gateStatus(production); got.Open || !got.Lost {
		t.Errorf("%+v", got)
	}
}

// The branch goes back to what staging serves, while staging tries a newer commit, which fails.
func TestReplayGateAfterAFailedAttempt(t *testing.T) {
	p := newPair(t)
	first, staging := p.push("c1")
	p.serve(staging)
	p.ok(p.submit("admin", &pb.CancelCommand{DeploymentId: first, Reason: "not today"}))
	_, staging = p.push("c2")
	p.ok(p.begin("staging", staging))
	p.ok(p.submit("admin", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	back := p.commit("production", "c1")
	p.head("c1", "c1")
	p.ok(p.stage("staging", "a: no such table", "b", "c"))
	p.quiet("c1")
	if got := p.gateStatus(back); got.Opens != p.now+hour {
		t.Errorf("%+v", got)
	}
}

// A rollback over several commits takes back all of them, and keeps those before.
func TestReplayRollbackOverSeveralCommits(t *testing.T) {
	for target := range 2 {
		p := newPair(t)
		var production, staging [3]string
		for i, commit := range []string{"c1", "c2", "c3"} {
			production[i], staging[i] = p.push(commit)
			p.serve(staging[i])
			p.advance(minute)
		}
		r := p.ok(p.submit("admin", &pb.RollbackCommand{Environment: "staging", ToDeploymentId: staging[target], Reason: "broken"}))
		p.run("staging", r.DeploymentID)
		if got := p.gateStatus(production[0]); got.Opens == 0 {
			t.Errorf("the first commit was not rolled back: %+v", got)
		}
		if got := p.gateStatus(production[2]); !got.Lost {
			t.Errorf("the newest commit was rolled back: %+v", got)
		}
	}
}

// A rollback of staging says nothing about deployments that do not wait for staging, or of which staging has seen nothing yet.
func TestReplayRollbackOfAnotherEnvironment(t *testing.T) {
	for name, test := range map[string]struct {
		before, after *pb.EnvironmentValue // production, while its commit passes its gate, and then
		want          func(now int64) fsm.GateStatus
	}{
		"another gate":                           {gatedBy("test"), gatedBy("test"), func(now int64) fsm.GateStatus { return fsm.GateStatus{Opens: now + hour - minute, Healthy: minute} }},
		"no gate any more":                       {gatedBy("test"), environment("production", plainPolicy()), func(int64) fsm.GateStatus { return fsm.GateStatus{Open: true} }},
		"a commit that staging has not seen yet": {gatedBy("staging"), gatedBy("staging"), func(int64) fsm.GateStatus { return fsm.GateStatus{} }},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			set := func(production *pb.EnvironmentValue) {
				p.ok(p.submit("admin", &pb.SetSettings{Settings: settings(production, environment("staging", plainPolicy()), environment("test", plainPolicy()))}))
			}
			set(test.before)
			p.deploy("staging", "c1")
			p.deploy("staging", "c2")
			production := p.commit("production", "c3")
			p.ok(p.lead(&pb.ObservePoll{Branch: "main", Head: "c3", Findings: []*pb.PollFinding{{Environment: "test", Commit: "c3", Digest: digestOf("c3")}}}))
			p.deploy("test", "c3")
			set(test.after)
			p.run("staging", p.ok(p.submit("admin", &pb.RollbackCommand{Environment: "staging", Reason: "broken"})).DeploymentID)
			if got := p.gateStatus(production); got != test.want(p.now) {
				t.Errorf("%+v", got)
			}
		})
	}
}

// A gate that names no environment lets nothing through, and the environment goes on otherwise.
func TestGateThatLeadsNowhere(t *testing.T) {
	p := newPair(t)
	p.ok(p.submit("admin", &pb.SetSettings{Settings: settings(gatedBy("nowhere"), environment("staging", plainPolicy()))}))
	production, _ := p.push("c1")
	if got := p.gateStatus(production); !got.Unfit || got.Open {
		t.Errorf("%+v", got)
	}
	p.closed(production)
}

// What staging serves counts only after its verification, and a poll that brings nothing new changes no record.
func TestReplayVersionCountsAfterItsVerification(t *testing.T) {
	p := newPair(t)
	production, staging := p.push("c1")
	p.bring("staging", staging)
	before := p.deployment(production)
	p.head("c1", "c1")
	if got := p.gateStatus(production); got.Opens != 0 || got.Lost || p.deployment(production) != before {
		t.Errorf("%+v", got)
	}
	p.ok(p.finish("staging", "a", "b", "c"))
	if got := p.gateStatus(production); got.Opens != p.now+hour {
		t.Errorf("%+v", got)
	}
}

// After a dry run, a deployment waits again, behind newer ones. It keeps its place when one of these gets an override.
func TestReplayOldestKeepsItsPlaceAfterADryRun(t *testing.T) {
	p := newPair(t)
	first, staging := p.push("c1")
	p.serve(staging)
	p.advance(hour)
	dry := settings(gatedBy("staging"), environment("staging", plainPolicy()))
	dry.DryRun = true
	p.ok(p.submit("admin", &pb.SetSettings{Settings: dry}))
	p.ok(p.begin("production", first))
	second, _ := p.push("c2")
	p.push("c3")
	p.ok(p.stage("production", "a", "b", "c"))
	if waiting := p.env("production").Waiting; len(waiting) != 3 || waiting[2] != first {
		t.Fatalf("%q wait", waiting)
	}
	p.ok(p.submit("admin", &pb.ApproveCommand{DeploymentId: second, Override: true, Reason: "outage"}))
	p.is(first, fsm.Pending)
}

// An outage of staging restarts the wait. The restart of a node is none.
func TestReplayOutageRestartsTheWait(t *testing.T) {
	p := newPair(t)
	production, staging := p.push("c1")
	p.serve(staging)
	opens := p.gateStatus(production).Opens
	p.observe("a", false)
	p.advance(10 * minute)
	p.observe("a", true)
	p.health(false)
	p.advance(50 * second)
	p.health(true)
	if got := p.gateStatus(production).Opens; got != opens {
		t.Errorf("a short trouble moves the end by %d ms", got-opens)
	}
	p.health(false)
	p.advance(hour)
	if got := p.gateStatus(production); got.Open || got.Opens != 0 {
		t.Errorf("staging is broken: %+v", got)
	}
	p.closed(production)
	p.health(true)
	if got := p.gateStatus(production).Opens; got != p.now+hour {
		t.Errorf("after an outage it opens in %d ms", got-p.now)
	}
}

// On a busy branch, staging is in one operation after the other. That does not hide an outage, although each verification
// passes: what was broken at staging already is no failure of the deployment.
func TestReplayCommitsHideNoOutage(t *testing.T) {
	p := newPair(t)
	production, staging := p.push("c0")
	p.serve(staging)
	p.advance(hour / 2)
	p.health(false)
	for i := range 120 {
		commit := fmt.Sprintf("c%d", i+1)
		_, staging := p.push(commit)
		p.bring("staging", staging)
		p.advance(29 * second)
		responses := p.responses([]string{"a", "b", "c"})
		responses[0].Problems = []string{"layer roads: the table is gone"}
		p.ok(p.lead(&pb.FinishDeployment{
			Environment: "staging", ExpectedSequence: p.env("staging").Sequence, Operation: p.operation("staging"), Answers: responses,
		}))
		p.is(staging, fsm.Completed)
		if got := p.env("staging"); got.Health != fsm.Degraded || got.HealthMessage != "node a: layer roads: the table is gone" {
			t.Fatalf("staging is %s: %s", got.Health, got.HealthMessage)
		}
	}
	if got := p.gateStatus(production); got.Open || got.Opens != 0 {
		t.Errorf("staging has been broken for an hour: %+v", got)
	}
	p.closed(production)
	p.health(true)
	if got := p.gateStatus(production).Opens; got != p.now+hour {
		t.Errorf("after the outage it opens in %d ms", got-p.now)
	}
}

// What breaks while a deployment of staging is under way counts from then on.
func TestOutageDuringAnOperation(t *testing.T) {
	p := newPair(t)
	production, staging := p.push("c1")
	p.serve(staging)
	p.advance(hour - minute)
	_, staging = p.push("c2")
	p.ok(p.begin("staging", staging))
	p.health(false)
	p.advance(minute)
	if got := p.gateStatus(production); got.Open || got.Opens != 0 {
		t.Errorf("staging is broken: %+v", got)
	}
}

// An outage with a healthy moment in between is one all the same, also after people were told of it.
func TestReplayHealthyMomentDuringAnOutage(t *testing.T) {
	p := newPair(t)
	production, staging := p.push("c1")
	p.serve(staging)
	p.health(false)
	p.advance(2 * minute)
	p.ok(p.lead(&pb.ReportHealth{Environment: "staging"}))
	p.health(true)
	p.advance(second)
	p.health(false)
	p.advance(hour)
	p.health(true)
	if got := p.gateStatus(production); got.Opens != p.now+hour {
		t.Errorf("%+v, now is %d", got, p.now)
	}
}

// Two wait at a gate: the oldest and the newest. What comes between them is superseded at once.
func TestReplayTwoWaitAtAGate(t *testing.T) {
	p := newPair(t)
	first, staging := p.push("c1")
	p.serve(staging)
	second, staging := p.push("c2")
	p.serve(staging)
	third, staging := p.push("c3")
	p.serve(staging)
	p.is(first, fsm.Pending)
	p.is(second, fsm.Superseded)
	p.is(third, fsm.Pending)
	p.advance(hour)
	p.ok(p.begin("production", third))
	p.is(first, fsm.Superseded)
}

// The oldest gives up its place if it can never pass. Otherwise nothing would be deployed any more.
func TestReplayLostDeploymentGivesUpItsPlace(t *testing.T) {
	p := newPair(t)
	first, _ := p.push("c1")
	second, staging := p.push("c2") // staging skips c1
	p.serve(staging)
	p.is(first, fsm.Pending)
	third, _ := p.push("c3")
	p.is(first, fsm.Superseded)
	p.is(second, fsm.Pending)
	p.is(third, fsm.Pending)
}

// If the branch goes back to a version that waits, what came after it is not deployed in between.
func TestBranchGoesBackToAWaitingDeployment(t *testing.T) {
	p := newPair(t)
	first, staging := p.push("c1")
	p.serve(staging)
	second, staging := p.push("c2")
	p.serve(staging)
	p.ok(p.lead(&pb.ObservePoll{Branch: "main", Head: "c3", Findings: []*pb.PollFinding{{Environment: "production", Commit: "c3", Digest: digestOf("c1")}}}))
	p.is(first, fsm.Pending)
	p.is(second, fsm.Superseded)
}

// Nodes of earlier builds do not know gates. Until every node does, there is none.
func TestReplayNoGateBeforeTheThirdFormat(t *testing.T) {
	l := newLab(t)
	l.raise(secondFormat)
	gate := plainPolicy()
	gate.After = &pb.GateValue{Environment: "staging"}
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", gate), environment("staging", plainPolicy())), Reason: "gate"}))
	id := l.commit("production", "c1", func(m *pb.CreateDeployment) { m.NextPolicy = gate })
	if d := l.deployment(id); d.Gate() != nil || d.NextPolicy.After != nil || d.First {
		t.Errorf("%+v", d)
	}
	l.run("production", id)
}

// A gate that comes with format 3 also counts for a deployment that waits since before, although the text of its policy
// is the same.
func TestReplayNewGateAppliesToAWaitingDeployment(t *testing.T) {
	l := newLab(t)
	l.raise(secondFormat)
	gate := plainPolicy()
	gate.After = &pb.GateValue{Environment: "staging"}
	set := &pb.SetSettings{Settings: settings(environment("production", gate), environment("staging", plainPolicy())), Reason: "gate"}
	l.ok(l.submit("admin", set))
	id := l.commit("production", "c1")
	l.raise(thirdFormat)
	l.ok(l.submit("admin", set))
	l.refused(l.begin("production", id), fsm.ClassPrecondition, fsm.CodeGate)
}

// A policy that gets a gate while a deployment waits looks at the newest commit with the same version, because the branch has
// moved on.
func TestReplayGateForAnEarlierCommit(t *testing.T) {
	l := newLab(t, environment("production", plainPolicy()), environment("staging", plainPolicy()))
	l.raise(thirdFormat)
	p := &pair{lab: l}
	production := l.commit("production", "c1")
	staging := l.commit("staging", "c1")
	p.head("c1", "c1")
	l.advance(second)
	l.ok(l.lead(&pb.ObservePoll{Branch: "main", Head: "c2", Findings: []*pb.PollFinding{
		{Environment: "production", Commit: "c2", Digest: digestOf("c1")}, {Environment: "staging", Commit: "c2", Digest: digestOf("c1")},
	}}))
	gate := plainPolicy()
	gate.Canonical = []byte("gate")
	gate.After = &pb.GateValue{Environment: "staging"}
	l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(environment("production", gate), environment("staging", plainPolicy())), Reason: "gate"}))
	p.closed(production)
	p.serve(staging)
	l.run("production", production)
}

// The newest commit on record stands for an earlier one only if it has the same version, and staging was polled for it.
func TestGateForAnotherCommit(t *testing.T) {
	for name, findings := range map[string][]*pb.PollFinding{
		"production has another content": {
			{Environment: "production", Commit: "c2", Digest: digestOf("c2")}, {Environment: "staging", Commit: "c2", Digest: digestOf("c1")},
		},
		"staging was polled for another commit": {
			{Environment: "production", Commit: "c2", Digest: digestOf("c1")}, {Environment: "staging", Commit: "c0", Digest: digestOf("c1")},
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := newLab(t, environment("production", plainPolicy()), environment("staging", plainPolicy()))
			p := &pair{lab: l}
			production := l.commit("production", "c1")
			l.deploy("staging", "c1")
			l.ok(l.lead(&pb.ObservePoll{Branch: "main", Head: "c2", Findings: findings}))
			l.ok(l.submit("admin", &pb.SetSettings{Settings: settings(gatedBy("staging"), environment("staging", plainPolicy()))}))
			l.advance(hour)
			p.closed(production)
		})
	}
}

// A new commit whose version production had before does not pass because staging serves the commit before it: until the
// poll is on record, nobody knows what staging has there.
func TestGateWaitsForThePoll(t *testing.T) {
	p := newPair(t)
	first, staging := p.push("c1")
	p.serve(staging)
	p.advance(hour)
	p.ok(p.submit("admin", &pb.CancelCommand{DeploymentId: first, Reason: "not today"}))
	p.ok(p.submit("admin", &pb.RequestPoll{Environment: "production", LiftHold: true}))
	again := p.commit("production", "c2", func(m *pb.CreateDeployment) { m.Digest = digestOf("c1") })
	p.advance(hour)
	p.closed(again)
}

// I5: the first deployment of an environment also needs what the policy in its own version requires.
func TestReplayI5FirstDeploymentFollowsItsOwnPolicy(t *testing.T) {
	for format, want := range map[uint32]fsm.DeploymentState{secondFormat: fsm.Pending, thirdFormat: fsm.AwaitingApproval} {
		l := newLab(t)
		l.raise(format)
		id := l.commit("production", "c1", func(m *pb.CreateDeployment) {
			m.NextPolicy = approvers(2)
			m.Contributors = []*pb.ContributorValue{{Name: "ada", Email: "ada@example.com", Role: "author", Commit: "c1"}}
		})
		if d := l.is(id, want); want == fsm.AwaitingApproval && d.Required != 2 {
			t.Errorf("%d approvers are needed", d.Required)
		}
		if format < thirdFormat {
			continue
		}
		l.refused(l.submit("ada", &pb.ApproveCommand{DeploymentId: id}), fsm.ClassDenied, "contributor")
		l.ok(l.submit("bob", &pb.ApproveCommand{DeploymentId: id}))
		l.is(id, fsm.AwaitingApproval)
		l.ok(l.submit("carl", &pb.ApproveCommand{DeploymentId: id}))
		l.run("production", id)
		// From now on the active policy decides alone.
		if d := l.deployment(l.commit("production", "c2")); d.First || d.Required != 2 {
			t.Errorf("%+v", d)
		}
	}
}

// A rollback without a target never replaces the version that is served while a deployment is not active yet.
func TestReplayRollbackDuringADeployment(t *testing.T) {
	for _, format := range []uint32{secondFormat, thirdFormat} {
		l := newLab(t)
		l.raise(format)
		l.deploy("production", "c1")
		good := l.deploy("production", "c2")
		hangs := l.commit("production", "c3")
		l.ok(l.begin("production", hangs))
		back := &pb.RollbackCommand{Environment: "production", Reason: "it hangs"}
		if refusal := fsm.NotActiveYet(l.env("production"), l.deployment(hangs), ""); refusal == nil || !strings.Contains(refusal.Message, "honua deployment cancel "+hangs) {
			t.Errorf("%v", refusal)
		}
		if format < thirdFormat { // nodes of earlier builds decide so
			l.ok(l.submit("admin", back))
			continue
		}
		l.refused(l.submit("admin", back), fsm.ClassPrecondition, "not_active")
		l.serves("production", good)
		l.is(hangs, fsm.Applying)
		l.ok(l.stage("production", "a", "b", "c"))
		l.ok(l.activate("production"))
		l.run("production", l.ok(l.submit("admin", back)).DeploymentID)
		l.serves("production", good)
	}
}

// A deployment that failed before it was active has nothing to undo, so a rollback without a target is refused then, too.
func TestRollbackAfterADeploymentThatWasNeverActive(t *testing.T) {
	for name, end := range map[string]func(l *lab, id string){
		"rejected by a node": func(l *lab, _ string) { l.ok(l.stage("production", "a: connection refused")) },
		"cancelled by a person": func(l *lab, id string) {
			l.ok(l.submit("admin", &pb.CancelCommand{DeploymentId: id, Reason: "it hangs"}))
		},
	} {
		l := newLab(t)
		first := l.deploy("production", "c1")
		good := l.deploy("production", "c2")
		failed := l.commit("production", "c3")
		l.ok(l.begin("production", failed))
		end(l, failed)
		l.is(failed, fsm.Failed)
		if name == "rejected by a node" {
			l.refused(l.rollback("production", ""), fsm.ClassPrecondition, "not_active")
			l.serves("production", good)
			l.ok(l.rollback("production", first))
		} else { // whoever cancelled it knows that it is not active
			l.ok(l.rollback("production", ""))
		}
		l.run("production", "")
		l.serves("production", first)
		l.deploy("production", "c4")
		l.ok(l.rollback("production", "")) // this one is not about the deployment that failed
	}
}

// A commit that an earlier build did not understand is deployed once this one does. What people decided stays.
func TestReviewedHolds(t *testing.T) {
	for reason, reviewed := range map[string]bool{"policy_invalid": true, "validation_failed": true, "rejected": false} {
		l := newLab(t)
		m := l.creation("production", "c1", "c1")
		m.Problems = []string{"unknown key after"}
		m.ReasonCode = reason
		l.ok(l.lead(m))
		l.upload("c1")
		again := l.creation("production", "c1", "c1")
		if !reviewed {
			l.refused(l.lead(again), fsm.ClassPrecondition, "held")
			continue
		}
		l.run("production", l.ok(l.lead(again)).DeploymentID)
	}
}

// The message about a newer commit names the approved deployment that starts automatically before it.
func TestReplayApprovalEventNamesTheEarlierDeployment(t *testing.T) {
	for _, format := range []uint32{secondFormat, thirdFormat} {
		l := newLab(t, environment("production", approvers(1)))
		l.raise(format)
		l.notify(hook("chat"))
		faulty := l.commit("production", "faulty00", func(m *pb.CreateDeployment) { m.Message = "FAULTY\n\nmore" })
		l.ok(l.submit("bob", &pb.ApproveCommand{DeploymentId: faulty}))
		l.advance(second)
		fixed := l.commit("production", "fixed000", func(m *pb.CreateDeployment) { m.EarlierBeginsMs = l.now + hour })
		var last *fsm.Event
		for e := range l.state.Undelivered("chat") {
			if e.Kind == fsm.EventApproval {
				last = e
			}
		}
		if last == nil || last.DeploymentID != fixed {
			t.Fatalf("%+v", last)
		}
		named := last.EarlierID == faulty && last.EarlierSummary == "faulty0 FAULTY" && last.EarlierBegins == l.now+hour
		if named != (format == thirdFormat) || (!named && last.EarlierID != "") {
			t.Errorf("format %d: %+v", format, last)
		}
		l.advance(23 * hour)
		l.ok(l.lead(&pb.RemindApproval{DeploymentId: fixed}))
		for e := range l.state.Undelivered("chat") {
			last = e
		}
		if last.Kind != fsm.EventReminder || (last.EarlierID == faulty) != (format == thirdFormat) {
			t.Errorf("format %d: %+v", format, last)
		}
	}
}

// A commit is not lost as long as the environment at the gate may still serve it, although the branch has gone on.
func TestCommitsThatMayStillPassTheGate(t *testing.T) {
	for name, record := range map[string]func(*pair) (production string){
		"it waits": func(p *pair) string {
			production, _ := p.push("c2")
			p.head("c3", "c3")
			return production
		},
		"it waits behind another one": func(p *pair) string {
			p.ok(p.submit("admin", &pb.SetSettings{Settings: settings(gatedBy("staging"), environment("staging", approvers(1)))}))
			_, staging := p.push("c2")
			p.ok(p.approve("bea", staging))
			production, _ := p.push("c3")
			p.head("c4", "c4")
			return production
		},
		"it is under way": func(p *pair) string {
			production, staging := p.push("c2")
			p.ok(p.begin("staging", staging))
			p.head("c3", "c3")
			return production
		},
		"it is being read": func(p *pair) string { return p.commit("production", "c2") },
		"it was polled, and is not recorded yet": func(p *pair) string {
			production := p.commit("production", "c2")
			p.head("c2", "c2")
			return production
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			_, staging := p.push("c1")
			p.serve(staging)
			if got := p.gateStatus(record(p)); got.Lost || got.Open {
				t.Errorf("%+v", got)
			}
		})
	}
}
