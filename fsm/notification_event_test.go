package fsm_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// hook returns a target that gets all events.
func hook(name string) *pb.NotificationValue {
	return &pb.NotificationValue{Name: name, Type: fsm.NotificationWebhook, Url: "${HOOK}"}
}

// newMessageLab returns a cluster in format 2 with these targets.
func newMessageLab(t testing.TB, targets []*pb.NotificationValue, environments ...*pb.EnvironmentValue) *lab {
	t.Helper()
	if len(environments) == 0 {
		environments = []*pb.EnvironmentValue{environment("production", approvers(1)), environment("staging", plainPolicy())}
	}
	l := newLab(t, environments...)
	l.raise(secondFormat)
	l.notify(targets...)
	return l
}

// notify puts targets into the settings.
func (l *lab) notify(targets ...*pb.NotificationValue) {
	l.t.Helper()
	changed := settings()
	for _, e := range l.state.Settings().Environments {
		policy := plainPolicy()
		switch {
		case e.Policy.RequiresApproval:
			policy = approvers(e.Policy.MinimumApprovers)
		case e.Policy.RollbackRequiresApproval:
			policy = gatedPolicy()
		}
		changed.Environments = append(changed.Environments, environment(e.Name, policy))
	}
	changed.Notifications = targets
	l.ok(l.submit("ann", &pb.SetSettings{Settings: changed}))
}

// undelivered are the events that a target waits for.
func (l *lab) undelivered(target string) []*fsm.Event {
	return slices.Collect(l.state.Undelivered(target))
}

// waits fails the test unless a target waits for these events, each as kind and environment.
func (l *lab) waits(target string, want ...string) {
	l.t.Helper()
	got := []string{}
	for _, e := range l.undelivered(target) {
		got = append(got, strings.TrimSpace(e.Kind.String()+" "+e.Environment))
	}
	if !slices.Equal(got, want) {
		l.t.Fatalf("%s waits for\n%q, want\n%q", target, got, want)
	}
}

// deliver records the outcome of the next message of a target, which is about one event.
func (l *lab) deliver(target string, step pb.DeliveryStep) fsm.Result {
	l.t.Helper()
	waiting := l.undelivered(target)
	if len(waiting) == 0 {
		l.t.Fatalf("%s waits for nothing", target)
	}
	m := &pb.RecordDelivery{Target: target, First: waiting[0].Number, Last: waiting[0].Number, Step: step}
	if step != delivered {
		m.Problem = "no"
	}
	return l.lead(m)
}

const (
	delivered = pb.DeliveryStep_DELIVERY_STEP_DELIVERED
	refused   = pb.DeliveryStep_DELIVERY_STEP_REFUSED
)

// There is one event for each change that matters to people, and none for the steps in between.
func TestEventsAtEdgesOnly(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{hook("all")})
	first := l.commit("production", "c1", func(m *pb.CreateDeployment) {
		m.Author = "Ada"
		m.Message = "Add roads\n\nand more"
	})
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: first, Comment: "fine"}))
	l.run("production", first)
	l.advance(minute)
	second := l.commit("production", "c2")
	l.ok(l.submit("bea", &pb.RejectCommand{DeploymentId: second, Reason: "not now"}))
	l.advance(minute)
	third := l.commit("production", "c3")
	l.advance(25 * hour)
	l.ok(l.lead(&pb.ExpireApproval{Environment: "production", ExpectedSequence: l.env("production").Sequence, DeploymentId: third}))
	l.deploy("staging", "s1")
	l.deploy("staging", "s2")
	l.ok(l.submit("ann", &pb.RollbackCommand{Environment: "staging", Reason: "it is slow"}))
	l.run("staging", "")
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "staging", Reason: "census"}))
	l.ok(l.submit("ann", &pb.PauseCommand{Environment: "staging", Reason: "census, still"}))
	l.ok(l.submit("ann", &pb.ResumeCommand{Environment: "staging"}))
	l.ok(l.submit("ann", &pb.PauseCommand{All: true, Reason: "move"}))
	l.ok(l.submit("ann", &pb.ResumeCommand{All: true}))
	l.waits("all", "approval production", "approved production", "completed production",
		"approval production", "rejected production", "approval production", "expired production",
		"completed staging", "completed staging", "rolled-back staging", "paused staging", "resumed staging", "paused", "resumed")

	ids := map[string]bool{}
	for _, e := range l.undelivered("all") {
		var sequence uint64
		if _, err := fmt.Sscanf(e.ID, "id-0-1-%d", &sequence); err != nil || ids[e.ID] {
			t.Errorf("the id %q: %v", e.ID, err)
		}
		ids[e.ID] = true
		for r := range l.state.Audit(sequence) {
			if r.Environment != e.Environment || r.At != e.At {
				t.Errorf("event %s belongs to the record %+v", e.ID, r)
			}
			break
		}
	}
	approval := l.undelivered("all")[0]
	if approval.Summary != "Add roads" || approval.Author != "Ada" || approval.Required != 1 || approval.Until != start+24*hour || approval.Reason != "requires_approval" {
		t.Errorf("the first event is %+v", approval)
	}
	if approved := l.undelivered("all")[1]; approved.Actor != "bea" || approved.Reason != "fine" {
		t.Errorf("the approval is told as %+v", approved)
	}
	l.replayed()
}

