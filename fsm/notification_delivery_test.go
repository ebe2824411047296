package fsm_test

import (
	"strings"
	"testing"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// pauses emits this number of events: pauses and resumes.
func (l *lab) pauses(count int) {
	l.t.Helper()
	for range count {
		l.ok(l.submit("ann", &pb.PauseCommand{Environment: "staging", Reason: "r"}))
		l.ok(l.submit("ann", &pb.ResumeCommand{Environment: "staging"}))
	}
}

// Each target receives the events in order, independently of the others. An event is dropped when all targets have it.
func TestDeliveriesGoOnInOrder(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{hook("a"), hook("b")})
	l.pauses(2)
	second := l.undelivered("a")[1].Number
	l.refused(l.lead(&pb.RecordDelivery{Target: "a", First: second, Last: second, Step: delivered}), fsm.ClassAborted, "stale_delivery")
	l.refused(l.lead(&pb.RecordDelivery{Target: "c", First: second, Last: second, Step: delivered}), fsm.ClassNotFound, "unknown_notification")
	l.ok(l.deliver("a", delivered))
	l.ok(l.deliver("a", delivered))
	l.waits("a", "paused staging", "resumed staging")
	l.waits("b", "paused staging", "resumed staging", "paused staging", "resumed staging")
	waiting := l.undelivered("b")
	l.ok(l.lead(&pb.RecordDelivery{Target: "b", First: waiting[0].Number, Last: waiting[3].Number, Step: delivered})) // one message about all events
	l.waits("b")
	if d := l.state.Delivery("b"); d.Delivered != 1 || d.LastDelivered != l.now || d.Recent[fsm.FloodLimit-1] != uint64(l.now) {
		t.Errorf("%+v", d)
	}
	l.pauses(1)
	waiting = l.undelivered("b")
	l.ok(l.lead(&pb.RecordDelivery{Target: "b", First: waiting[0].Number, Last: waiting[0].Number, Step: delivered, Problem: "not everybody"}))
	if d := l.state.Delivery("b"); d.Delivered != 2 || d.Problem != "not everybody" || d.ProblemSince != l.now {
		t.Errorf("what reached some recipients only is %+v", d)
	}
	l.ok(l.deliver("b", delivered))
	l.notify(hook("b"), hook("new"))
	l.waits("new")
	l.pauses(1)
	l.waits("new", "paused staging", "resumed staging")
	l.replayed()
}

// A message that is refused for good three times is set aside, so that the next one can be sent. It can be tried again
// or given up.
func TestRefusedMessagesAreSetAside(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{hook("a"), hook("slow")}) // as long as one of them is slow, all events are retained
	l.pauses(1)
	first := l.undelivered("a")[0].ID
	for range 2 {
		l.ok(l.deliver("a", refused))
		l.waits("a", "paused staging", "resumed staging")
	}
	l.ok(l.deliver("a", refused))
	l.waits("a", "resumed staging")
	if d := l.state.Delivery("a"); len(d.SetAside) != 1 || d.SetAside[0].Event.ID != first || d.SetAside[0].Problem != "no" || d.Refused != 1 || d.Refusals != 0 {
		t.Fatalf("%+v", d)
	}
	l.ok(l.deliver("a", delivered))
	if r := l.ok(l.submit("ann", &pb.ChangeDelivery{Target: "a", Reason: "mended"})); r.Value != 1 {
		t.Errorf("%d are tried again", r.Value)
	}
	l.waits("a", "paused staging")
	if again := l.undelivered("a")[0]; again.ID != first {
		t.Errorf("it comes again as %s, it was %s", again.ID, first)
	}
	l.ok(l.deliver("a", delivered))
	l.waits("a")
	l.pauses(2)
	if r := l.ok(l.submit("ann", &pb.ChangeDelivery{Target: "a", Skip: true})); r.Value != 4 {
		t.Errorf("%d are given up", r.Value)
	}
	l.waits("a")
	l.refused(l.submit("ann", &pb.ChangeDelivery{Target: "b"}), fsm.ClassNotFound, "unknown_notification")
	l.replayed()
}

