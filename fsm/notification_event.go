package fsm

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/honua-io/honua-gitops/fsm/format"
)

// EventKind is what an event is about. Its numbers are part of the snapshot.
type EventKind uint8

// The kinds of events. EventNames lists those that can be chosen in the settings.
const (
	EventNone EventKind = iota
	EventApproval
	EventReminder
	EventExpired
	EventApproved
	EventRejected
	EventCompleted
	EventFailed
	EventRolledBack
	EventDegraded
	EventRecovered
	EventPaused
	EventResumed
	// EventSuperseded corrects an earlier message that a deployment waits. It is no message of its own.
	EventSuperseded
	// EventDropped stands for events that a target never received, because too many waited.
	EventDropped
	EventNodeLost
	EventNodeBack
	EventGitUnreachable
	EventGitBack
	// EventDataAlert and EventDataCleared are about the live rows of database layers.
	EventDataAlert
	EventDataCleared
	// EventCaptured is a capture that was published without a person. Only targets that list it get it.
	EventCaptured
	// EventTestFailed is a failed test of a deployment. Its Reason is the test's name.
	EventTestFailed
)

var eventNames = [...]string{
	"", "approval", "reminder", "expired", "approved", "rejected", "completed", "failed", "rolled-back",
	"degraded", "recovered", "paused", "resumed", "superseded", "dropped",
	"node-lost", "node-back", "git-unreachable", "git-back", "data-alert", "data-cleared", "captured", "test-failed",
}

// String returns the spelling of the settings.
func (k EventKind) String() string { return eventNames[k] }

// selectedBy returns the event that a target has to list to get this one.
func (k EventKind) selectedBy() EventKind {
	switch k {
	case EventDataAlert:
		return EventDegraded
	case EventDataCleared:
		return EventRecovered
	case EventTestFailed:
		return EventFailed
	default:
		return k
	}
}

// EventNames returns the events that settings can choose.
func EventNames() []string {
	return slices.Concat(eventNames[EventApproval:EventResumed+1], eventNames[EventNodeLost:EventGitBack+1], []string{EventCaptured.String()})
}

// Event is something that happened and that users or API clients may want to know. It never changes, so that a repeated
// message is the same.
type Event struct {
	// Number orders the events of a cluster. It only grows, also through restores.
	Number uint64
	// ID is <cluster>-<recovery>-<epoch>-<audit sequence>, which no other event ever has.
	ID   string
	Kind EventKind
	At   int64
	// Environment is empty if the event is about all environments.
	Environment  string
	DeploymentID string
	// Commit, Author, Summary and Risk are those of the deployment. Summary is the first line of the commit's message.
	Commit  string
	Author  string
	Summary string
	Risk    Risk
	// Actor is who decided, or Watcher.
	Actor string
	// Reason is who approved if the event is EventCompleted, and why it happened otherwise.
	Reason string
	// RollbackTo is the deployment that a rollback goes back to. All events that have it, except EventRolledBack, are
	// about the decision to roll back, and not about the deployment itself.
	RollbackTo string
	// Required is how many approvers are needed.
	Required uint32
	// Until is when the approval request or the pause expires; 0 if it never does.
	Until int64
	// Count is how many events an EventDropped stands for.
	Count uint64
	// EarlierID is an approved deployment that starts automatically before this one, EarlierSummary its commit, and
	// EarlierBegins the time if it is known. Earlier formats have none.
	EarlierID, EarlierSummary string
	EarlierBegins             int64
	// AskedAgain says why an approval is requested again.
	AskedAgain string
	// NodeID is the node that is lost or back.
	NodeID string
	// Reexposed describes the hidden rows and columns that an automatic rollback made visible again. Only
	// leaders of earlier releases cause it.
	Reexposed string
	// Layers has the ids of up to 100 layers that a fault or a finding is about, separated by spaces.
	Layers string
	// CaptureID is set if the event is about a capture. Summary then names its table, and RollbackTo is a capture too.
	CaptureID string
	// Review has the sentences of the reasons for an approval, one in each line, from format 14 on.
	Review string
	// URL links to the log of a failed test, from format 14 on.
	URL string
}

const (
	// maxEvents is the number of events that are retained for targets that have not received them.
	maxEvents = 10_000
	// maxEventText bounds each string of an event, in bytes.
	maxEventText = 500
)

