package fsm

import (
	"cmp"
	"iter"
	"slices"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// Delivery records which events one target has received.
type Delivery struct {
	// Target is the target's name in the settings.
	Target string
	// Done is the number of the newest event up to which nothing has to be sent any more.
	Done uint64
	// Claim is the message that is being sent, if the target could not recognise a repetition.
	Claim *Claim
	// Refusals is how often the next message was refused permanently.
	Refusals uint32
	// Again are events that are sent before those after Done: events that were set aside and are tried again, and notices
	// that events were dropped.
	Again []Event
	// SetAside are events that the target refused, the oldest first.
	SetAside []SetAside
	// Recent has the times at which the last messages arrived, the oldest first.
	Recent [FloodLimit]uint64
	// Posted are the messages that can be edited, the oldest first.
	Posted []Posted
	// Problem is the reason why messages do not arrive now, or "".
	Problem       string
	ProblemSince  int64
	LastDelivered int64
	// Retries counts the requests to try again at once.
	Retries uint64
	// Delivered and Refused count messages, and Dropped counts events. Skipped counts messages, and also the events that
	// somebody skipped.
	Delivered, Refused, Skipped, Dropped uint64
}

// Claim is a message by the numbers of its first and its last event.
type Claim struct{ First, Last uint64 }

// SetAside is an event that a target refused permanently. Without a Problem, it is tried again after the claimed message.
type SetAside struct {
	Event   Event
	Problem string
}

// Posted is a message about a deployment that can be edited.
type Posted struct {
	DeploymentID string
	// Reference is the target's own id of the message.
	Reference string
}

const (
	// FloodLimit is the number of messages that a person gets in a minute. Further events are sent as one message.
	FloodLimit = 5
	// refusalLimit is the number of attempts to send a message that is refused permanently.
	refusalLimit = 3
	// maxSetAside and maxPosted bound what is retained for each target.
	maxSetAside = 100
	maxPosted   = 100
	// maxEventsDroppedAtOnce is the maximum number of events that one command drops because no target needs them any more.
	maxEventsDroppedAtOnce = 200
)

// Delivery returns the record of a target's deliveries, or nil.
func (s *State) Delivery(target string) *Delivery { return tablesOf(s).deliveries.get(target) }

// Deliveries yields the records of all targets, by name.
func (s *State) Deliveries() iter.Seq[*Delivery] { return tablesOf(s).deliveries.all("") }

// Undelivered yields the events that still have to be sent to a target, the
// next one first.
func (s *State) Undelivered(target string) iter.Seq[*Event] {
	d := tablesOf(s).deliveries.get(target)
	n := s.meta.Settings.Notification(target)
	if d == nil || n == nil {
		return func(func(*Event) bool) {}
	}
	return undelivered(tablesOf(s).events.view, d, n)
}

func undelivered(events view[Event], d *Delivery, n *Notification) iter.Seq[*Event] {
	later := events.from("", number(d.Done+1))
	return func(yield func(*Event) bool) {
		for i := range d.Again {
			if !yield(&d.Again[i]) {
				return
			}
		}
		for e := range later {
			if d.wants(n, e) && !yield(e) {
				return
			}
		}
	}
}

// wants reports whether an event has to be sent to the target, if all events before it were sent. An event that only
// corrects an earlier message is left out if there is no such message.
func (d *Delivery) wants(n *Notification, e *Event) bool {
	return n.Wants(e) && (e.Kind != EventSuperseded || !n.Edits() || d.Reference(e.DeploymentID) != "")
}

// Reference returns the target's id of its newest message about a deployment, or "".
func (d *Delivery) Reference(deployment string) string {
	for _, p := range slices.Backward(d.Posted) {
		if p.DeploymentID == deployment {
			return p.Reference
		}
	}
	return ""
}

// Notifies reports whether any target wants such an event.
func (s *State) Notifies(e Event) bool { return wanted(s.meta.Settings, &e) }

func (c *change) wanted(e *Event) bool { return wanted(c.meta.Settings, e) }

func wanted(settings *Settings, e *Event) bool {
	return settings != nil && slices.ContainsFunc(settings.Notifications, func(n Notification) bool { return n.Wants(e) })
}

// followTargets adds and removes deliveries, so that each target of the settings has one. A new target gets only events
// from now on.
func (c *change) followTargets() {
	for _, n := range c.meta.Settings.Notifications {
		if c.deliveries.get(n.Name) == nil {
			c.deliveries.put(&Delivery{Target: n.Name, Done: c.meta.Events})
		}
	}
	var gone []string
	for d := range c.deliveries.all("") {
		if c.meta.Settings.Notification(d.Target) == nil {
			gone = append(gone, d.Target)
		}
	}
	for _, target := range gone {
		c.deliveries.drop(target)
	}
	if len(c.meta.Settings.Notifications) == 0 {
		c.events.clear()
	}
	c.passUnwanted()
	c.forgetEvents()
}

// passUnwanted moves each target past the events that it does not want.
func (c *change) passUnwanted() {
	for d := range c.deliveries.all("") {
		if done := c.donePast(d); done != d.Done {
			updated := *d
			updated.Done = done
			c.deliveries.put(&updated)
		}
	}
}

// donePast returns the value of Done after the events that follow it and are not wanted.
func (c *change) donePast(d *Delivery) uint64 {
	n := c.meta.Settings.Notification(d.Target)
	for e := range c.events.from("", number(d.Done+1)) {
		if d.wants(n, e) {
			return e.Number - 1
		}
	}
	return c.meta.Events
}

// forgetEvents drops events that do not have to be sent to any target any more.
func (c *change) forgetEvents() {
	past := c.meta.Events
	for d := range c.deliveries.all("") {
		past = min(past, d.Done)
	}
	var over []uint64
	for e := range c.events.all("") {
		if e.Number > past || len(over) == maxEventsDroppedAtOnce {
			break
		}
		over = append(over, e.Number)
	}
	for _, n := range over {
		c.events.drop(number(n))
	}
}

// dropOldestEvent makes room for another event. Targets that have not received the dropped one get a notice with the
// number of dropped events.
func (c *change) dropOldestEvent() {
	oldest := c.events.first()
	c.events.drop(number(oldest.Number))
	for d := range c.deliveries.all("") {
		if d.Done >= oldest.Number {
			continue
		}
		updated := *d
		if n := c.meta.Settings.Notification(d.Target); n.Wants(oldest) {
			c.noteDropped(&updated, oldest)
		}
		updated.Done = oldest.Number
		updated.Done = c.donePast(&updated)
		c.deliveries.put(&updated)
	}
}

// noteDropped counts a dropped event in the notice for a target, which says how many events were dropped. If that
// notice is being sent already, it stays unchanged, and another one begins.
func (c *change) noteDropped(d *Delivery, e *Event) {
	d.Dropped++
	if c.meta.Settings.Notification(d.Target).Type == NotificationCommitStatus {
		return // a notice is about no commit, so it cannot be a status
	}
	d.Again = slices.Clone(d.Again)
	i := slices.IndexFunc(d.Again, func(o Event) bool {
		return o.Kind == EventDropped && (d.Claim == nil || d.Claim.First != o.Number)
	})
	if i < 0 {
		i = len(d.Again)
		d.Again = append(d.Again, Event{Kind: EventDropped})
	}
	c.meta.Events++
	d.Again[i] = Event{
		Number: c.meta.Events, ID: e.ID + "-dropped", Kind: EventDropped, At: c.now(), Actor: Watcher, Count: d.Again[i].Count + 1,
	}
}

// recordDelivery records the outcome of a message, if it is the next one of its target.
func (c *change) recordDelivery(command *pb.RecordDelivery) (Result, error) {
	known := c.deliveries.get(command.GetTarget())
	n := c.meta.Settings.Notification(command.GetTarget())
	if known == nil { // each target of the settings has one
		return Result{}, refuse(ClassNotFound, CodeUnknownNotification, "there is no notification %q", command.GetTarget())
	}
	message := c.nextEvents(known, n, command.GetFirst(), command.GetLast())
	if len(message) == 0 {
		return Result{}, refuse(ClassAborted, CodeStaleDelivery, "events %d to %d are not the next ones of notification %q",
			command.GetFirst(), command.GetLast(), n.Name)
	}
	d := *known
	switch command.GetStep() {
	case pb.DeliveryStep_DELIVERY_STEP_CLAIMED:
		d.Claim = &Claim{First: command.GetFirst(), Last: command.GetLast()}
	case pb.DeliveryStep_DELIVERY_STEP_DELIVERED:
		d.Delivered++
		d.LastDelivered = c.now()
		d.note(message[0], command.GetReference(), uint64(c.now()))
		d.setProblem("", 0)
		if problem := command.GetProblem(); problem != "" { // some recipients did not get it
			d.setProblem(problem, c.now())
		}
		c.advance(&d, command)
	case pb.DeliveryStep_DELIVERY_STEP_REFUSED:
		d.Claim = nil
		d.Refusals++
		d.setProblem(command.GetProblem(), c.now())
		if d.Refusals >= refusalLimit {
			c.advance(&d, command)
			c.setAside(&d, message, command.GetProblem())
		}
	case pb.DeliveryStep_DELIVERY_STEP_SKIPPED:
		d.Skipped++
		d.setProblem(command.GetProblem(), c.now())
		c.advance(&d, command)
	case pb.DeliveryStep_DELIVERY_STEP_WAITING:
		d.setProblem(command.GetProblem(), c.now())
	default:
		return Result{}, refuse(ClassInvalid, CodeStaleDelivery, "a delivery has no step %d", command.GetStep())
	}
	c.deliveries.put(&d)
	c.forgetEvents()
	return Result{}, nil
}

// nextEvents returns the events from first to last, if they are the next ones that a target waits for.
func (c *change) nextEvents(d *Delivery, n *Notification, first, last uint64) []*Event {
	var found []*Event
	for e := range undelivered(c.events.view, d, n) {
		if len(found) == 0 && e.Number != first {
			return nil
		}
		found = append(found, e)
		if e.Number == last {
			return found
		}
	}
	return nil
}

// advance moves a target past a message.
func (c *change) advance(d *Delivery, command *pb.RecordDelivery) {
	d.Claim = nil
	d.Refusals = 0
	defer d.tryAgain()
	if len(d.Again) > 0 {
		past := slices.IndexFunc(d.Again, func(e Event) bool { return e.Number == command.GetLast() })
		if past >= 0 {
			d.Again = slices.Clone(d.Again[past+1:])
			return
		}
		d.Again = nil
	}
	d.Done = command.GetLast()
	d.Done = c.donePast(d)
}

// tryAgain moves the events that were set aside and have no problem any more to those that are sent next.
func (d *Delivery) tryAgain() {
	d.Again = slices.Clone(d.Again)
	d.SetAside = slices.DeleteFunc(slices.Clone(d.SetAside), func(s SetAside) bool {
		if s.Problem == "" {
			d.Again = append(d.Again, s.Event)
		}
		return s.Problem == ""
	})
}

// note remembers when a message arrived, and the target's id of it.
func (d *Delivery) note(e *Event, reference string, now uint64) {
	if reference != "" && d.Reference(e.DeploymentID) == reference {
		return // an earlier message was edited, which disturbs nobody
	}
	copy(d.Recent[:], d.Recent[1:])
	d.Recent[FloodLimit-1] = now
	if reference == "" || e.DeploymentID == "" {
		return
	}
	d.Posted = append(slices.Clip(d.Posted), Posted{DeploymentID: e.DeploymentID, Reference: reference})
	if over := len(d.Posted) - maxPosted; over > 0 {
		d.Posted = slices.Clone(d.Posted[over:])
	}
}

// setProblem records why messages do not arrive, and since when.
func (d *Delivery) setProblem(problem string, now int64) {
	if d.Problem == "" || problem == "" {
		d.ProblemSince = now
	}
	d.Problem = shorten(problem)
}

// setAside stores a message that a target refused. It then blocks no other message, and can be tried again.
func (c *change) setAside(d *Delivery, message []*Event, problem string) {
	d.Refused++
	d.SetAside = slices.Clone(d.SetAside)
	for _, e := range message {
		if e.Kind != EventDropped {
			d.SetAside = append(d.SetAside, SetAside{Event: *e, Problem: cmp.Or(shorten(problem), "refused")})
		}
	}
	for len(d.SetAside) > maxSetAside {
		c.noteDropped(d, &d.SetAside[0].Event)
		d.SetAside = d.SetAside[1:]
	}
}

// changeDelivery lets the leader try all events of a target again, or skips those that wait. Value is the number of
// events.
func (c *change) changeDelivery(command *pb.ChangeDelivery) (Result, error) {
	known := c.deliveries.get(command.GetTarget())
	n := c.meta.Settings.Notification(command.GetTarget())
	if known == nil {
		return Result{}, refuse(ClassNotFound, CodeUnknownNotification, "there is no notification %q", command.GetTarget())
	}
	d := *known
	d.Retries++
	d.Refusals = 0
	waiting := 0
	for range undelivered(c.events.view, known, n) {
		waiting++
	}
	action := "notification.retry"
	count := uint64(waiting + len(d.SetAside))
	if command.GetSkip() {
		action = "notification.skip"
		d.Claim = nil
		d.Again = nil
		d.SetAside = nil
		d.Done = c.meta.Events
		d.Skipped += count
		d.setProblem("", 0)
	} else {
		d.SetAside = slices.Clone(d.SetAside)
		for i := range d.SetAside {
			d.SetAside[i].Problem = ""
		}
		// The claimed message may be under way. It stays the next one, so that its outcome can be recorded.
		if d.Claim == nil {
			d.tryAgain()
		}
	}
	c.deliveries.put(&d)
	c.forgetEvents()
	c.audit(action, "", n.Name, trimSpace(command.GetReason()), "")
	return Result{Value: count}, nil
}

// keepMessages keeps the cluster's own events and deliveries through a restore. A cluster that never served anything
// continues with those of the backup.
func (c *change) keepMessages(before *State, pristine bool) {
	c.meta.Events = max(c.meta.Events, before.meta.Events)
	c.outages.replace(tablesOf(before).outages)
	if !pristine {
		c.events.replace(tablesOf(before).events)
		c.deliveries.replace(tablesOf(before).deliveries)
		settings := *c.meta.Settings
		settings.Notifications = before.meta.Settings.Notifications
		c.meta.Settings = &settings
	}
	c.followTargets()
}