// A message stays claimed until its outcome is known, even if the leader changes.
func TestClaimsOutliveTheirLeader(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{{Name: "chat", Type: fsm.NotificationTeams, Url: "${HOOK}"}})
	l.pauses(1)
	l.ok(l.deliver("chat", pb.DeliveryStep_DELIVERY_STEP_CLAIMED))
	l.newTerm()
	l.pauses(1)
	if d := l.state.Delivery("chat"); d.Claim == nil || d.Claim.First != l.undelivered("chat")[0].Number {
		t.Fatalf("%+v", d)
	}
	l.ok(l.deliver("chat", pb.DeliveryStep_DELIVERY_STEP_SKIPPED))
	if d := l.state.Delivery("chat"); d.Claim != nil || d.Skipped != 1 || d.Problem != "no" {
		t.Errorf("%+v", d)
	}
	l.waits("chat", "resumed staging", "paused staging", "resumed staging")
	l.ok(l.deliver("chat", pb.DeliveryStep_DELIVERY_STEP_WAITING))
	since := l.now
	l.advance(minute)
	l.ok(l.deliver("chat", pb.DeliveryStep_DELIVERY_STEP_WAITING))
	if d := l.state.Delivery("chat"); d.ProblemSince != since {
		t.Errorf("%+v", d)
	}
	l.ok(l.deliver("chat", delivered))
	if d := l.state.Delivery("chat"); d.Problem != "" || d.ProblemSince != 0 {
		t.Errorf("%+v", d)
	}
}

// Somebody retries a refused event while another message is being sent. That message stays the next one, so it is not
// sent twice.
func TestTryingAgainWaitsForTheClaimedMessage(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{{Name: "chat", Type: fsm.NotificationTeams, Url: "${HOOK}"}})
	l.pauses(1)
	refused := l.undelivered("chat")[0].ID
	for range 3 {
		l.ok(l.deliver("chat", pb.DeliveryStep_DELIVERY_STEP_REFUSED))
	}
	l.ok(l.deliver("chat", pb.DeliveryStep_DELIVERY_STEP_CLAIMED))
	l.ok(l.submit("ann", &pb.ChangeDelivery{Target: "chat"}))
	l.waits("chat", "resumed staging")
	l.ok(l.deliver("chat", delivered))
	l.waits("chat", "paused staging")
	if again := l.undelivered("chat")[0]; again.ID != refused {
		t.Errorf("event %s comes again as %s", refused, again.ID)
	}
	l.ok(l.deliver("chat", delivered))
	l.waits("chat")
	l.replayed()
}

// For a target that edits its messages, the state has the target's ids of them. The target gets no correction if it has
// no message about the deployment.
func TestMessagesThatAreEdited(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{{Name: "slack", Type: fsm.NotificationSlack, Token: "${TOKEN}", Channel: "C1"}})
	id := l.commit("production", "c1")
	number := l.undelivered("slack")[0].Number
	l.ok(l.lead(&pb.RecordDelivery{Target: "slack", First: number, Last: number, Step: delivered, Reference: "17.1"}))
	l.commit("production", "c2")
	if d := l.state.Delivery("slack"); d.Reference(id) != "17.1" {
		t.Fatalf("%+v", d)
	}
	l.waits("slack", "approval production", "superseded production")
	l.ok(l.deliver("slack", delivered))
	l.advance(minute)
	number = l.undelivered("slack")[0].Number
	l.ok(l.lead(&pb.RecordDelivery{Target: "slack", First: number, Last: number, Step: delivered, Reference: "17.1"}))
	if d := l.state.Delivery("slack"); len(d.Posted) != 1 || d.Recent[fsm.FloodLimit-1] == uint64(l.now) {
		t.Errorf("an edited message counts as a new one: %+v", d)
	}
	l.commit("production", "c3") // supersedes c2, of which there is no message
	l.waits("slack", "approval production")
}

