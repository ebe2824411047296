package fsm_test

import (
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const month = 30 * 24 * hour

// inThirdFormat returns a lab in which format 3 is enabled.
func inThirdFormat(t *testing.T, environments ...*pb.EnvironmentValue) *lab {
	t.Helper()
	l := newLab(t, environments...)
	l.raise(thirdFormat)
	return l
}

// After a leader wrote a time in the future, every decision works again as soon as the clock is set back. Nothing expires
// early, and nothing is done twice (I3, I5, I14).
func TestReplayClockIsSetBack(t *testing.T) {
	l := inThirdFormat(t, environment("production", approvers(1)), environment("staging", plainPolicy()))
	first := l.commit("production", "c1")
	resume := &pb.ResumeCommand{All: true, Reason: "r"}
	early := l.now
	l.ok(l.request("ann", "early", resume))
	until := l.now + hour
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "production", Reason: "r", UntilMs: until}))

	l.advance(month)
	second := l.commit("staging", "c2")
	l.ok(l.begin("staging", second))
	later := l.ok(l.request("ann", "later", resume))
	l.advance(-month)
	l.refused(l.submit("ann", resume), fsm.ClassInvalid, fsm.CodeRequestTooOld)

	l.advance(minute)
	l.ok(l.lead(&pb.CorrectTime{TimeMs: l.now}))
	if l.state.Now() != l.now {
		t.Fatalf("the clock shows %d, want %d", l.state.Now(), l.now)
	}
	if r := l.request("ann", "later", resume); !r.Replayed || r.Index != later.Index {
		t.Errorf("a request from the wrong time: %+v", r)
	}
	if l.state.Request("early") != nil {
		t.Fatal("the request from before the error is remembered, and this tests nothing")
	}
	again := fsm.Header{RequestID: "early", IssuedAt: early, ProposedAt: l.now, Caller: &pb.Caller{Identity: "ann"}}
	l.refused(l.apply(again, resume), fsm.ClassInvalid, fsm.CodeRequestTooOld)

	l.advance(1)
	if pause := l.env("production").Pause; pause == nil || pause.Until != until {
		t.Errorf("the pause is %+v, it ends at %d", pause, until)
	}
	l.ok(l.submit("ann", &pb.ResumeCommand{Environment: "production", Reason: "r"}))
	l.refused(l.lead(&pb.ExpireApproval{Environment: "production", ExpectedSequence: l.env("production").Sequence, DeploymentId: first}),
		fsm.ClassAborted, "not_expired")
	l.ok(l.submit("ann", &pb.ApproveCommand{DeploymentId: first}))
	if op := l.env("staging").Operation; op == nil || op.Deadline <= l.now || op.Deadline > l.now+hour || op.Begun > l.now {
		t.Errorf("the step that was under way is %+v, now is %d", op, l.now)
	}
	if d := l.deployment(second); d.Created > l.now || d.Started > l.now || d.Updated > l.now || d.History[0].At > l.now {
		t.Errorf("a deployment from the future: %+v", d)
	}
	l.advance(24*hour + minute)
	l.ok(l.submit("ann", resume))
	l.ok(l.submit("ann", resume))
	l.ok(l.submit("ann", resume))
	l.advance(1)
	l.ok(l.submit("ann", resume)) // what was forgotten by now does not refuse what is new
}

// A gate opens after its full time, and not when the wrong clock would have opened it, whether staging began to serve
// under the wrong clock, or was healthy again then.
func TestReplayGatesFollowTheClockThatIsSetBack(t *testing.T) {
	for name, wrong := range map[string]func(p *pair, staging string){
		"served": func(p *pair, staging string) { p.serve(staging) },
		"healthy": func(p *pair, _ string) {
			p.health(false)
			p.advance(hour)
			p.health(true)
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newPair(t)
			production, staging := p.push("c1")
			if name == "healthy" {
				p.serve(staging)
			}
			right := p.now
			p.advance(month)
			wrong(p, staging)
			p.now = right + 2*minute
			p.ok(p.lead(&pb.CorrectTime{TimeMs: p.now}))
			if got := p.gateStatus(production); got.Open || got.Opens != p.now+hour {
				t.Fatalf("it opens in %d ms: %+v", got.Opens-p.now, got)
			}
			p.advance(hour - 1)
			p.closed(production)
			p.advance(1)
			p.run("production", production)
		})
	}
}

// The clock is set back only if it is ahead by more than a minute, and only by the leader of the present term.
func TestClockIsNotSetBackForLittle(t *testing.T) {
	l := inThirdFormat(t)
	l.refused(l.lead(&pb.CorrectTime{TimeMs: l.now - minute}), fsm.ClassExists, "time_right")
	l.refused(l.apply(fsm.Header{Term: l.term + 1, ProposedAt: l.now}, &pb.CorrectTime{TimeMs: l.now - hour}), fsm.ClassAborted, "stale_term")
	l.ok(l.lead(&pb.CorrectTime{TimeMs: l.now - minute - 1}))
}

