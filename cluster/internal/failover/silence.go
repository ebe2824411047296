package failover

import (
	"sync"
	"time"
)

// message is the newest message from the leader of a term.
type message struct {
	term uint64
	at   time.Time
}

// silence measures for how long the leader has sent nothing.
type silence struct {
	// paused returns for how long this process has not run since a time.
	paused func(since time.Time) time.Duration

	mu sync.Mutex
	// newest is from the newest term, and previous from the term before that.
	newest, previous message
}

func (s *silence) heard(term uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if term < s.newest.term { // from a deposed leader
		return
	}
	if term > s.newest.term {
		s.previous = s.newest
	}
	s.newest = message{term: term, at: time.Now()}
}

// lastHeard returns the time of the newest message in one of the last two terms, and otherwise the zero time.
func (s *silence) lastHeard(term uint64) time.Time {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, m := range []message{s.newest, s.previous} {
		if m.term == term {
			return m.at
		}
	}
	return time.Time{}
}

// length returns for how long this process has run without a message in a term. It is 0 if there never was one.
func (s *silence) length(term uint64) time.Duration {
	last := s.lastHeard(term)
	if last.IsZero() {
		return 0
	}
	elapsed := time.Since(last) // first, so that a pause between the two readings shortens the result
	return max(0, elapsed-s.paused(last))
}
