// Package quorum confirms that a leader still leads, for linearizable reads (I8).
//
// VerifyLeader of raft 1.8.0 is not enough for that. It counts the responses of non-voters, and responses to requests
// that were sent before the read began. Only the leader lease would then prevent a stale read, and a lease depends on
// timing.
package quorum

import (
	"context"
	"sync"
)

// Round orders reads and requests. A request confirms a read if its round is at least that of the read.
type Round uint64

// Tracker records the newest request that each follower acknowledged. The zero value is ready to use.
type Tracker struct {
	mu    sync.Mutex
	round Round
	acks  map[string]ack
	// changed is closed at the next acknowledgement. It is nil while no read waits.
	changed chan struct{}
}

type ack struct {
	term  uint64
	round Round
}

// Begin starts the round of a read. Requests that are already in flight do not confirm it.
func (t *Tracker) Begin() Round {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.round++
	return t.round
}

// Current returns the round of a request that is about to be sent.
func (t *Tracker) Current() Round {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.round
}

// Acknowledge records that a follower accepted this node as the leader of a term, in response to a request of a round.
func (t *Tracker) Acknowledge(follower string, term uint64, round Round) {
	t.mu.Lock()
	defer t.mu.Unlock()
	known := t.acks[follower]
	if term < known.term || (term == known.term && round <= known.round) {
		return
	}
	if t.acks == nil {
		t.acks = map[string]ack{}
	}
	t.acks[follower] = ack{term: term, round: round}
	if t.changed != nil {
		close(t.changed)
		t.changed = nil
	}
}

// UpToDate reports whether a follower has confirmed the newest round in a term, so that no read waits for it.
func (t *Tracker) UpToDate(follower string, term uint64) bool {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.acks[follower] == ack{term: term, round: t.round}
}

// Forget drops the record of a follower that left the cluster.
func (t *Tracker) Forget(follower string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	delete(t.acks, follower)
}

// Wait blocks until a majority of the voters has confirmed a round of the leader's term, or until the context ends. The
// leader counts if it is a voter.
func (t *Tracker) Wait(ctx context.Context, leader string, term uint64, round Round, voters func() []string) error {
	for {
		confirmed, changed := t.confirmed(leader, term, round, voters())
		if confirmed {
			return nil
		}
		select {
		case <-ctx.Done():
			return context.Cause(ctx)
		case <-changed:
		}
	}
}

func (t *Tracker) confirmed(leader string, term uint64, round Round, voters []string) (bool, <-chan struct{}) {
	t.mu.Lock()
	defer t.mu.Unlock()
	count := 0
	for _, id := range voters {
		known := t.acks[id]
		if id == leader || (known.term == term && known.round >= round) {
			count++
		}
	}
	if 2*count > len(voters) {
		return true, nil
	}
	if t.changed == nil {
		t.changed = make(chan struct{})
	}
	return false, t.changed
}
