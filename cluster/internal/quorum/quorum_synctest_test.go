package quorum

import (
	"context"
	"testing"
	"testing/synctest"
	"time"
)

func fiveVoters() []string { return []string{"a", "b", "c", "d", "e"} }

// In each case the leader a and the voter b confirm the read, and one more response decides (I8).
func TestOnlyCurrentResponsesOfVotersConfirmARead(t *testing.T) {
	const term = 7
	for name, test := range map[string]struct {
		follower   string
		term       uint64
		sentBefore bool
		want       bool
	}{
		"a third voter":                  {follower: "c", term: term, want: true},
		"a read replica":                 {follower: "replica", term: term},
		"the same voter again":           {follower: "b", term: term},
		"a request from before the read": {follower: "c", term: term, sentBefore: true},
		"a request of an earlier term":   {follower: "c", term: term - 1},
		"a request of a later term":      {follower: "c", term: term + 1},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				var tracker Tracker
				sent := tracker.Current()
				read := tracker.Begin()
				if !test.sentBefore {
					sent = tracker.Current()
				}
				ctx, cancel := context.WithTimeout(t.Context(), time.Second)
				defer cancel()
				done := make(chan error)
				go func() { done <- tracker.Wait(ctx, "a", term, read, fiveVoters) }()
				synctest.Wait()
				tracker.Acknowledge("b", term, tracker.Current())
				tracker.Acknowledge(test.follower, test.term, sent)
				if err := <-done; (err == nil) != test.want {
					t.Errorf("Wait = %v, want confirmed = %t", err, test.want)
				}
			})
		})
	}
}

func TestLateResponseRevokesNothing(t *testing.T) {
	var tracker Tracker
	old := tracker.Current()
	read := tracker.Begin()
	tracker.Acknowledge("b", 2, read)
	tracker.Acknowledge("b", 2, old)
	tracker.Acknowledge("b", 1, read)
	if confirmed, _ := tracker.confirmed("a", 2, read, []string{"a", "b", "c"}); !confirmed {
		t.Error("the read is not confirmed")
	}
}

func TestLeaderWithoutAVoteDoesNotCount(t *testing.T) {
	var tracker Tracker
	read := tracker.Begin()
	tracker.Acknowledge("b", 1, read)
	if confirmed, _ := tracker.confirmed("a", 1, read, []string{"b", "c"}); confirmed {
		t.Error("one of two voters confirmed the read")
	}
}
