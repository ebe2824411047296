package fsm

import (
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/fsm/format"
	pb "github.com/honua-io/honua-gitops/proto/honua/gitops/v1"
)

// A notice counts further events only if it is a notice, and is not being sent already.
func TestNoticeOfDroppedEvents(t *testing.T) {
	notice := Event{Number: 7, Kind: EventDropped, Count: 2}
	for name, test := range map[string]struct {
		again  Event
		claim  *Claim
		counts []uint64
	}{
		"it waits": {notice, nil, []uint64{3}}, "another message is sent": {notice, &Claim{First: 8}, []uint64{3}},
		"it is being sent": {notice, &Claim{First: 7}, []uint64{2, 1}}, "an event waits": {Event{Number: 7, Kind: EventFailed}, nil, []uint64{0, 1}},
	} {
		c := newChange(New(), Entry{Index: 1}, &pb.Envelope{})
		c.meta.Settings = &Settings{Notifications: []Notification{{Name: "all", Type: NotificationWebhook}}}
		d := &Delivery{Target: "all", Again: []Event{test.again}, Claim: test.claim}
		c.noteDropped(d, &Event{Kind: EventPaused})
		var counts []uint64
		for _, e := range d.Again {
			counts = append(counts, e.Count)
		}
		if !slices.Equal(counts, test.counts) {
			t.Errorf("%s: the counts are %d", name, counts)
		}
	}
	if New().Notifies(Event{Kind: EventPaused}) {
		t.Error("a cluster without settings has targets")
	}
}

// The number of waiting events is limited. A target that did not get some of them gets one notice with their number.
func TestEventsAreDroppedBeyondTheLimit(t *testing.T) {
	c := newChange(New(), Entry{Index: 1}, &pb.Envelope{})
	c.meta.Format = format.Newest
	c.meta.ClusterID = "id"
	c.meta.Settings = &Settings{Notifications: []Notification{
		{Name: "all", Type: NotificationWebhook}, {Name: "failures", Type: NotificationMail, Events: []string{"failed"}}, {Name: "fast", Type: NotificationWebhook},
	}}
	c.followTargets()
	for told := range maxEvents + 3 {
		if told == maxEvents {
			c.deliveries.put(&Delivery{Target: "fast", Done: c.meta.Events})
		}
		c.emit(Event{Kind: EventPaused, Environment: "e"})
	}
	s := c.commit()
	if n := tablesOf(s).events.len(); n != maxEvents {
		t.Errorf("%d events are kept", n)
	}
	waiting := slices.Collect(s.Undelivered("all"))
	if len(waiting) != maxEvents+1 || waiting[0].Kind != EventDropped || waiting[0].Count != 3 || waiting[0].ID == "" {
		t.Errorf("%d wait, the first one is %+v", len(waiting), waiting[0])
	}
	if d := s.Delivery("all"); d.Dropped != 3 {
		t.Errorf("%d are counted", d.Dropped)
	}
	d := s.Delivery("fast")
	rest := len(slices.Collect(s.Undelivered("fast")))
	if d.Dropped != 0 || rest != 3 {
		t.Errorf("of a target that has received the dropped ones, %d are counted, and %d wait", d.Dropped, rest)
	}
	if others := slices.Collect(s.Undelivered("failures")); len(others) != 0 {
		t.Errorf("who wants none of it waits for %+v", others[0])
	}
	ids := map[string]bool{}
	for _, e := range waiting {
		if ids[e.ID] {
			t.Fatalf("the id %s is there twice", e.ID)
		}
		ids[e.ID] = true
	}
}
