package quorum

import (
	"context"
	"math/rand/v2"
	"slices"
	"testing"

	"github.com/honua-io/honua-gitops/test/lib/seed"
)

// request is a heartbeat. The model orders it and the reads by the step at which they began.
type request struct {
	follower string
	sentAt   int
	round    Round
}

// With one to five voters, responses arrive late, twice and out of order. A read is confirmed exactly if more than half
// of the voters have responded to a request that was sent after it began (I8).
func TestTrackerAgainstModel(t *testing.T) {
	const term = 3
	ended, cancel := context.WithCancel(t.Context())
	cancel()
	seed.Run(t, 100, func(t *testing.T, random *rand.Rand) {
		var tracker Tracker
		var sent, answered []request
		voters := fiveVoters()[:1+random.IntN(5)]
		reads := map[int]Round{}
		for step := range 80 {
			follower := seed.Pick(random, fiveVoters()[1:]...)
			dice := random.IntN(20)
			switch {
			case dice < 2:
				reads[step] = tracker.Begin()
			case dice == 2:
				tracker.Forget(follower)
				answered = slices.DeleteFunc(answered, func(r request) bool { return r.follower == follower })
			case dice < 10 || len(sent) == 0:
				sent = append(sent, request{follower, step, tracker.Current()})
			default:
				r := seed.Pick(random, sent...)
				tracker.Acknowledge(r.follower, term, r.round)
				answered = append(answered, r)
			}
			for begunAt, round := range reads {
				silent := slices.DeleteFunc(slices.Clone(voters[1:]), func(id string) bool {
					return slices.ContainsFunc(answered, func(r request) bool { return r.follower == id && r.sentAt > begunAt })
				})
				want := len(voters)-len(silent) > len(silent)
				if err := tracker.Wait(ended, "a", term, round, func() []string { return voters }); (err == nil) != want {
					t.Fatalf("I8: of the voters %v, %v have not confirmed the read: %v", voters, silent, err)
				}
			}
		}
	})
}
