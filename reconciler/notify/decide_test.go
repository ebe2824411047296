package notify

import (
	"context"
	"testing"
	"time"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

const (
	claimed   = pb.DeliveryStep_DELIVERY_STEP_CLAIMED
	delivered = pb.DeliveryStep_DELIVERY_STEP_DELIVERED
)

func (r *rig) decide(target string, at time.Duration, claim *fsm.Claim) Step {
	r.t.Helper()
	return Decide(r.Store().State(), target, r.clock().Add(at).UnixMilli(), claim)
}

// clock returns the time of the replicated state.
func (r *rig) clock() time.Time { return time.UnixMilli(r.Store().State().Now()) }

func (r *rig) wants(step Step, action Action, events int) {
	r.t.Helper()
	if step.Action != action || len(step.Events) != events {
		r.t.Fatalf("the step is %d with %d events (wait %s), want %d with %d", step.Action, len(step.Events), step.Wait, action, events)
	}
}

// Programs get one message for each event, however many there are. Nothing is claimed, because programs recognise
// repeated ids.
func TestProgramsGetEveryEvent(t *testing.T) {
	r := newRig(t, &pb.NotificationValue{Name: "hook", Type: "webhook", Url: "${HOOK}"})
	r.wants(r.decide("hook", 0, nil), Rest, 0)
	r.wants(r.decide("nobody", 0, nil), Rest, 0)
	r.pauses(10)
	for range 20 {
		r.wants(r.decide("hook", 0, nil), Send, 1)
		r.record("hook", 1, delivered)
	}
	r.wants(r.decide("hook", 0, nil), Rest, 0)
}

// People get at most five messages in a minute. Further events are in one summary.
func TestFloodsBecomeOneMessage(t *testing.T) {
	r := newRig(t, &pb.NotificationValue{Name: "chat", Type: "teams", Url: "${HOOK}"})
	r.pauses(2)
	for range fsm.FloodLimit - 1 {
		r.wants(r.decide("chat", 0, nil), Claim, 1)
		r.record("chat", 1, claimed)
		r.record("chat", 1, delivered)
	}
	r.pauses(1)
	r.wants(r.decide("chat", 0, nil), Claim, 2)
	r.record("chat", 2, delivered)
	r.pauses(4)
	if step := r.decide("chat", 10*time.Second, nil); step.Action != Rest || step.Wait != 50*time.Second {
		t.Fatalf("after five messages: %+v", step)
	}
	step := r.decide("chat", window, nil)
	r.wants(step, Claim, 8)
	r.record("chat", 8, claimed)
	r.pauses(1) // comes too late for this message
	mine := &fsm.Claim{First: step.Events[0].Number, Last: step.Events[7].Number}
	r.wants(r.decide("chat", window, mine), Send, 8)
	r.record("chat", 8, delivered)
	r.wants(r.decide("chat", window, nil), Claim, 1)
}

// A leader that finds the claim of another one sends the same message again or skips it, as the settings say.
func TestForeignClaims(t *testing.T) {
	r := newRig(t,
		&pb.NotificationValue{Name: "resends", Type: "teams", Url: "${HOOK}"},
		&pb.NotificationValue{Name: "skips", Type: "slack", Url: "${HOOK}", OnUnknown: "skip"},
		&pb.NotificationValue{Name: "hook", Type: "webhook", OnUnknown: "skip"},
		&pb.NotificationValue{Name: "mail", Type: "mail"})
	r.pauses(1)
	for _, target := range []string{"resends", "skips", "hook"} {
		r.wants(r.decide(target, 0, nil), Claim, 1)
		r.record(target, 1, claimed)
	}
	r.wants(r.decide("resends", 0, nil), Send, 1)
	r.wants(r.decide("skips", 0, nil), Skip, 1)
	r.wants(r.decide("hook", 0, nil), Skip, 1)
	first := r.undelivered("skips")[0].Number
	r.wants(r.decide("skips", 0, &fsm.Claim{First: first, Last: first}), Send, 1)
	r.wants(r.decide("mail", 0, nil), Send, 1)
	r.pauses(5)
	r.wants(r.decide("mail", 0, nil), Claim, 12)
	r.record("mail", 12, claimed)
	r.wants(r.decide("mail", 0, nil), Send, 12) // a mail can be recognised by its id
}

// proposer gives the same result for every command.
type proposer fsm.Result

func (p proposer) Propose(context.Context, uint64, *pb.Payload) (fsm.Result, error) {
	return fsm.Result(p), nil
}

// A record counts only if the state machine accepted it, and if the state of this node has it.
func TestRecordsThatDoNotCount(t *testing.T) {
	r := newRig(t)
	applied := r.Store().State().Index()
	record := func(ctx context.Context, result fsm.Result) bool {
		config := r.config
		config.Proposer = proposer(result)
		n, err := New(config)
		if err != nil {
			t.Fatal(err)
		}
		return (&deliveryWorker{Notifier: n}).record(ctx, &pb.RecordDelivery{})
	}
	if !record(t.Context(), fsm.Result{Index: applied}) {
		t.Error("a good record does not count")
	}
	if record(t.Context(), fsm.Result{Index: applied, Refusal: &fsm.Refusal{Class: fsm.ClassAborted}}) {
		t.Error("a refused record counts")
	}
	ctx, cancel := context.WithCancel(t.Context())
	go cancel()
	if record(ctx, fsm.Result{Index: applied + 1}) {
		t.Error("a record that never arrived counts")
	}
}