// A restore changes neither the targets nor which events they have received. Its own events get new ids.
func TestRestoreKeepsMessages(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{hook("a")})
	l.deploy("staging", "s1")
	l.pauses(1)
	backup := l.save()
	for range 3 {
		l.ok(l.deliver("a", delivered))
	}
	l.notify(hook("a"), hook("b"))
	l.pauses(1)
	before := l.undelivered("a")
	l.ok(l.restore(l.bringBackup(backup, fsm.MaxChunk), false))
	l.waits("a", "paused staging", "resumed staging", "paused")
	l.waits("b", "paused staging", "resumed staging", "paused")
	if after := l.undelivered("a"); after[0].ID != before[0].ID {
		t.Errorf("event %s became %s", before[0].ID, after[0].ID)
	}
	l.pauses(1)
	if e := l.undelivered("a")[2]; !strings.HasPrefix(e.ID, "id-0-2-") || e.Number <= before[1].Number {
		t.Errorf("after the restore an event is %+v", e)
	}
	l.replayed()
}

// A cluster that never served anything continues with the events of the backup.
func TestRestoreOnANewClusterTakesMessages(t *testing.T) {
	from := newMessageLab(t, []*pb.NotificationValue{hook("a")})
	from.pauses(1)
	from.ok(from.deliver("a", delivered))
	l := newRestoreLab(t, "other", "lab")
	l.ok(l.restore(l.bringBackup(from.save(), fsm.MaxChunk), false))
	l.waits("a", "resumed staging", "paused")
	got := l.undelivered("a")[0].ID
	if want := from.undelivered("a")[0].ID; got != want {
		t.Errorf("event %s became %s", want, got)
	}
}

// Two histories of a cluster can have audit records with the same numbers, but never events with the same id.
func TestRecoveryHasIDsOfItsOwn(t *testing.T) {
	l := newMessageLab(t, []*pb.NotificationValue{hook("a")})
	l.ok(l.apply(fsm.Header{
		RequestID: "r", IssuedAt: l.now, ProposedAt: l.now, Recovery: "5e1f", Caller: &pb.Caller{Identity: "ann"},
	}, &pb.PauseCommand{Environment: "staging", Reason: "r"}))
	if e := l.undelivered("a")[0]; !strings.HasPrefix(e.ID, "id-5e1f-1-") {
		t.Errorf("its id is %s", e.ID)
	}
}

func TestEventsThatATargetWants(t *testing.T) {
	commit := func(kind fsm.EventKind) fsm.Event {
		return fsm.Event{Kind: kind, Environment: "production", Commit: "c1"}
	}
	status := fsm.Notification{Type: fsm.NotificationCommitStatus}
	some := status
	some.Events = []string{fsm.EventCompleted.String()}
	for name, test := range map[string]struct {
		to    fsm.Notification
		event fsm.Event
		want  bool
	}{
		"the status of a commit":       {status, commit(fsm.EventFailed), true},
		"no commit":                    {status, fsm.Event{Kind: fsm.EventFailed, Environment: "production"}, false},
		"a status that nobody wants":   {some, commit(fsm.EventFailed), false},
		"a status that somebody wants": {some, commit(fsm.EventCompleted), true},
		"a message to be edited":       {fsm.Notification{Type: fsm.NotificationSlack, Token: "${T}"}, commit(fsm.EventSuperseded), true},
		"a message that stays":         {fsm.Notification{Type: fsm.NotificationSlack}, commit(fsm.EventSuperseded), false},
		"another environment":          {fsm.Notification{Type: fsm.NotificationWebhook, Environments: []string{"staging"}}, commit(fsm.EventFailed), false},
		"one of its environments":      {fsm.Notification{Type: fsm.NotificationWebhook, Environments: []string{"staging", "production"}}, commit(fsm.EventFailed), true},
		"every environment":            {fsm.Notification{Type: fsm.NotificationWebhook, Environments: []string{"staging"}}, fsm.Event{Kind: fsm.EventPaused}, true},
	} {
		if test.to.Wants(&test.event) != test.want {
			t.Errorf("%s: %t", name, !test.want)
		}
	}
	l := withAllCommands(t)
	many := settings(environment("production", plainPolicy()))
	for i := range 100 {
		many.Notifications = append(many.Notifications, &pb.NotificationValue{Name: strings.Repeat("n", 1+i%60) + strings.Repeat("m", i/60), Type: "webhook", Url: "${U}"})
	}
	l.refused(l.submit("ann", &pb.SetSettings{Settings: many}), fsm.ClassInvalid, "bad_notification")
}