// emit stores an event for the targets that want it. Call it after audit, because the event gets its id from the audit
// record.
func (c *change) emit(e Event) {
	if c.meta.Format < format.Notifications || c.deliveries.len() == 0 {
		return
	}
	e.Number = c.meta.Events + 1
	e.At = c.now()
	if e.Actor == "" {
		e.Actor = c.actor()
	}
	for _, text := range []*string{&e.Author, &e.Summary, &e.Actor, &e.Reason} {
		*text = shorten(*text)
	}
	if !c.wanted(&e) {
		return
	}
	e.ID = c.identifyEvent(&e)
	c.meta.Events = e.Number
	c.events.put(&e)
	c.passUnwanted()
	if c.events.len() > maxEvents {
		c.dropOldestEvent()
	}
}

// identifyEvent returns the id of a new event, and writes its audit record if the change has none left for it.
func (c *change) identifyEvent(e *Event) string {
	if e.Kind == EventCaptured { // it has no audit record, so that it cannot displace one
		return c.eventID(c.meta.AuditSequence) + "." + strconv.FormatUint(e.Number, 10)
	}
	if c.meta.AuditSequence <= c.lastEventAudit {
		c.audit("event."+e.Kind.String(), e.Environment, e.DeploymentID, e.Reason, "")
	}
	c.lastEventAudit = c.meta.AuditSequence
	return c.eventID(c.lastEventAudit)
}

// eventID names the event of an audit record. The id also has the epoch and the recovery, because audit records are
// numbered again after a restore or a recovery.
func (c *change) eventID(sequence uint64) string {
	return c.meta.ClusterID + "-" + cmp.Or(c.envelope.GetRecovery(), "0") + "-" +
		strconv.FormatUint(c.meta.Epoch, 10) + "-" + strconv.FormatUint(sequence, 10)
}

// emitDeployment emits an event about a deployment.
func (c *change) emitDeployment(d *Deployment, e Event) {
	e.Environment = d.Environment
	e.DeploymentID = d.ID
	e.Commit = d.Commit
	e.Author = d.Author
	e.Risk = d.Risk
	e.Summary, _, _ = strings.Cut(trimSpace(d.Message), "\n")
	c.emit(e)
}

// emitTransition emits the event for a deployment's change of state, if that change has one.
func (c *change) emitTransition(d *Deployment, from DeploymentState) {
	switch {
	case d.State == AwaitingApproval:
		e := Event{Kind: EventApproval, Reason: strings.Join(d.ApprovalReasons, ", "), Required: d.Required, Until: d.ApprovalExpires(), AskedAgain: d.AskedAgain}
		e.Review = d.Review.sentences()
		c.nameEarlier(d, &e)
		c.emitDeployment(d, e)
	case d.State == Failed:
		c.emitDeployment(d, Event{Kind: failureKind(d.ReasonCode), Reason: d.Error})
	case d.State == Superseded:
		c.emitDeployment(d, Event{Kind: EventSuperseded, Reason: d.SupersededBy})
	case d.State == Completed && from == Applying:
		c.emitDeployment(d, Event{Kind: EventCompleted, Actor: d.InitiatedBy, Reason: approvers(d)})
	}
}

// nameEarlier adds the approved deployment that starts automatically although a newer one awaits approval.
func (c *change) nameEarlier(d *Deployment, e *Event) {
	env := c.environments.get(d.Environment)
	if c.meta.Format < format.Gates || env == nil {
		return
	}
	for earlier := range c.waiting(env) {
		if p := c.rules().gateStatus(earlier, c.now()); c.meta.Format >= format.LayerGates && (p.Lost || p.Unfit || p.Replaced) {
			continue // it does not begin before somebody acts
		}
		if c.newCorrection(earlier) != nil || (c.meta.Format >= format.Reviews && !c.asReviewed(earlier).approved()) {
			continue // it is about to request another approval
		}
		if earlier.State == Pending && earlier.Ordinal < d.Ordinal && (earlier.Required > 0 || earlier.Overridden) {
			summary, _, _ := strings.Cut(trimSpace(earlier.Message), "\n")
			e.EarlierID = earlier.ID
			e.EarlierSummary = shorten(short(earlier.Commit) + " " + summary)
			e.EarlierBegins = c.earlierBegins
			return
		}
	}
}

func failureKind(reason string) EventKind {
	switch reason {
	case "rejected":
		return EventRejected
	case "approval_timeout":
		return EventExpired
	default:
		return EventFailed
	}
}

// shorten truncates a string to maxEventText bytes.
func shorten(text string) string {
	if len(text) <= maxEventText {
		return text
	}
	return strings.ToValidUTF8(text[:maxEventText], "") + "…"
}
