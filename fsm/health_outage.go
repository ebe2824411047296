package fsm

import (
	"cmp"
	"slices"
	"strings"

	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// How long a loss and a return have to last before users are notified, in milliseconds. A machine that restarts is back
// sooner, and one that crashes again and again causes one message.
const (
	lossDelay   = 2 * 60 * 1000
	returnDelay = 30 * 1000
)

// The subjects of outages.
const (
	gitSubject = "git"
	nodePrefix = "node/"
)

// outage follows a node or the Git server from its loss until users are notified that it is back. It is replicated, so
// that a new leader neither repeats nor forgets a message.
type outage struct {
	Subject string
	// Down is what was observed last, and Since when it began.
	Down  bool
	Since int64
	// Reported means that the event of the loss was emitted.
	Reported bool
}

var outageCodec = codec[outage]{
	textField(1, func(o *outage) *string { return &o.Subject }),
	flagField(2, func(o *outage) *bool { return &o.Down }),
	numberField(3, func(o *outage) *int64 { return &o.Since }),
	flagField(4, func(o *outage) *bool { return &o.Reported }),
}

// due returns the time of the next event if nothing changes, or 0.
func (o *outage) due() int64 {
	switch {
	case !o.Down:
		return o.Since + returnDelay
	case !o.Reported:
		return o.Since + lossDelay
	}
	return 0
}

// IsOutageEvent reports whether an event in the settings is about nodes or the Git server. These need format.OutageEvents, and a
// target gets them only if it lists them.
func IsOutageEvent(name string) bool {
	return slices.Contains(eventNames[EventNodeLost:EventGitBack+1], name)
}

// unreachableCodes are the errors of polls that got no usable response. Those about one branch or commit are no outage.
var unreachableCodes = []string{"repository_unavailable", "authentication_failed", "host_key_refused", "redirect_refused", "garbage_answer", "fetch_timeout"}

// observation is the present condition of a subject, and the event that would report it.
type observation struct {
	subject string
	down    bool
	// since is when the condition began, or 0 if the state does not say it.
	since int64
	event Event
}

// observations returns the subjects about which a target wants to be notified.
func (s *State) observations() []observation {
	var found []observation
	if s.Notifies(Event{Kind: EventNodeLost}) || s.Notifies(Event{Kind: EventNodeBack}) {
		for n := range tablesOf(s).nodes.all("") {
			e := Event{Kind: EventNodeBack, NodeID: n.ID}
			if !n.Available {
				e.Kind = EventNodeLost
			}
			found = append(found, observation{nodePrefix + n.ID, !n.Available, n.Since, e})
		}
	}
	if s.Notifies(Event{Kind: EventGitUnreachable}) || s.Notifies(Event{Kind: EventGitBack}) {
		git := observation{gitSubject, false, 0, Event{Kind: EventGitBack}}
		for env := range tablesOf(s).environments.all("") {
			if !env.Retired && slices.Contains(unreachableCodes, env.PollErrorCode) {
				git.down = true
				git.event = Event{Kind: EventGitUnreachable, Reason: env.PollError}
				break
			}
		}
		found = append(found, git)
	}
	return found
}

// OutagesDue returns the time from which ObserveOutages changes something, or 0.
func (s *State) OutagesDue() int64 {
	due := int64(0)
	followed := 0
	now := max(s.meta.Now, 1)
	for _, seen := range s.observations() {
		o := tablesOf(s).outages.get(seen.subject)
		if o == nil && !seen.down {
			continue
		}
		if o == nil || o.Down != seen.down || o.Since > now {
			return now
		}
		followed++
		if at := o.due(); at != 0 && (due == 0 || at < due) {
			due = at
		}
	}
	if followed < tablesOf(s).outages.len() {
		return now
	}
	return due
}

// observeOutages brings the records up to date, and emits the events that are due. It forgets nodes that were removed.
func (c *change) observeOutages(*pb.ObserveOutages) (Result, error) {
	if due := c.base.OutagesDue(); due == 0 || due > c.now() {
		return Result{}, refuse(ClassAborted, CodeNotDue, "no outage has begun, ended or lasted long enough")
	}
	for o := range tablesOf(c.base).outages.all("") {
		c.outages.drop(o.Subject)
	}
	for _, seen := range c.base.observations() {
		o := outage{Subject: seen.subject}
		if known := tablesOf(c.base).outages.get(seen.subject); known != nil {
			o = *known
		}
		if o.Down != seen.down || o.Since > c.now() { // the clock may have been set back
			o.Down = seen.down
			o.Since = cmp.Or(seen.since, c.now())
		}
		if o.Down != o.Reported && c.now() >= o.due() {
			o.Reported = o.Down
			c.audit("event."+seen.event.Kind.String(), "", strings.TrimPrefix(o.Subject, nodePrefix), seen.event.Reason, "")
			c.emit(seen.event)
		}
		if o.Down || o.Reported {
			c.outages.put(&o)
		}
	}
	return Result{}, nil
}