// An approval of a rollback has other events than an approval of a deployment. The commit is served until the rollback,
// so its status does not change before.
func TestEventsOfAGatedRollback(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{hook("all"), {Name: "status", Type: fsm.NotificationCommitStatus}}, environment("production", gatedPolicy()))
	first := l.deploy("production", "c1")
	second := l.deploy("production", "c2")
	l.ok(l.rollback("production", ""))
	l.ok(l.submit("bea", &pb.RejectCommand{DeploymentId: second, Reason: "no"}))
	l.ok(l.rollback("production", ""))
	l.ok(l.submit("bea", &pb.CancelCommand{DeploymentId: second, Reason: "no"}))
	l.ok(l.rollback("production", ""))
	l.ok(l.submit("bea", &pb.ApproveCommand{DeploymentId: second}))
	l.ok(l.submit("cyd", &pb.ApproveCommand{DeploymentId: second}))
	l.run("production", "")
	l.waits("all", "completed production", "completed production", "approval production", "rejected production",
		"approval production", "failed production", "approval production", "approved production", "rolled-back production")
	for _, e := range l.undelivered("all")[2:] {
		if e.RollbackTo != first || e.DeploymentID != second {
			t.Errorf("%+v", e)
		}
	}
	l.waits("status", "completed production", "completed production", "rolled-back production")
	l.replayed()
}

// There is an event when an environment has been degraded for a minute, and another one when it has been healthy again
// for a minute.
func TestHealthIsReportedAfterAMinute(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{{Name: "health", Type: fsm.NotificationWebhook, Url: "${HOOK}", Events: []string{"degraded", "recovered"}}})
	l.deploy("staging", "s1")
	serves := func(healthy bool) {
		active := l.env("staging").Active
		l.ok(l.lead(&pb.ObserveNode{NodeId: "a", Incarnation: "a1", Available: true, Format: secondFormat, Serves: []*pb.ServedValue{
			{Environment: "staging", Epoch: active.Epoch, ActivationIndex: active.Index, Digest: active.Digest, Healthy: healthy, Message: "the database is gone"},
		}}))
	}
	report := func() fsm.Result { return l.lead(&pb.ReportHealth{Environment: "staging"}) }
	l.refused(report(), fsm.ClassAborted, "not_due")
	serves(false)
	l.advance(minute - 1)
	l.refused(report(), fsm.ClassAborted, "not_due")
	serves(true)
	l.advance(minute)
	l.refused(report(), fsm.ClassAborted, "not_due")
	serves(false)
	l.advance(minute)
	l.ok(report())
	l.refused(report(), fsm.ClassAborted, "not_due")
	serves(true)
	if due := l.env("staging").HealthDue(); due != l.now+minute {
		t.Errorf("its end is due at %d", due)
	}
	l.advance(minute)
	l.ok(report())
	l.waits("health", "degraded staging", "recovered staging")
	if e := l.undelivered("health")[0]; e.Reason != "node a: the database is gone" {
		t.Errorf("%+v", e)
	}
}

// Approvers are reminded once, when a quarter of the time is left.
func TestReminderBeforeAnApprovalExpires(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{{Name: "late", Type: fsm.NotificationWebhook, Url: "${HOOK}", Events: []string{"reminder"}}})
	id := l.commit("production", "c1")
	remind := func() fsm.Result { return l.lead(&pb.RemindApproval{DeploymentId: id}) }
	if due := l.deployment(id).ReminderDue(); due != start+18*hour {
		t.Fatalf("due at %d", due)
	}
	l.advance(18*hour - 1)
	l.refused(remind(), fsm.ClassAborted, "not_due")
	l.advance(1)
	l.ok(remind())
	l.refused(remind(), fsm.ClassAborted, "not_due")
	l.waits("late", "reminder production")
}

// A target gets only events of its environments and kinds. Events that no target wants are not stored.
func TestTargetsChooseEvents(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{
		{Name: "failures", Type: fsm.NotificationTeams, Url: "${HOOK}", Environments: []string{"staging"}, Events: []string{"failed", "paused"}},
		{Name: "status", Type: fsm.NotificationCommitStatus, Token: "${TOKEN}"},
	})
	l.commit("production", "c1")
	l.commit("production", "c2")
	l.ok(l.submit("ann", &pb.PauseCommand{All: true, Reason: "all"}))
	id := l.commit("staging", "s1")
	l.ok(l.submit("ann", &pb.CancelCommand{DeploymentId: id, Reason: "no"}))
	l.waits("failures", "paused", "failed staging")
	l.waits("status", "approval production", "approval production", "superseded production", "failed staging")
	l.ok(l.submit("ann", &pb.ResumeCommand{All: true}))
	if newest := l.undelivered("status")[3]; newest.Number != l.state.Meta().Events {
		t.Errorf("an event that nobody wants was counted: %d after %d", l.state.Meta().Events, newest.Number)
	}
}