// A request that seems to come from the future names both clocks, because either may be wrong. Its text changes only with
// the format (I11).
func TestReplayRequestFromTheFuture(t *testing.T) {
	early := func(l *lab) string {
		h := fsm.Header{RequestID: "r1", IssuedAt: l.now + 2*hour, ProposedAt: l.now, Caller: &pb.Caller{Identity: "ann"}}
		r := l.apply(h, &pb.ResumeCommand{All: true, Reason: "r"})
		l.refused(r, fsm.ClassInvalid, fsm.CodeRequestFromFuture)
		return r.Refusal.Message
	}
	if got := early(newLab(t)); got != "request r1 was issued in the future: check the caller's clock, then see whether it was executed, and use a new id" {
		t.Errorf("the first format says: %s", got)
	}
	if got := early(inThirdFormat(t)); !strings.Contains(got, "issued 120 minutes after the time that the nodes' clocks agree on") {
		t.Errorf("the third format says: %s", got)
	}
	l := newLab(t)
	l.raise(fourthFormat)
	if got := early(l); !strings.Contains(got, "issued 120 minutes after the time of the cluster. If the nodes' clocks were just set") {
		t.Errorf("the fourth format says: %s", got)
	}
}

func TestReplayCorrectionReachesPausesAndOperations(t *testing.T) {
	l := storeLab(t, 100)
	right := l.now
	l.advance(1000 * hour)
	l.bring("production", l.commit("production", "c1"))
	l.env("production").Operation.Approvals = []fsm.Approval{{At: l.now}}
	l.ok(l.submit("ada", &pb.PauseCommand{Environment: "production", Reason: "r"}))
	l.ok(l.submit("ada", &pb.PauseCommand{All: true, Reason: "r"}))
	left := l.env("production").Operation.Deadline - l.now
	l.now = right
	l.ok(l.lead(&pb.CorrectTime{TimeMs: right}))
	env := l.env("production")
	if env.Pause.Since != right || l.state.Meta().Freeze.Since != right || env.Operation.Approvals[0].At != right || env.Operation.Deadline != right+left {
		t.Errorf("%+v, %+v, %+v", env.Pause, l.state.Meta().Freeze, env.Operation)
	}
}

// setBack corrects the clock by some milliseconds.
func (l *lab) setBack(ms int64) {
	l.t.Helper()
	l.advance(-ms)
	l.ok(l.lead(&pb.CorrectTime{TimeMs: l.now}))
	if l.state.Now() != l.now {
		l.t.Fatalf("the clock shows %d, want %d", l.state.Now(), l.now)
	}
	l.advance(second)
}

// I38: the clocks that cause a correction may be the wrong ones, so it keeps the history and restarts only the timers.
func TestCorrectionKeepsTheHistory(t *testing.T) {
	l := newLab(t, environment("production", approvers(1)))
	finished := l.commit("production", "c1")
	l.ok(l.submit("ann", &pb.ApproveCommand{DeploymentId: finished}))
	l.run("production", finished)
	waiting := l.commit("production", "c2")
	left := l.deployment(waiting).ApprovalExpires() - l.now
	history := func() []any {
		env := l.env("production")
		return []any{*l.deployment(finished), l.state.Activation("production", 1).At, env.Active.At, env.LastOutcome.At}
	}
	before := history()

	l.setBack(3 * month)
	if after := history(); !reflect.DeepEqual(after, before) {
		t.Errorf("the history was %+v, and is %+v", before, after)
	}
	if got := l.deployment(waiting).ApprovalExpires() - l.state.Now(); got != left {
		t.Errorf("the waiting deployment expires in %d ms, want %d", got, left)
	}
}

func TestRetriedDeploymentIsNotFromTheFuture(t *testing.T) {
	l := newLab(t)
	id := l.commit("production", "c1")
	l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: id, Reason: "not now"}))
	l.setBack(month)
	l.ok(l.submit("ann", &pb.RetryCommand{DeploymentId: id, Reason: "now"}))
	if created := l.deployment(id).Created; created != l.now {
		t.Errorf("it was created at %d, and it is %d", created, l.now)
	}
}

// Activations keep their dates while trials are set back. A rollback must still find the trials that it undoes.
func TestGateStopsChangeThatIsRolledBackAfterCorrection(t *testing.T) {
	g := newLayered(t)
	g.advance(month)
	_, staging := g.record(firstLayers, mistake)
	g.serve(staging)
	g.setBack(month)
	g.watch(hour)
	g.rollBackStaging("")
	id := g.push("roads:own:x2 wells:d1:y1", firstLayers)
	g.watch(hour)
	g.closed(id)
	if e := g.deployment(id).Evidence; !slices.Equal(e.Rejected, []string{"roads"}) {
		t.Errorf("%+v", e)
	}
}

func TestRollbackAfterCorrectionResetsUpstreamStatus(t *testing.T) {
	g := newLayered(t)
	g.advance(month)
	id := g.both(mistake)
	g.setBack(month)
	if served := g.deployment(id).UpstreamStatus.Served; served != g.state.Now() {
		t.Fatalf("staging has served it since %d, and the time was set back to %d", served, g.state.Now())
	}
	g.rollBackStaging("")
	if upstream := g.deployment(id).UpstreamStatus; upstream.Served != 0 {
		t.Errorf("the commit still counts as served: %+v", upstream)
	}
}
