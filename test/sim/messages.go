package sim

import (
	"maps"

	"github.com/honua-io/honua-gitops/fsm"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
	"github.com/honua-io/honua-gitops/reconciler/notify"
)

// The targets of notifications. The hook recognises a repeated event by its id. The chat cannot, so
// it must never be told of an event twice.
const (
	hook = "hook"
	chat = "chat"
)

func targets() []*pb.NotificationValue {
	return []*pb.NotificationValue{
		{Name: chat, Type: fsm.NotificationTeams, Url: "${CHAT}", OnUnknown: fsm.OnUnknownSkip},
		{Name: hook, Type: fsm.NotificationWebhook, Url: "${HOOK}"},
	}
}

// inbox holds the events that the targets were told of, and in expected those that the hook has to
// be told of in the end.
type inbox struct {
	hook, chat map[string]bool
	newest     uint64
	expected   map[string]bool
}

func newInbox() inbox {
	return inbox{hook: map[string]bool{}, chat: map[string]bool{}, expected: map[string]bool{}}
}

// deliveryWorker is what the leader half knows, in one term, of the notifications for one target.
type deliveryWorker struct {
	busy    bool
	claimed *fsm.Claim
}

// messages carries out the next step of the product's notification loop for each target.
func (t *tenure) messages() {
	settings := t.n.state.Settings()
	if settings == nil {
		return
	}
	for _, to := range settings.Notifications {
		c := t.deliveryWorkers[to.Name]
		if c == nil {
			c = &deliveryWorker{}
			t.deliveryWorkers[to.Name] = c
		}
		if c.busy {
			continue
		}
		step := notify.Decide(t.n.state, to.Name, t.n.clock(), c.claimed)
		if step.Action == notify.Rest {
			if step.Wait > 0 {
				t.kick(step.Wait.Milliseconds())
			}
			continue
		}
		c.busy = true
		m := &pb.RecordDelivery{Target: to.Name, First: step.Events[0].Number, Last: step.Events[len(step.Events)-1].Number}
		switch step.Action {
		case notify.Claim:
			m.Step = pb.DeliveryStep_DELIVERY_STEP_CLAIMED
			t.deliveredAs(c, m, &fsm.Claim{First: m.GetFirst(), Last: m.GetLast()})
		case notify.Skip:
			m.Step = pb.DeliveryStep_DELIVERY_STEP_SKIPPED
			t.deliveredAs(c, m, nil)
		default:
			t.after(t.n.w.between(1, 40), func() { t.send(c, m, step.Events) })
		}
	}
}

// send sends a notification to its target. The notification may be lost on the way there, or its
// receipt on the way back.
func (t *tenure) send(c *deliveryWorker, m *pb.RecordDelivery, events []*fsm.Event) {
	w := t.n.w
	again := func() {
		t.after(w.between(500, 2000), func() {
			c.busy = false
			t.kick(2)
		})
	}
	if w.harm(0.05, "message lost") {
		again() // it did not arrive, and the sender knows that
		return
	}
	w.arrive(m.GetTarget(), events)
	if w.harm(0.05, "receipt lost") {
		c.claimed = nil
		again()
		return
	}
	m.Step = pb.DeliveryStep_DELIVERY_STEP_DELIVERED
	t.after(w.between(1, 20), func() { t.deliveredAs(c, m, nil) })
}

// deliveredAs records what became of a notification. It tries again until that succeeds or the term
// ends.
func (t *tenure) deliveredAs(c *deliveryWorker, m *pb.RecordDelivery, claimed *fsm.Claim) {
	t.propose(&pb.Payload{Command: &pb.Payload_RecordDelivery{RecordDelivery: m}}, func(r fsm.Result, err error) {
		if err != nil {
			t.after(100, func() { t.deliveredAs(c, m, claimed) })
			return
		}
		c.busy = false
		c.claimed = claimed
		if r.Refusal != nil {
			c.claimed = nil
		}
		t.kick(2)
	})
}

// arrive lets a target receive a notification, and checks the promises about repetition and order.
func (w *world) arrive(target string, events []*fsm.Event) {
	w.count("messages")
	if target == chat {
		for _, e := range events {
			if w.inbox.chat[e.ID] {
				w.broken("messages", "a chat is told of event %s twice", e.ID)
			}
			w.inbox.chat[e.ID] = true
		}
		return
	}
	e := events[0]
	switch {
	case w.inbox.hook[e.ID]:
		w.count("messages repeated")
	case e.Number <= w.inbox.newest:
		w.broken("messages", "event %s arrives after a later one", e.ID)
	default:
		w.inbox.hook[e.ID] = true
		w.inbox.newest = e.Number
	}
}

// told notes the new events that the hook has to be told of. It checks that no id is given out
// twice, and that a restore forgets no event.
func (t *transition) told() {
	box := &t.b.w.inbox
	waiting := map[string]bool{}
	if t.next.Delivery(hook) == nil && t.prev.Delivery(hook) != nil { // the new settings do not have this target
		maps.DeleteFunc(box.expected, func(id string, _ bool) bool { return !box.hook[id] })
	}
	if t.next.Meta().Events == t.prev.Meta().Events && t.payload.GetRestoreBackup() == nil {
		return
	}
	for e := range t.next.Undelivered(hook) {
		waiting[e.ID] = true
		if e.Number > t.prev.Meta().Events {
			if box.expected[e.ID] {
				t.broken("messages", "the id %s is given out twice", e.ID)
			}
			box.expected[e.ID] = true
		}
	}
	if t.payload.GetRestoreBackup() == nil {
		return
	}
	pristine := t.prev.Meta().Epoch == 1 && !servedOnce(t.prev)
	if pristine {
		clear(box.chat) // deliveries continue from where the backup had them
	}
	for id := range box.expected {
		if waiting[id] || box.hook[id] {
			continue
		}
		if !pristine {
			t.broken("messages", "a restore forgets event %s", id)
		}
		delete(box.expected, id) // a cluster that never served anything takes over the events of the backup
	}
}

func servedOnce(s *fsm.State) bool {
	for env := range s.Environments() {
		if env.LastActivation > 0 {
			return true
		}
	}
	return false
}

// unread names an event that the hook was not told of yet; empty if there is none.
func (w *world) unread(s *fsm.State) string {
	for e := range s.Undelivered(hook) {
		return "event " + e.ID + " was not told"
	}
	return ""
}

// checkInbox checks that the hook was told of every event.
func (w *world) checkInbox() {
	for id := range w.inbox.expected {
		if !w.inbox.hook[id] {
			w.broken("messages", "event %s never arrived", id)
		}
	}
}