// The state in format 1 has nothing that this format does not know. Commands of format 2 halt every build in the same
// way.
func TestReplayMessagesBelongToTheSecondFormat(t *testing.T) {
	l := newLab(t)
	changed := settings(environment("production", plainPolicy()))
	changed.Notifications = []*pb.NotificationValue{{Name: "not checked", Url: "https://hooks.example.org/secret"}}
	l.ok(l.submit("ann", &pb.SetSettings{Settings: changed}))
	l.deploy("production", "c1")
	if s := l.state; s.Settings().Notifications != nil || s.Meta().Events != 0 || l.env("production").TurnedAt != 0 {
		t.Errorf("there are %+v, %d events", s.Settings().Notifications, s.Meta().Events)
	}
	data, err := fsm.Encode(fsm.Header{Term: l.term, ProposedAt: l.now}, wrap(&pb.ReportHealth{Environment: "production"}))
	if err != nil {
		t.Fatal(err)
	}
	if err := fsm.Rehearse(l.state, fsm.Entry{Index: l.index + 1, Term: l.term, Data: data}); err == nil {
		t.Error("a command that the released build halts at gets into the log")
	}
}

// Settings with a secret, or with a target that this build does not know, are refused.
func TestNotificationsAreChecked(t *testing.T) {
	l := newMessageLab(t, nil)
	for name, target := range map[string]*pb.NotificationValue{
		"an address":      {Name: "a", Type: "webhook", Url: "https://hooks.example.org/secret"},
		"half an address": {Name: "a", Type: "webhook", Url: "https://hooks.example.org/${SECRET}"},
		"a token":         {Name: "a", Type: "slack", Token: "xoxb-secret"},
		"a type":          {Name: "a", Type: "pigeon"},
		"a name":          {Name: "a b", Type: "webhook"},
		"an event":        {Name: "a", Type: "webhook", Events: []string{"failed", "everything"}},
		"a choice":        {Name: "a", Type: "webhook", OnUnknown: "maybe"},
	} {
		changed := settings(environment("production", plainPolicy()))
		changed.Notifications = []*pb.NotificationValue{target}
		r := l.submit("ann", &pb.SetSettings{Settings: changed})
		l.refused(r, fsm.ClassInvalid, "bad_notification")
		if strings.Contains(r.Refusal.Message, "secret") {
			t.Errorf("%s: the refusal says %q", name, r.Refusal.Message)
		}
	}
	twice := settings(environment("production", plainPolicy()))
	twice.Notifications = []*pb.NotificationValue{hook("a"), hook("a")}
	l.refused(l.submit("ann", &pb.SetSettings{Settings: twice}), fsm.ClassInvalid, "bad_notification")
}

func TestPausesAreReportedWithTheirReasons(t *testing.T) {
	for _, environment := range []string{"staging", ""} {
		l := newMessageLab(t, []*pb.NotificationValue{hook("hook")})
		l.ok(l.submit("ann", &pb.PauseCommand{Environment: environment, All: environment == "", Reason: "a census"}))
		l.ok(l.submit("bob", &pb.ResumeCommand{Environment: environment, All: environment == "", Reason: "it is over", Force: true}))
		var got []string
		for _, e := range l.undelivered("hook") {
			got = append(got, strings.Join([]string{e.Kind.String(), e.Environment, e.Actor, e.Reason}, "/"))
		}
		if want := []string{"paused/" + environment + "/ann/a census", "resumed/" + environment + "/bob/it is over"}; !slices.Equal(got, want) {
			t.Errorf("%q, want %q", got, want)
		}
	}
}

func TestWhichEventsATargetWants(t *testing.T) {
	status := func(events ...string) fsm.Notification {
		return fsm.Notification{Type: fsm.NotificationCommitStatus, Events: events}
	}
	for i, test := range []struct {
		target fsm.Notification
		event  fsm.Event
		want   bool
	}{
		{fsm.Notification{Environments: []string{"staging"}}, fsm.Event{Kind: fsm.EventFailed, Environment: "production"}, false},
		{status("failed"), fsm.Event{Kind: fsm.EventFailed, Commit: "c1"}, true},
		{status("completed"), fsm.Event{Kind: fsm.EventFailed, Commit: "c1"}, false},
		{status(), fsm.Event{Kind: fsm.EventFailed}, false},
		{fsm.Notification{Type: fsm.NotificationSlack}, fsm.Event{Kind: fsm.EventSuperseded}, false},
	} {
		if test.target.Wants(&test.event) != test.want {
			t.Errorf("case %d: %t", i, !test.want)
		}
	}
}
