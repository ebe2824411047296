package notify

import (
	"time"

	"github.com/honua-io/honua-gitops/fsm"
)

// Action is what to do next for a target.
type Action uint8

// The actions of a Step.
const (
	// Rest means that there is nothing to do until the state changes, or Step.Wait is over.
	Rest Action = iota
	// Claim means to record that the message is about to be sent, so that the next leader knows that it may have arrived.
	Claim
	// Send means to send the message, and then to record the outcome.
	Send
	// Skip means not to send the message, because it may have arrived, and must not arrive twice.
	Skip
)

// Step is what to do next for a target.
type Step struct {
	Action Action
	// Wait is the time after which to decide again; 0 if only a change of the state can lead to another step.
	Wait time.Duration
	// Events are the subject of the message: one event, or several in a summary.
	Events []*fsm.Event
}

// window is the time in which a person gets at most fsm.FloodLimit messages.
const window = time.Minute

// Decide decides what to do next for a target. It is pure. now is the leader's clock, in Unix milliseconds. claimed is
// the message that this leader has claimed and not sent yet, or nil. For any other claim it is unknown whether the
// message arrived.
func Decide(state *fsm.State, target string, now int64, claimed *fsm.Claim) Step {
	to := state.Settings().Notification(target)
	delivery := state.Delivery(target)
	if to == nil || delivery == nil {
		return Step{}
	}
	events := waiting(state, to, delivery)
	if len(events) == 0 {
		return Step{}
	}
	if claim := delivery.Claim; claim != nil && claim.First == events[0].Number {
		return goOn(state, to, *claim, claimed)
	}
	if wait := evidenceWait(state, events[0], now); wait > 0 {
		return Step{Wait: wait}
	}
	next := events[:1]
	if !disturbs(to, delivery, next[0]) {
		if to.Type == fsm.NotificationWebhook && once(to) {
			return Step{Action: Claim, Events: next}
		}
		return Step{Action: Send, Events: next}
	}
	recent := 0
	for _, at := range delivery.Recent {
		if int64(at) > now-window.Milliseconds() {
			recent++
		}
	}
	if recent == fsm.FloodLimit {
		left := time.Duration(int64(delivery.Recent[0])-now)*time.Millisecond + window
		return Step{Wait: min(max(left, time.Millisecond), window)}
	}
	if recent+len(events) > fsm.FloodLimit && len(events) > 1 {
		return Step{Action: Claim, Events: events}
	}
	if recognises(to) && !once(to) && next[0].Kind != fsm.EventDropped {
		return Step{Action: Send, Events: next}
	}
	return Step{Action: Claim, Events: next}
}

// waiting returns the events that can be in one message: the next one, and those after it, as long as each of them
// disturbs people.
func waiting(state *fsm.State, to *fsm.Notification, delivery *fsm.Delivery) (events []*fsm.Event) {
	for e := range state.Undelivered(to.Name) {
		if len(events) > 0 && !disturbs(to, delivery, e) {
			break
		}
		events = append(events, e)
		if !disturbs(to, delivery, e) {
			break
		}
	}
	return events
}

// goOn returns the next step for a message that was claimed.
func goOn(state *fsm.State, to *fsm.Notification, claim fsm.Claim, claimed *fsm.Claim) Step {
	var events []*fsm.Event
	for e := range state.Undelivered(to.Name) {
		events = append(events, e)
		if e.Number == claim.Last {
			break
		}
	}
	mine := claimed != nil && *claimed == claim
	if !mine && once(to) {
		return Step{Action: Skip, Events: events}
	}
	return Step{Action: Send, Events: events}
}

// disturbs reports whether an event leads to a new message for people. Programs do not count, and neither does the edit
// of an earlier message.
func disturbs(to *fsm.Notification, delivery *fsm.Delivery, e *fsm.Event) bool {
	switch to.Type {
	case fsm.NotificationWebhook, fsm.NotificationCommitStatus:
		return false
	default:
		return !to.Edits() || delivery.Reference(e.DeploymentID) == ""
	}
}

// once reports whether a message that may have arrived must not be sent again. The status of a commit is no message: it is
// written only if the host has another one.
func once(to *fsm.Notification) bool {
	return to.OnUnknown == fsm.OnUnknownSkip && to.Type != fsm.NotificationCommitStatus
}

// recognises reports whether a target recognises a message that is sent twice: webhooks have an id, mails have a
// Message-ID, and a status is written only if it differs.
func recognises(to *fsm.Notification) bool {
	return to.Type != fsm.NotificationSlack && to.Type != fsm.NotificationTeams
}
